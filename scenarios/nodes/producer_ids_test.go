package nodes

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

// A producer that outlives a cluster in memory must not have the id of a producer of the next one. If
// a seed is asked for, ids are the same in every run.
func TestProducerIDsOfTwoClustersDiffer(t *testing.T) {
	first := func(opts ...brokersim.Option) (id int64) {
		brokertest.Virtual(t, func(t *testing.T) {
			c := brokertest.Start(t, opts...)
			resp, err := kmsg.NewPtrInitProducerIDRequest().RequestWith(t.Context(), clustertest.Client(t, c))
			require.NoError(t, err)
			require.Zero(t, resp.ErrorCode)
			id = resp.ProducerID
		})
		return id
	}
	a, b := first(), first()
	require.NotEqual(t, a, b)
	require.Less(t, max(a, b), int64(1<<52)+1000)
	require.Zero(t, first(brokersim.Seed(1)))
}
