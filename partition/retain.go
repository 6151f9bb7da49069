package partition

import (
	"time"

	"github.com/brokersim/brokersim/partition/segment"
)

// Retention is what a topic's configs say about how long records are kept.
type Retention struct {
	Delete bool          // cleanup.policy has delete, so Time and Bytes apply
	Time   time.Duration // retention.ms; negative: forever
	Bytes  int64         // retention.bytes; negative: without limit
}

// Retain removes the oldest segments that have exceeded retention or lie below the log start offset, and returns how
// many it removed. committed is the high watermark; a segment with a record at or above it is never removed. If all
// segments have to be removed, Retain first rolls a new one. It then advances the log start offset to the beginning
// of the first segment, if it is lower.
func (l *Log) Retain(now time.Time, committed int64, keep Retention) (removed int, err error) {
	defer l.logEnd.lockWriter()()
	if err := l.logEnd.checkAndFlush(); err != nil {
		return 0, err
	}
	cfg, active := l.cfg.Load(), l.view.active()
	if active.OverdueByClock(now, &cfg.limits) {
		if err := l.roll(l.view.end.Load()); err != nil {
			return 0, err
		}
	}
	for _, s := range l.view.list() {
		s.Observe(now, s.Size())
	}
	removed = l.countRemovableSegments(now, committed, keep)
	if removed == 0 {
		return 0, nil
	}
	if removed == len(l.view.list()) {
		if err := l.roll(l.view.end.Load()); err != nil {
			return 0, err
		}
	}
	// Sync the remaining segment's directory entry first, because a log without files would restart at offset 0.
	if err := l.logEnd.sync(); err != nil {
		return 0, err
	}
	return removed, l.removeOldest(removed)
}

// countRemovableSegments returns how many of the oldest segments may be removed and have to be.
func (l *Log) countRemovableSegments(now time.Time, committed int64, keep Retention) (n int) {
	segments, start, excess := l.view.list(), l.view.start.Load(), l.Size()-keep.Bytes
	for i, s := range segments {
		size, end, last := s.Size(), l.view.end.Load(), i+1 == len(segments)
		if !last {
			end = segments[i+1].Base
		}
		if end > committed || last && size == 0 {
			break
		}
		belowStart := !last && end <= start
		old := keep.Delete && (s.Expired(now, keep.Time) || keep.Bytes >= 0 && excess >= size)
		if !belowStart && !old {
			break
		}
		excess -= size
		n++
	}
	return n
}

// removeOldest removes n segments.
func (l *Log) removeOldest(n int) error {
	segments := l.view.list()
	gone, kept := segments[:n], segments[n:]
	start := max(l.view.start.Load(), kept[0].Base)
	l.view.publish(func() {
		l.view.start.Store(start)
		l.view.segments.Store(&kept)
	})
	if err := l.epochs.set(l.epochs.load().truncateFromStart(start)); err != nil {
		return err
	}
	if err := segment.RemoveOldest(gone); err != nil {
		return l.dir.fail("remove a segment", err)
	}
	l.dir.entriesChanged.Store(true) // the next sync makes the removals durable
	return nil
}
