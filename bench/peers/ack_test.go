package peers

import (
	"slices"
	"testing"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
)

// BenchmarkAck measures the ack latency of one record with acks=all. The client sends the next record only after the
// ack. An operation is 4,000 records of 1 KiB, or as many as fit into maxOperationTime. It supports -size and -linger.
func BenchmarkAck(b *testing.B) {
	for _, q := range []struct {
		where   string
		systems []system
	}{
		{"on=memory/net=tcp", []system{nothing(), nothingViaChannels(), nothingViaFetch(), brokersimSystem(1, "memory"), kfakeInMemory(), brokersimSystem(3, "memory"), nats("memory")}},
		{"on=disk/net=tcp", []system{kfakeOnDisk(), nothingOnDisk(), brokersimSystem(3, "disk"), nats("disk"), kafka()}},
		{"on=memory/net=memory", []system{brokersimSystem(3, "memory", brokersim.InMemoryClients()), kfakeVirtualNetwork()}},
	} {
		b.Run(q.where+workloadFlags.Name("size", "linger"), func(b *testing.B) { smallHeap.runEach(b, q.systems, 1, ack) })
	}
}

func ack(b *testing.B, c cluster) {
	const records = 4_000
	p := c.producer(b)
	defer p.close()
	value := payload(workloadFlags.Size)
	sent, took := int64(0), newHistogram()
	one := func() {
		began := time.Now()
		err := p.sendOne(value)
		_ = took.RecordValue(int64(time.Since(began)))
		if err != nil {
			b.Fatal(err)
		}
		sent++
	}
	repeat(b, records, took, one)
	report(b, took)
	c.requireRecords(b, sent)
}

// BenchmarkAckInTurns measures the p50 of BenchmarkAck as a multiple of kfake's. The two systems alternate every
// hundred records, so that noise on the machine affects both alike and differences of a few percent are visible.
func BenchmarkAckInTurns(b *testing.B) {
	const turns, records = 64, 100
	value := payload(1 << 10)
	systems := []system{nothing(), brokersimSystem(1, "memory"), nothingViaFetch(), brokersimSystem(3, "memory")}
	smallHeap.runEach(b, systems, 1, func(b *testing.B, c cluster) {
		baseline := kfakeInMemory().start(b, 1)
		defer baseline.close()
		p, q := c.producer(b), baseline.producer(b)
		defer p.close()
		defer q.close()
		turn := func(p producer) float64 {
			took := make([]float64, records)
			for i := range took {
				began := time.Now()
				err := p.sendOne(value)
				took[i] = float64(time.Since(began))
				require.NoError(b, err)
			}
			return p50(took)
		}
		var ratios []float64
		for b.Loop() {
			for range turns {
				ratios = append(ratios, turn(p)/turn(q))
			}
		}
		b.ReportMetric(p50(ratios), "x-kfake")
		c.requireRecords(b, int64(len(ratios)*records))
	})
}

func p50(values []float64) float64 {
	slices.Sort(values)
	return values[len(values)/2]
}

// maxOperationTime limits an operation that sends one record or transaction at a time.
const maxOperationTime = 3 * time.Second

// repeat calls one the given number of times per operation, or until maxOperationTime has passed. It first warms up
// with an eighth as many calls, which are not recorded.
func repeat(b *testing.B, times int, took *hdrhistogram.Histogram, one func()) {
	within := func(times int, limit time.Duration) (done int64) {
		for end := time.Now().Add(limit); done < int64(times) && time.Now().Before(end); done++ {
			one()
		}
		return done
	}
	within(times/8, maxOperationTime/2)
	took.Reset()
	done := int64(0)
	for b.Loop() {
		done += within(times, maxOperationTime)
	}
	require.Equal(b, done, took.TotalCount())
}

// newHistogram returns a histogram for durations from a microsecond to a minute.
func newHistogram() *hdrhistogram.Histogram {
	return hdrhistogram.New(int64(time.Microsecond), int64(time.Minute), 3)
}

// report reports enough latency quantiles to plot the distribution.
func report(b *testing.B, took *hdrhistogram.Histogram) {
	for _, q := range []struct {
		of   float64
		unit string
	}{{10, "p10-us"}, {50, "p50-us"}, {90, "p90-us"}, {99, "p99-us"}, {99.9, "p99.9-us"}} {
		b.ReportMetric(float64(took.ValueAtPercentile(q.of))/1e3, q.unit)
	}
}
