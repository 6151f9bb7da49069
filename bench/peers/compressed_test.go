package peers

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim/bench/internal/workload"
)

// BenchmarkProduceCompressed is BenchmarkProduce with JSON records of about 600 bytes, which the client compresses. An
// operation is 600,000 records. brokersim and Kafka decompress each batch to validate its records; kfake does not.
func BenchmarkProduceCompressed(b *testing.B) {
	orders := jsonOrders()
	for _, codec := range []struct {
		name string
		kgo.CompressionCodec
	}{{"snappy", kgo.SnappyCompression()}, {"lz4", kgo.Lz4Compression()}, {"zstd", kgo.ZstdCompression()}} {
		measure := func(b *testing.B, c cluster) {
			produceCompressed(b, c.(*kafkaAPICluster), codec.CompressionCodec, orders)
		}
		b.Run("codec="+codec.name+"/on=memory", func(b *testing.B) {
			usedHeap.runEach(b, []system{kfakeInMemory(), brokersimSystem(3, "memory")}, workloadFlags.Partitions, measure)
		})
		b.Run("codec="+codec.name+"/on=disk", func(b *testing.B) {
			usedHeap.runEach(b, []system{brokersimSystem(3, "disk"), kafka()}, workloadFlags.Partitions, func(b *testing.B, c cluster) {
				touchPageCache(b, 192<<20)
				measure(b, c)
			})
		})
	}
}

// jsonOrders returns more different orders than fit into a batch, so that no batch compresses better than real data.
func jsonOrders() [][]byte {
	r, orders := rand.New(rand.NewPCG(1, 2)), make([][]byte, 8_000)
	for i := range orders {
		orders[i] = []byte(workload.JSONOrder(r))
	}
	return orders
}

func produceCompressed(b *testing.B, s *kafkaAPICluster, codec kgo.CompressionCodec, values [][]byte) {
	const records = 600_000
	p := kgoProducer{s.client(b, kgo.ProducerBatchCompression(codec))}
	defer p.close()
	require.NoError(b, p.sendInTurns(values, records/8)) // for connections, the producer id and first segments
	before := cpuTime(b)
	for b.Loop() {
		require.NoError(b, p.sendInTurns(values, records))
	}
	reportRate(b, records, cpuTime(b)-before)
	s.requireRecords(b, int64(records/8+records*b.N))
}
