package partition

import (
	"cmp"
	"math"
	"time"

	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition/record"
	"github.com/brokersim/brokersim/partition/segment"
)

// Config holds the configs of a topic that concern its logs, under Kafka's names. A zero field
// means Kafka's default. ConfigOf therefore turns a configured zero into 1, which has the same
// effect: one byte, or less than a millisecond.
type Config struct {
	SegmentBytes         int           // segment.bytes: a segment is rolled before it grows above this
	SegmentTime          time.Duration // segment.ms: a segment is rolled when it is older than this
	IndexIntervalBytes   int           // index.interval.bytes: between two entries of the offset index
	SegmentIndexBytes    int           // segment.index.bytes: a segment is rolled when its index is this large
	MaxMessageBytes      int           // max.message.bytes: the largest batch from a client, as stored
	MaxDecompressedBytes int           // max.decompressed.message.bytes: the largest record in a compressed batch; 0 means no limit
	CompressionType      string        // compression.type: "producer" leaves batches as they came

	Compacted     bool // cleanup.policy has compact: records need keys
	LogAppendTime bool // message.timestamp.type: records get the leader's time instead of the client's

	TimestampBeforeMax time.Duration // message.timestamp.before.max.ms
	TimestampAfterMax  time.Duration // message.timestamp.after.max.ms

	// FlushMessages is flush.messages. Once this many offsets are written but not synced, no more batches
	// become visible until a sync has returned; see logEnd.
	FlushMessages int64
	FlushInterval time.Duration // flush.ms; the log's owner enforces it by calling Sync

	ProducerIDExpiration time.Duration // producer.id.expiration.ms
	// OwnerExpiresProducers makes every call of ExpireProducers check the producers, and no append.
	OwnerExpiresProducers bool

	// Tails bounds the memory of the tails of several logs; nil means no bound.
	Tails *TailBudget

	// Commons holds resources shared with other logs. If it is nil, the log shares nothing, so a thousand logs
	// with compressed batches have a thousand decompressors (TestLogsShareTheirDecompressors).
	Commons *SharedResources

	// TopicID is kept in partition.metadata. If it is zero, it is neither written nor checked.
	TopicID metadata.UUID
}

// ConfigOf converts a topic's configs into a log Config. The caller adds the expiration of
// producer ids, which is a broker config, and the topic id, which is not a config. On
// a compacted topic, max.compaction.lag.ms rolls segments too (KIP-354), since the active segment
// cannot be compacted.
func ConfigOf(t metadata.TopicConfig) Config {
	roll := t.SegmentTime
	if t.CleanupPolicy.Compact() {
		roll = min(roll, t.MaxCompactionLag)
	}
	return Config{
		SegmentBytes:         t.SegmentBytes,
		SegmentTime:          max(1, roll),
		IndexIntervalBytes:   max(1, t.IndexIntervalBytes),
		SegmentIndexBytes:    t.SegmentIndexBytes,
		MaxMessageBytes:      max(1, t.MaxMessageBytes),
		MaxDecompressedBytes: t.MaxDecompressedBytes,
		CompressionType:      t.CompressionType,
		Compacted:            t.CleanupPolicy.Compact(),
		LogAppendTime:        t.LogAppendTime,
		TimestampBeforeMax:   max(1, t.TimestampBeforeMax),
		TimestampAfterMax:    max(1, t.TimestampAfterMax),
		FlushMessages:        t.FlushMessages,
		FlushInterval:        t.FlushInterval,
	}
}

// settings is a log's Config together with the validation rules and segment limits derived from it.
type settings struct {
	Config
	rules  record.Rules // the rules for validating batches from clients
	limits segment.Limits
}

func settingsOf(c Config) *settings {
	return &settings{Config: c, limits: segment.Limits{Bytes: c.SegmentBytes, IndexBytes: c.SegmentIndexBytes, Age: c.SegmentTime}, rules: record.Rules{
		MaxMessageBytes: c.MaxMessageBytes, SegmentBytes: c.SegmentBytes, CompressionType: c.CompressionType,
		MaxDecompressedBytes: c.MaxDecompressedBytes, Compacted: c.Compacted, LogAppendTime: c.LogAppendTime,
		TimestampBeforeMax: c.TimestampBeforeMax, TimestampAfterMax: c.TimestampAfterMax,
	}}
}

func (c Config) withDefaults() Config {
	c.SegmentBytes = min(cmp.Or(c.SegmentBytes, 1<<30), math.MaxInt32)
	c.SegmentTime = cmp.Or(c.SegmentTime, 7*24*time.Hour)
	c.IndexIntervalBytes = cmp.Or(c.IndexIntervalBytes, 4096)
	c.SegmentIndexBytes = cmp.Or(c.SegmentIndexBytes, 10<<20)
	c.MaxMessageBytes = cmp.Or(c.MaxMessageBytes, 1<<20+12)
	c.TimestampBeforeMax = cmp.Or(c.TimestampBeforeMax, record.NoLimit)
	c.TimestampAfterMax = cmp.Or(c.TimestampAfterMax, record.NoLimit)
	c.FlushMessages = cmp.Or(c.FlushMessages, math.MaxInt64)
	c.ProducerIDExpiration = cmp.Or(c.ProducerIDExpiration, 24*time.Hour)
	return c
}
