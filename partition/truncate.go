package partition

import (
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition/segment"
)

// Truncate shortens the log so that `to` becomes its log end offset. If to lies inside a batch, the
// whole batch is removed and the log ends where it began. Epochs that begin at or above to are
// removed as well, even if no record is. Truncate returns the old log end offset. The truncation is
// durable when it returns, so that no crash can mix the removed batches with those appended
// afterwards.
//
// Truncating below the first segment keeps nothing, and acts as a Reset. Removing the batch that
// contains the log start also acts as a Reset, and the log continues at its start offset.
func (l *Log) Truncate(to int64) (from int64, err error) {
	if to < 0 {
		return 0, l.dir.reject(metadata.ErrOffsetOutOfRange, "truncate to %d", to)
	}
	defer l.logEnd.lockWriter()()
	if err := l.logEnd.checkAndFlush(); err != nil {
		return 0, err
	}
	defer l.logEnd.lockSync()()
	from = l.view.end.Load()
	segments := l.view.list()
	if to < segments[0].Base {
		return from, l.reset(to)
	}
	if to < from {
		err = l.truncate(to)
	} else {
		err = l.truncateEpochs(to)
	}
	return from, err
}

// truncate truncates the log at an offset below its end. The caller holds the writer's lock and the sync lock.
func (l *Log) truncate(to int64) error {
	segments := l.view.list()
	keep := len(segments)
	for segments[keep-1].Base > to {
		keep--
	}
	last := segments[keep-1]
	cut, err := last.FindCut(to)
	if err != nil {
		return l.dir.readError(err)
	}
	end := cut.End
	if start := l.view.start.Load(); end < start && start <= to {
		return l.reset(start) // the batch that the log starts in is removed, and nothing is left
	}
	if err := last.FindNewest(&cut); err != nil {
		return l.dir.readError(err)
	}
	rebuild, removed := l.producers.anyReaches(end), l.snapshots.recoveryPoint.Load() > end
	l.view.publish(func() {
		l.view.end.Store(end)
		l.view.start.Store(min(l.view.start.Load(), end))
		kept := segments[:keep:keep]
		l.view.segments.Store(&kept)
		last.Cut(&cut)
	})
	l.logEnd.moveTo(end, cut.At, last)
	// The snapshots above the new end are no longer valid. A crash from here on leaves a log that Open
	// reads again, and that may still be longer.
	if err := l.snapshots.removeFrom(end + 1); err != nil {
		return l.dir.fail("remove a snapshot", err)
	}
	// The newest segments are removed first, and durably: a crash in between leaves a log that is
	// merely longer.
	if err := l.dir.removeSegments(segments[keep:]); err != nil {
		return err
	}
	if err := last.CutFile(&cut); err != nil {
		return l.dir.fail("truncate", err)
	}
	if err := l.logEnd.syncLocked(); err != nil {
		return err
	}
	if err := l.truncateEpochs(end); err != nil {
		return err
	}
	if rebuild {
		rebuilt, err := l.rebuildProducers()
		if err != nil {
			return l.dir.fail("read the producers", err)
		}
		l.withProducers(func(s *producers) { s.truncate(end, rebuilt) })
	}
	if removed {
		return l.writeSnapshot(end)
	}
	return nil
}

// truncateEpochs drops the epochs that begin at or above end, where the log ends. If none is left
// although there are batches below the log's start, the epoch of the last batch is recorded as beginning
// at that start, as in any log whose records are all deleted. The epoch cache has to account
// for every stored batch. The caller holds the writer's lock.
func (l *Log) truncateEpochs(end int64) error {
	left := l.epochs.load().truncateFromEnd(end)
	if len(left) == 0 {
		epoch, err := l.view.lastEpoch()
		if err != nil {
			return l.dir.readError(err)
		}
		left = left.assign(epoch, l.view.start.Load())
	}
	return l.epochs.set(left)
}

// Reset empties the log and restarts it at offset, with neither epochs nor producers. A
// follower calls it if its log has nothing in common with its leader's any more.
func (l *Log) Reset(offset int64) error {
	if offset < 0 {
		return l.dir.reject(metadata.ErrOffsetOutOfRange, "reset to %d", offset)
	}
	defer l.logEnd.lockWriter()()
	if err := l.logEnd.checkAndFlush(); err != nil {
		return err
	}
	defer l.logEnd.lockSync()()
	return l.reset(offset)
}

// reset implements Reset. The caller holds the writer's lock and the sync lock.
func (l *Log) reset(offset int64) error {
	if err := l.dir.syncIfNew(); err != nil {
		return err
	}
	segments := l.view.list()
	l.view.publish(func() {
		l.view.start.Store(offset)
		l.view.end.Store(offset)
	})
	if err := l.snapshots.removeFrom(0); err != nil {
		return l.dir.fail("remove a snapshot", err)
	}
	if err := l.epochs.set(nil); err != nil {
		return err
	}
	l.withProducers(func(s *producers) { *s = producers{} })
	return l.replaceAllSegments(segments, offset, offset)
}

// replaceAllSegments durably replaces the segments in gone, which readers can no longer reach, with an empty
// segment at base. The log continues at offset next. The caller holds the writer's lock and the sync lock.
func (l *Log) replaceAllSegments(gone []*segment.Segment, base, next int64) error {
	if err := l.dir.removeSegments(gone); err != nil {
		return err
	}
	s, err := segment.Create(l.dir.fs, l.dir.path, base)
	if err != nil {
		return l.dir.fail("make a segment", err)
	}
	l.view.segments.Store(&[]*segment.Segment{s})
	l.logEnd.moveTo(next, s.End(), s)
	l.dir.entriesChanged.Store(true)
	return l.logEnd.syncLocked()
}

// AcceptStart accepts the loss of the log's first records, so that Recovery.Missing no longer reports them.
func (l *Log) AcceptStart() error {
	defer l.logEnd.lockWriter()()
	if err := l.dir.checkWritable(); err != nil {
		return err
	}
	return l.epochs.set(l.epochs.load().truncateFromStart(l.view.start.Load()))
}

// SetLogStart moves the log start up to offset: the records below can no longer be read. The log
// start never goes back. The files stay until retention removes them, and the broker remembers
// the offset across restarts, in its checkpoint.
func (l *Log) SetLogStart(offset int64) error {
	defer l.logEnd.lockWriter()()
	if err := l.dir.checkWritable(); err != nil {
		return err
	}
	if end := l.view.end.Load(); offset > end {
		return l.dir.reject(metadata.ErrOffsetOutOfRange, "log start %d is beyond the log end %d", offset, end)
	}
	if offset <= l.view.start.Load() {
		return nil
	}
	l.view.start.Store(offset)
	return l.epochs.set(l.epochs.load().truncateFromStart(offset))
}
