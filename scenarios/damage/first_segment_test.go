package damage

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/internal/sim/machine"
)

// The file with a log's first records disappears while its broker is down. If another replica
// has the records, the broker fetches them again. If not, it serves what is left, at the
// offsets that the records always had.
func TestTheFirstSegmentIsGone(t *testing.T) {
	for name, rf := range map[string]int{"of the only replica": 1, "of one of three": 3} {
		t.Run(name, func(t *testing.T) {
			clustertest.OnDisks(t, func(t *testing.T, c *brokertest.C) {
				cl := clustertest.Producer(t, c)
				clustertest.Produce(t, cl, "a", "b")
				c.Must(brokersim.Replicated("orders", 0, 2))
				time.Sleep(time.Minute) // segment.ms, and until the high watermark is checkpointed
				clustertest.Produce(t, cl, "c")
				c.Must(brokersim.Replicated("orders", 0, 3))
				time.Sleep(10 * time.Second)

				b := c.Leader("orders", 0)
				require.NoError(t, b.Stop())
				require.NoError(t, machine.Of(b).Disk.Remove("orders-0/00000000000000000000.log"))
				for range 2 { // the result of the recovery must survive a crash
					require.NoError(t, b.Start())
					require.NoError(t, b.Kill())
				}
				require.NoError(t, b.Start())
				c.Must(brokersim.FullISR())

				start, left := int64(2), []string{"c"}
				if rf > 1 {
					start, left = 0, []string{"a", "b", "c"}
				}
				r, _ := c.Partition("orders", 0).Replica(b.ID())
				require.Equal(t, start, r.LogStart)
				require.Equal(t, int64(3), r.LEO)
				require.Equal(t, left, clustertest.Consume(t, c, len(left)))
				clustertest.Produce(t, cl, "d")
				require.Equal(t, append(left, "d"), clustertest.Consume(t, c, len(left)+1))
			}, brokersim.Topic("orders", 1, rf, "segment.ms=30000"))
		})
	}
}
