package disks

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

// A broker assigns roles to its replicas one by one, and shows the new metadata to clients only afterwards, which takes
// long on a slow disk. Once HasLeader holds, the leader must serve clients.
func TestHasLeader_WaitsUntilLeaderServesClients(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Brokers(1))
		defer c.Broker(1).Disk().Slow(20*time.Millisecond, 20*time.Millisecond).Heal()
		admin := kadm.NewClient(clustertest.Client(t, c))
		created := make(chan error)
		go func() {
			_, err := admin.CreateTopic(t.Context(), 5, 1, nil, "orders")
			created <- err
		}()
		c.Must(brokersim.HasLeader("orders", 0))
		ends, err := kadm.NewClient(clustertest.Client(t, c)).ListEndOffsets(t.Context(), "orders")
		require.NoError(t, <-created)
		require.NoError(t, err)
		require.NoError(t, ends.Error())
		require.Len(t, ends["orders"], 5)
	})
}
