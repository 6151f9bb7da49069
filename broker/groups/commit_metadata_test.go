package groups

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/broker/shards"
	"github.com/brokersim/brokersim/consumergroup/offsets"
	"github.com/brokersim/brokersim/metadata"
)

// offset.metadata.max.bytes limits the number of UTF-16 code units, as Java's String.length counts them.
func TestHowLongTheMetadataOfACommitMayBe(t *testing.T) {
	config := &metadata.BrokerConfig{OffsetMetadataMaxBytes: 4}
	g := New(t.Context(), Config{Broker: shards.Broker{Config: func() *metadata.BrokerConfig { return config }}})
	topic := &metadata.Topic{Name: "orders", Partitions: make([]metadata.Partition, 1)}
	for text, fits := range map[string]bool{
		"four": true, "fives": false, "öäüß": true, "四個漢字": true, "五個漢字!": false, "🙂🙂": true, "🙂🙂!": false, strings.Repeat("\xff", 5): false,
	} {
		err := g.checkCommit(topic, 0, offsets.Commit{Metadata: text})
		if fits {
			require.NoError(t, err, text)
			continue
		}
		require.ErrorIs(t, err, metadata.ErrOffsetMetadataTooLarge, text)
	}
}
