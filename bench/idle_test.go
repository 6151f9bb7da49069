package bench

import (
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/testmain"
)

// One simulated hour of an idle cluster, of three brokers and three coordinator nodes with a
// client that writes once a minute, must cost ten seconds of processor time or less, or nobody will
// simulate hours. A machine that is slow at waking goroutines may take longer in proportion. A cluster
// that is left alone also decides nothing.
func TestAnIdleHourIsCheap(t *testing.T) {
	testmain.OnlyWhole(t)
	began := busy()
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Topic(topic, 3, 3))
		client := newClient(t, c)
		defer client.Close()
		tick := func() {
			require.NoError(t, client.ProduceSync(t.Context(), kgo.StringRecord("tick")).FirstErr())
		}
		tick() // the producer needs an id
		before := c.Snapshot()
		for range 60 {
			time.Sleep(time.Minute)
			tick()
		}
		after := c.Snapshot()
		require.Equal(t, before.Offset, after.Offset, "something was decided")
		records := int64(0)
		for _, p := range after.Partitions {
			records += p.HighWatermark
		}
		require.EqualValues(t, 61, records)
	})
	took, bare := busy()-began, bareHour(t)
	t.Logf("one simulated hour took %v; one of timers alone %v", took, bare)
	if !raceEnabled {
		require.Less(t, took, max(10*time.Second, mostBareHours*bare))
	}
}

// mostBareHours is how many hours of timers alone one hour of the cluster may cost.
const mostBareHours = 30

// bareHour returns what a simulated hour costs in which twenty goroutines wake ten times a
// second.
func bareHour(t *testing.T) time.Duration {
	began := busy()
	brokertest.Virtual(t, func(t *testing.T) {
		var all sync.WaitGroup
		for range 20 {
			all.Go(func() {
				for end := time.Now().Add(time.Hour); time.Now().Before(end); {
					time.Sleep(100 * time.Millisecond)
				}
			})
		}
		all.Wait()
	})
	return busy() - began
}
