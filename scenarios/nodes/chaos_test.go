package nodes

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/internal/dev/testmain"
)

// Whatever happens to one broker and one coordinator node at a time, in any
// order, every acknowledged record is there, once, in every replica.
func TestAckedRecordsSurviveOneFaultAfterAnother(t *testing.T) {
	for seed := range testmain.Seeds(3, 8) {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			brokertest.Virtual(t, func(t *testing.T) { runFaultSequence(t, seed) })
		})
	}
}

func runFaultSequence(t *testing.T, seed uint64) {
	c := brokertest.Start(t, brokersim.Seed(seed), brokersim.SnapshotEvery(16),
		brokersim.Topic("orders", 1, 3, "min.insync.replicas=2"))
	rng := rand.New(rand.NewPCG(seed, 0))
	p := clustertest.Producer(t, c)
	var acked []string
	next := func() { // produces one more record, whatever state the cluster is in
		value := fmt.Sprint("order-", len(acked))
		clustertest.Produce(t, p, value)
		acked = append(acked, value)
	}
	for range 12 {
		next()
		undo := injectFault(t, c, rng)
		time.Sleep(time.Duration(rng.IntN(2000)) * time.Millisecond)
		next()
		c.CheckInvariants()
		undo()
		next()
		c.Must(brokersim.FullISR())
		c.CheckInvariants()
	}
	end := c.Partition("orders", 0).HighWatermark
	c.Must(brokersim.Replicated("orders", 0, end))
	require.Equal(t, acked, clustertest.Consume(t, c, len(acked)))
}

// injectFault injects a random fault into a broker, a coordinator node or both, and returns a function that undoes it.
func injectFault(t *testing.T, c *brokertest.C, rng *rand.Rand) (undo func()) {
	b := c.Brokers()[rng.IntN(3)]
	n := c.Coordinator().Nodes()[rng.IntN(3)]
	restart := func(ends ...func() error) func() {
		for _, end := range ends {
			require.NoError(t, end())
		}
		return func() {
			if !b.Process().Up() {
				require.NoError(t, b.Start())
			}
			if !n.Process().Up() {
				require.NoError(t, n.Start())
			}
		}
	}
	switch rng.IntN(9) {
	case 0:
		return restart(b.Kill)
	case 1:
		return restart(b.PowerOff)
	case 2:
		return restart(b.Stop)
	case 3:
		b.Pause()
		return b.Resume
	case 4:
		return b.Isolate().Heal
	case 5:
		return restart(b.Kill, b.Wipe)
	case 6:
		return restart(n.Kill)
	case 7:
		return restart(n.PowerOff, b.Kill)
	default:
		n.Pause()
		return n.Resume
	}
}
