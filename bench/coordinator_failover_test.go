package bench

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
)

// BenchmarkCoordinatorFailover measures how the loss of the active coordinator affects producers, which should not
// notice it. It reports the p99 ack latency of the two seconds before the loss and of the two seconds after it.
func BenchmarkCoordinatorFailover(b *testing.B) {
	c := brokertest.Start(b, brokersim.Topic(topic, 6, 3))
	l := startLoad(b, c, tuned()...)
	const stretch = 2 * time.Second
	var took, normal, during []time.Duration
	for b.Loop() {
		before := time.Now()
		sleep(stretch)
		old := c.Coordinator().Active()
		crash := time.Now()
		require.NoError(b, old.Kill())
		c.Must(brokersim.ActiveCoordinator())
		took = append(took, time.Since(crash))
		sleep(stretch - time.Since(crash))
		after := time.Now()
		sleep(200 * time.Millisecond) // let the last acks come

		b.StopTimer()
		normal = append(normal, l.between(before, crash)...)
		during = append(during, l.between(crash, after)...)
		l.clearAcks()
		require.NoError(b, old.Start())
		b.StartTimer()
	}
	l.close(b)
	for _, d := range [][]time.Duration{took, normal, during} {
		slices.Sort(d)
	}
	require.NotEmpty(b, during)
	b.ReportMetric(ms(quantile(took, 0.5)), "p50-ms")
	b.ReportMetric(ms(quantile(normal, 0.99)), "normal-p99-ms")
	b.ReportMetric(ms(quantile(during, 0.99)), "during-p99-ms")
	b.ReportMetric(ms(quantile(during, 0.99))/ms(quantile(normal, 0.99)), "during/normal")
}

// sleep blocks for d.
func sleep(d time.Duration) { <-time.After(d) }
