package partition

import (
	"fmt"
	"math"
	"time"
)

// MaxBatchBytes returns the size of the largest batch that Stage accepts: the smaller of max.message.bytes and
// segment.bytes.
func (l *Log) MaxBatchBytes() int {
	cfg := l.cfg.Load()
	return min(cfg.MaxMessageBytes, cfg.SegmentBytes)
}

// StageAnySize is like Stage, but ignores MaxBatchBytes. It is for batches that the broker itself must be able
// to write, whatever the topic's configs have become.
func (l *Log) StageAnySize(batch []byte, leaderEpoch int32, now time.Time) (AppendInfo, error) {
	cfg := l.cfg.Load()
	rules := cfg.rules
	rules.MaxMessageBytes, rules.SegmentBytes = math.MaxInt32, math.MaxInt32
	v := cfg.Commons.validator()
	defer cfg.Commons.validators.Put(v)
	b, err := v.Validate(batch, &rules, now)
	if err != nil {
		return AppendInfo{}, fmt.Errorf("%s: reject a batch: %w", l.dir.path, err)
	}
	return l.stage(incomingBatch{Batch: b}, leaderEpoch, cfg, now)
}
