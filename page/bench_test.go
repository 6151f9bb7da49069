package page_test

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/page"
)

// BenchmarkThroughput produces and consumes records of 100 bytes in two clusters, one of them with a live viewer. It
// alternates between the two, so that other load on the machine slows both alike. The metric "ratio" is the throughput
// with the viewer divided by that without. With one record in a batch, the recorder has the most work for each record.
func BenchmarkThroughput(b *testing.B) {
	for _, load := range []struct {
		name           string
		rounds, atOnce int
	}{{"batched", 4, 2000}, {"one-by-one", 100, 1}} {
		b.Run(load.name, func(b *testing.B) {
			recorder := page.New("benchmark")
			with, without := pipeline(b, recorder.Option()), pipeline(b)
			ctx, stop := context.WithCancel(b.Context())
			var viewer sync.WaitGroup
			defer viewer.Wait()
			defer stop()
			viewer.Go(func() {
				for range recorder.After(ctx, 0) {
				}
			})
			timed := func(pass func(int)) time.Duration {
				began := time.Now()
				for range load.rounds {
					pass(load.atOnce)
				}
				return time.Since(began)
			}
			timed(with)
			timed(without)
			var tookWith, tookWithout time.Duration
			for b.Loop() {
				tookWith, tookWithout = tookWith+timed(with), tookWithout+timed(without)
			}
			b.ReportMetric(tookWithout.Seconds()/tookWith.Seconds(), "ratio")
		})
	}
}

// pipeline starts a cluster, and returns a function that produces n records with acks=all and consumes them.
func pipeline(b *testing.B, opts ...brokersim.Option) func(n int) {
	c, err := brokersim.New(b.Context(), append(opts, brokersim.Topic("orders", 3, 3, "retention.bytes=16777216", "segment.bytes=8388608"))...)
	require.NoError(b, err)
	b.Cleanup(func() { c.Close() })
	client, err := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...), kgo.DefaultProduceTopic("orders"), kgo.ConsumeTopics("orders"), kgo.ProducerLinger(0))
	require.NoError(b, err)
	b.Cleanup(client.Close)
	value := make([]byte, 100)
	return func(n int) {
		records := make([]*kgo.Record, n)
		for i := range records {
			records[i] = &kgo.Record{Value: value}
		}
		require.NoError(b, client.ProduceSync(b.Context(), records...).FirstErr())
		for n > 0 {
			n -= client.PollFetches(b.Context()).NumRecords()
		}
	}
}
