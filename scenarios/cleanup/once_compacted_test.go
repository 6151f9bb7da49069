package cleanup

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

// The invariant check at the end of a test accepts offset gaps from compaction, even after cleanup.policy has
// changed.
func TestATopicThatWasCompactedMayHaveGaps(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Brokers(2), brokersim.Coordinators(1), brokersim.BrokerConfig("log.cleaner.backoff.ms=500"),
			brokersim.Topic("orders", 1, 2, "cleanup.policy=compact", "segment.bytes=2000"), brokersim.Topic("bills", 1, 2))
		client := clustertest.Client(t, c, kgo.DefaultProduceTopic("orders"), kgo.ProducerBatchCompression(kgo.NoCompression()))
		for _, key := range "abbbbbbbbb" {
			require.NoError(t, client.ProduceSync(t.Context(), kgo.KeyStringRecord(string(key), strings.Repeat("x", 450))).FirstErr())
		}
		time.Sleep(2 * time.Second)
		altered, err := kadm.NewClient(client).AlterTopicConfigs(t.Context(), []kadm.AlterConfig{{Name: "cleanup.policy", Value: new("delete")}}, "orders")
		require.NoError(t, err)
		require.NoError(t, altered[0].Err)
		require.True(t, c.Partition("orders", 0).Compacted)
		require.False(t, c.Partition("bills", 0).Compacted)
	})
}
