package configs

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

// compactSoon configures a topic that is compacted as soon as one of its
// segments is full, which takes three of the updates below.
var compactSoon = []string{"cleanup.policy=compact", "segment.bytes=2000"}

// effectsOnCompaction covers the configs that affect which records compaction keeps.
var effectsOnCompaction = []effect{
	{
		config: "cleanup.policy", value: "compact", without: 10, with: 2, topicConfigs: compactSoon[1:],
		observe: func(t *testing.T, c *brokertest.C) any {
			updates(t, c, "k", "k", "k", "k", "k", "k", "k", "k", "k", "k")
			time.Sleep(20 * time.Second)
			return len(clustertest.RemainingRecords(t, c))
		},
	},
	{
		config: "log.cleaner.backoff.ms", value: "1000", without: 10, with: 2, topicConfigs: compactSoon,
		observe: func(t *testing.T, c *brokertest.C) any {
			updates(t, c, "k", "k", "k", "k", "k", "k", "k", "k", "k", "k")
			time.Sleep(5 * time.Second)
			return len(clustertest.RemainingRecords(t, c))
		},
	},
	{
		config: "log.cleaner.dedupe.buffer.size", value: "1", without: "one turn", with: "2 turns", topicConfigs: append(compactSoon, "min.cleanable.dirty.ratio=0.1"),
		observe: func(t *testing.T, c *brokertest.C) any {
			updates(t, c, "a", "b", "c", "d", "e", "f", "g", "h", "i", "j")
			time.Sleep(20 * time.Second)
			require.Len(t, clustertest.RemainingRecords(t, c), 10)
			if n := clustertest.Count(t, c, event.LogCompacted); n != 1 {
				return fmt.Sprint(n, " turns")
			}
			return "one turn"
		},
	},
	{
		config: "min.cleanable.dirty.ratio", value: "1", without: 2, with: 10, topicConfigs: compactSoon,
		observe: func(t *testing.T, c *brokertest.C) any {
			updates(t, c, "k", "k", "k", "k", "k", "k", "k", "k", "k", "k")
			time.Sleep(20 * time.Second)
			return len(clustertest.RemainingRecords(t, c))
		},
	},
	{
		config: "min.compaction.lag.ms", value: "3600000", without: 2, with: 10, topicConfigs: compactSoon,
		observe: func(t *testing.T, c *brokertest.C) any {
			updates(t, c, "k", "k", "k", "k", "k", "k", "k", "k", "k", "k")
			time.Sleep(20 * time.Second)
			return len(clustertest.RemainingRecords(t, c))
		},
	},
	{
		config: "max.compaction.lag.ms", value: "60000", without: 3, with: 2, topicConfigs: []string{"cleanup.policy=compact", "min.cleanable.dirty.ratio=1"},
		observe: func(t *testing.T, c *brokertest.C) any {
			updates(t, c, "k", "k")
			time.Sleep(2 * time.Minute)
			updates(t, c, "k")
			time.Sleep(20 * time.Second)
			return len(clustertest.RemainingRecords(t, c))
		},
	},
	{
		config: "delete.retention.ms", value: "1000", without: "the tombstone stays", with: "the tombstone goes", topicConfigs: compactSoon,
		observe: func(t *testing.T, c *brokertest.C) any {
			updates(t, c, "k", "k")
			require.NoError(t, write(t, c, &kgo.Record{Key: []byte("k")}))
			updates(t, c, "a", "b", "c")
			time.Sleep(20 * time.Second)
			updates(t, c, "d", "e", "f", "a", "b", "c", "d", "e", "f", "g")
			time.Sleep(20 * time.Second)
			for _, r := range clustertest.RemainingRecords(t, c) {
				if r.Value == nil {
					return "the tombstone stays"
				}
				require.NotEqual(t, "k", string(r.Key))
			}
			return "the tombstone goes"
		},
	},
}

// updates writes a batch of a little more than 500 bytes for each key.
func updates(t *testing.T, c *brokertest.C, keys ...string) {
	t.Helper()
	for _, key := range keys {
		require.NoError(t, write(t, c, kgo.KeyStringRecord(key, strings.Repeat("x", 450))))
	}
}

// A compacted topic rejects records without a key, because compaction works by key.
func TestCompactedTopic_RequiresKeys(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Brokers(1), brokersim.Coordinators(1), brokersim.Topic("orders", 1, 1, compactSoon...))
		require.Equal(t, "INVALID_RECORD", errorName(write(t, c, kgo.StringRecord("x"))))
		require.NoError(t, write(t, c, kgo.KeyStringRecord("k", "x")))
	})
}

// With cleanup.policy=compact,delete old segments are deleted, too.
func TestCompactAndDeletePolicy_DeletesOldSegments(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Brokers(1), brokersim.Coordinators(1),
			brokersim.Topic("orders", 1, 1, "cleanup.policy=compact,delete", "segment.bytes=2000", "retention.ms=60000"))
		updates(t, c, "a", "b", "c", "a", "b", "c", "d", "e", "f", "g")
		time.Sleep(20 * time.Second)
		require.Len(t, clustertest.RemainingRecords(t, c), 7)
		require.EqualValues(t, 10, startAfter(t, c, 10*time.Minute))
	})
}
