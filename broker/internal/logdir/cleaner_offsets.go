package logdir

import (
	"maps"

	"github.com/brokersim/brokersim/metadata"
)

// cleanerOffsetsFile records how far each log is compacted, in the format of Kafka's
// cleaner-offset-checkpoint. An entry that is too low only causes extra work. With an entry that is too high,
// compaction would miss keys, and a deleted key could come back. So after a truncation the entry is lowered durably
// before anything is appended, and an entry is removed together with its log.
const cleanerOffsetsFile = "cleaner-offset-checkpoint"

// cleanerOffsets maintains cleanerOffsetsFile. Its methods are safe for concurrent use.
type cleanerOffsets struct {
	checkpointFile                         // its lock also guards the fields below
	compacting     metadata.TopicPartition // the log of the latest call to begin
	invalidated    bool                    // that log was truncated or removed since begin
}

// of returns how far a log is compacted.
func (c *cleanerOffsets) of(tp metadata.TopicPartition) int64 {
	defer c.lock()()
	return c.written[tp]
}

// begin notes that a log is going to be compacted, and returns from where. There is one such log at a
// time.
func (c *cleanerOffsets) begin(tp metadata.TopicPartition) (from int64) {
	defer c.lock()()
	c.compacting, c.invalidated = tp, false
	return c.written[tp]
}

// advance records that the log passed to begin is compacted up to an offset, unless the log was truncated or removed
// in the meantime.
func (c *cleanerOffsets) advance(to int64) error {
	defer c.lock()()
	if c.invalidated {
		return nil
	}
	now := maps.Clone(c.written)
	now[c.compacting] = to
	return c.replace(now)
}

// recordTruncation records that a log was truncated, or reset, to the offset to.
func (c *cleanerOffsets) recordTruncation(tp metadata.TopicPartition, to int64) error {
	defer c.lock()()
	c.invalidated = c.invalidated || tp == c.compacting
	if c.written[tp] <= to {
		return nil
	}
	now := maps.Clone(c.written)
	now[tp] = to
	return c.replace(now)
}

// forget removes the entry of a log that no longer exists.
func (c *cleanerOffsets) forget(tp metadata.TopicPartition) error {
	defer c.lock()()
	c.invalidated = c.invalidated || tp == c.compacting
	return c.remove(tp)
}

// restore loads was, the content of the file at startup, which is nil if the file could not be read. It drops the
// entries of logs that were not found, and lowers entries that are above the end of their log.
func (c *cleanerOffsets) restore(was *offsetCheckpoint, logs map[string]*recoveredLog) error {
	if was == nil {
		return nil
	}
	now := offsetCheckpoint{}
	for tp, to := range *was {
		if found := logs[tp.String()]; found != nil {
			now[tp] = min(to, found.log.LogEndOffset())
		}
	}
	c.written = *was
	return c.replace(now)
}
