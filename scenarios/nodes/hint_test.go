package nodes

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

// The response of a former leader names the current one (KIP-951). The client switches immediately, although it may
// request metadata only once a minute.
func TestClientFollowsTheHint(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Topic("orders", 1, 3, "min.insync.replicas=2"))
		first := c.Leader("orders", 0)
		require.NoError(t, first.Kill())
		c.Must(brokersim.NewLeader("orders", 0, first.ID()))
		require.NoError(t, first.Start())
		c.Must(brokersim.FullISR())
		cl, err := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...), kgo.Dialer(c.Dial), kgo.DefaultProduceTopic("orders"),
			kgo.MetadataMinAge(time.Minute), kgo.ConsumeTopics("orders"), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
		require.NoError(t, err)
		t.Cleanup(cl.Close)
		clustertest.Produce(t, cl, "a")
		require.Len(t, cl.PollFetches(t.Context()).Records(), 1)
		time.Sleep(2 * time.Minute)
		clustertest.Produce(t, cl, "b") // the client's metadata is fresh now
		require.Len(t, cl.PollFetches(t.Context()).Records(), 1)
		// A fetch in flight would be redirected so quickly that the new leader might not know its role yet. As with
		// Kafka, that would cost the client a metadata request, so fetching is paused.
		cl.PauseFetchTopics("orders")
		time.Sleep(time.Minute)

		res, err := kadm.NewClient(clustertest.Client(t, c)).ElectLeaders(t.Context(), kadm.ElectPreferredReplica, nil)
		require.NoError(t, err)
		require.NoError(t, res["orders"][0].Err)
		c.Must(brokersim.LedBy("orders", 0, first.ID()))
		time.Sleep(time.Second)
		cl.ResumeFetchTopics("orders")
		began := time.Now()
		clustertest.Produce(t, cl, "c")
		require.Less(t, time.Since(began), time.Second, "it did not wait for metadata")
		require.Len(t, cl.PollFetches(t.Context()).Records(), 1)
		require.Less(t, time.Since(began), 2*time.Second)
	})
}
