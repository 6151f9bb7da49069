package bench

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/bench/internal/workload"
	"github.com/brokersim/brokersim/internal/kafka/codec"
	"github.com/brokersim/brokersim/partition/batchtest"
	"github.com/brokersim/brokersim/partition/record"
)

// BenchmarkValidateCompressed validates batches of 100 JSON records, and also only decompresses them. It reports the
// ratio of the two median times. The batches differ, so that the processor cannot learn the branches of one.
func BenchmarkValidateCompressed(b *testing.B) {
	rules := &record.Rules{
		MaxMessageBytes: 1 << 20, SegmentBytes: 1 << 30, CompressionType: "producer",
		TimestampBeforeMax: record.NoLimit, TimestampAfterMax: record.NoLimit,
	}
	for _, c := range []codec.Type{codec.Gzip, codec.Snappy, codec.LZ4, codec.ZSTD} {
		b.Run("codec="+c.String(), func(b *testing.B) {
			r, batches := rand.New(rand.NewPCG(1, 2)), make([]record.Batch, 64)
			for i := range batches {
				values := make([]string, 100)
				for k := range values {
					values[k] = workload.JSONOrder(r)
				}
				batches[i] = batchtest.Spec{Records: batchtest.Values(values...), Codec: c}.Bytes()
			}
			var (
				validator   record.Validator
				decoder     codec.Decoder
				bare, whole []time.Duration
			)
			for b.Loop() {
				start := time.Now()
				_, decodeErr := decoder.Decompress(c, batches[len(bare)%len(batches)].Records())
				decoded := time.Now()
				_, err := validator.Validate(batches[(len(bare)+len(batches)/2)%len(batches)], rules, decoded)
				bare, whole = append(bare, decoded.Sub(start)), append(whole, time.Since(decoded))
				require.NoError(b, decodeErr)
				require.NoError(b, err)
			}
			b.ReportMetric(medianNanos(whole), "ns/op")
			b.ReportMetric(medianNanos(whole)/medianNanos(bare), "x-decompression")
		})
	}
}

func medianNanos(all []time.Duration) float64 {
	slices.Sort(all)
	return float64(all[len(all)/2])
}
