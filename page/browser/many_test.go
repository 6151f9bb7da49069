package browser

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
)

// manyPartitions opens the viewer of a cluster with ten thousand partitions, and kills a broker that leads a third
// of them.
func manyPartitions(t testing.TB) *tab {
	c, s, _ := serve(t, brokersim.Topic("many", 3000, 3))
	for i := range 2 {
		require.NoError(t, c.CreateTopic(fmt.Sprint("more-", i), 3500, 3))
	}
	p := open(t, s.URL(), screens[1])
	p.waitFor("#broker-1", `leads 3\d\d\d of 10000`)
	require.NoError(t, c.Broker(1).Kill())
	p.waitFor("#broker-1", "leads 0 of 10000")
	return p
}

// The viewer draws logs only for the partition in focus, and every other partition as a small square.
func TestTenThousandPartitions(t *testing.T) {
	p := manyPartitions(t)
	require.Equal(t, 3, evaluate[int](p, "document.querySelectorAll('.lane').length"))
	p.requireLegible(screens[1], "many")
	before := p.text(".lane.focus")
	p.click("#broker-2 .squares")
	p.waitFor(".lane.focus", "^(?!"+before+"$)")
}

// BenchmarkStep steps back and forth over the failover of ten thousand partitions. ms/step includes the painting.
func BenchmarkStep(b *testing.B) {
	p := manyPartitions(b)
	p.waitFor("#events", "Broker 1 is killed")
	steps := 0
	for b.Loop() {
		for _, index := range []string{"run.steps[0]", "run.steps.at(-2)", "Infinity"} {
			evaluate[bool](p, "go("+index+"); window.painted = false; requestAnimationFrame(() => setTimeout(() => { window.painted = true })); true")
			require.NoError(b, p.poll("window.painted"))
			steps++
		}
	}
	b.ReportMetric(float64(b.Elapsed().Milliseconds())/float64(steps), "ms/step")
}
