package bench

import (
	"fmt"
	"runtime"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/testmain"
)

// TestAnIdleHourIsCheap measures the CPU time of one virtual hour on one core, compared with an hour of plain timers.
// It is a test because benchmarks cannot run in virtual time.
func TestAnIdleHourIsCheap(t *testing.T) {
	testmain.OnlyFullRun(t)
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	hour := func(of string, f func(*testing.T)) time.Duration {
		runtime.GC()
		began := cpuTime()
		brokertest.Virtual(t, f)
		took := cpuTime() - began
		fmt.Printf("BenchmarkIdleHour/of=%s 1 %d ns/op\n", of, took)
		return took
	}
	bare, took := hour("timers", timers), hour("cluster", idleCluster)
	if !raceEnabled {
		require.Less(t, took, max(4*time.Second, 12*bare), "with room for a busy machine")
	}
}

// timers is the baseline: twenty goroutines that wake ten times a second for an hour.
func timers(*testing.T) {
	var all sync.WaitGroup
	for range 20 {
		all.Go(func() {
			for end := time.Now().Add(time.Hour); time.Now().Before(end); {
				time.Sleep(100 * time.Millisecond)
			}
		})
	}
	all.Wait()
}

// idleCluster runs three brokers and three coordinator nodes for an hour, with a client that writes once a minute.
// The metadata must not change during that time.
func idleCluster(t *testing.T) {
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
	require.Equal(t, before.Offset, after.Offset, "the metadata changed")
	records := int64(0)
	for _, p := range after.Partitions {
		records += p.HighWatermark
	}
	require.EqualValues(t, 61, records)
}

// BenchmarkIdleCluster measures which share of a core the same cluster takes in real time.
func BenchmarkIdleCluster(b *testing.B) {
	brokertest.Start(b, brokersim.Topic(topic, 3, 3))
	share := 0.0
	for b.Loop() {
		share += idleLoad()
	}
	b.ReportMetric(100*share/float64(b.N), "%core")
}
