package peers

import (
	"slices"
	"testing"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
)

// BenchmarkAck measures how long it takes until all in-sync replicas have acknowledged one
// record, if the client sends the next only then. An operation is 4,000 records of 1 KiB, or as
// many as patience allows. It heeds -size and -linger.
func BenchmarkAck(b *testing.B) {
	for _, q := range []struct {
		where string
		who   []contender
	}{
		{"on=memory/net=tcp", []contender{nothing(), nothingTwiceTold(), nothingTwiceFetched(), ours(1, "memory"), inMemory(), ours(3, "memory"), nats("memory")}},
		{"on=disk/net=tcp", []contender{onDisk(), nothingWritten(), ours(3, "disk"), nats("disk"), kafka()}},
		{"on=memory/net=memory", []contender{ours(3, "memory", brokersim.InMemoryClients()), virtual()}},
	} {
		b.Run(q.where+asked.Name("size", "linger"), func(b *testing.B) { little.against(b, q.who, 1, ack) })
	}
}

func ack(b *testing.B, c cluster) {
	const records = 4_000
	p := c.producer(b)
	defer p.close()
	value := payload(asked.Size)
	sent, took := int64(0), newHistogram()
	one := func() {
		began := time.Now()
		err := p.one(value)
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

// BenchmarkAckInTurns measures the p50 of BenchmarkAck as a multiple of kfake's. The two take turns of a hundred
// records, so that both meet the same machine, and differences of a few percent show.
func BenchmarkAckInTurns(b *testing.B) {
	const turns, records = 64, 100
	value := payload(1 << 10)
	who := []contender{nothing(), ours(1, "memory"), nothingTwiceFetched(), ours(3, "memory")}
	little.against(b, who, 1, func(b *testing.B, c cluster) {
		rival := inMemory().start(b, 1)
		defer rival.close()
		p, q := c.producer(b), rival.producer(b)
		defer p.close()
		defer q.close()
		turn := func(p producer) float64 {
			took := make([]float64, records)
			for i := range took {
				began := time.Now()
				err := p.one(value)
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

// patience is how long an operation goes on with one record after the other, at most.
const patience = 3 * time.Second

// repeat calls one that many times for each operation, or until patience runs out. Before the
// first operation it does an eighth of that, which does not count.
func repeat(b *testing.B, times int, took *hdrhistogram.Histogram, one func()) {
	within := func(times int, patience time.Duration) (done int64) {
		for end := time.Now().Add(patience); done < int64(times) && time.Now().Before(end); done++ {
			one()
		}
		return done
	}
	within(times/8, patience/2)
	took.Reset()
	done := int64(0)
	for b.Loop() {
		done += within(times, patience)
	}
	require.Equal(b, done, took.TotalCount())
}

// newHistogram takes durations from a microsecond to a minute.
func newHistogram() *hdrhistogram.Histogram {
	return hdrhistogram.New(int64(time.Microsecond), int64(time.Minute), 3)
}

// report reports the quantiles. A distribution can be drawn from the finer ones.
func report(b *testing.B, took *hdrhistogram.Histogram) {
	for _, q := range []struct {
		of   float64
		unit string
	}{{10, "p10-us"}, {50, "p50-us"}, {90, "p90-us"}, {99, "p99-us"}, {99.9, "p99.9-us"}} {
		b.ReportMetric(float64(took.ValueAtPercentile(q.of))/1e3, q.unit)
	}
}
