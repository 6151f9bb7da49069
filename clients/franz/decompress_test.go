package franz_test

import (
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/clients/franz"
)

// With franz-go's own decompressor, a finalizer ends the test binary during the collections below.
func TestEveryCodecIsReadInVirtualTime(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Brokers(1), brokersim.Coordinators(1), brokersim.Topic("orders", 1, 1))
		var want []string
		for i, codec := range []kgo.CompressionCodec{
			kgo.ZstdCompression(), kgo.GzipCompression(), kgo.SnappyCompression(), kgo.Lz4Compression(), kgo.ZstdCompression(),
		} {
			want = append(want, strings.Repeat(string(rune('a'+i)), 600))
			franz.Write(t, franz.Client(t, c, kgo.ProducerBatchCompression(codec)), "orders", want[i])
		}
		require.Equal(t, want, franz.Values(franz.ReadAll(t, c, "orders")))
	})
	for range 4 { // a sync.Pool keeps its objects for two collections
		finalized := make(chan struct{})
		runtime.SetFinalizer(new([64]byte), func(*[64]byte) { close(finalized) })
		runtime.GC()
		<-finalized
	}
}
