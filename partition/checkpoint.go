package partition

import (
	"time"

	"github.com/brokersim/brokersim/partition/segment"
)

// Distrust durably removes all snapshots, so that the next Open reads and checks every batch. It
// works even on a log whose disk has failed or that is closed. This Log then writes no more
// snapshots.
func (l *Log) Distrust() error {
	defer l.logEnd.lockWriter()()
	l.snapshots.distrusted = true
	if err := l.snapshots.removeFrom(0); err != nil {
		return l.dir.storageError("remove the snapshots", err)
	}
	return nil
}

// Checkpoint makes everything in the log durable and writes a snapshot at its end.
// If nothing is appended afterwards, the next Open has very little to read.
func (l *Log) Checkpoint(now time.Time) error {
	defer l.logEnd.lockWriter()()
	if err := l.dir.checkWritable(); err != nil {
		return err
	}
	l.withProducers(func(s *producers) { s.expire(now, l.cfg.Load().ProducerIDExpiration) })
	if err := l.logEnd.flush(); err != nil {
		return err
	}
	end := l.view.end.Load()
	if l.RecoveryPoint() == end && !l.dir.entriesChanged.Load() {
		return nil // nothing has changed since the last snapshot
	}
	return l.checkpointAt(end)
}

// checkpointAt makes everything durable and writes a snapshot at an offset: the log's end, or where the
// next batch will begin. The caller holds the writer's lock.
func (l *Log) checkpointAt(at int64) error {
	defer l.logEnd.lockSync()()
	if err := l.dir.checkWritable(); err != nil {
		return err
	}
	l.view.active().FinishTimes()
	if err := l.logEnd.syncLocked(); err != nil {
		return err
	}
	return l.writeSnapshot(at)
}

// RecoveryPoint returns the offset of the newest snapshot, 0 if there is none. What lies below
// was durable when the snapshot was written, and Open need not read it again.
func (l *Log) RecoveryPoint() int64 { return l.snapshots.recoveryPoint.Load() }

// writeSnapshot writes a snapshot at the log's end. The caller has synced the active segment's batches;
// writeSnapshot first syncs the rest: the indexes, and segments that an earlier process wrote. The caller
// holds the writer's lock and the sync lock.
func (l *Log) writeSnapshot(at int64) error {
	if l.snapshots.distrusted || at == 0 {
		return nil
	}
	epochs := l.epochs.load().truncateFromEnd(at) // only the epochs that have records
	if l.view.start.Load() == at {
		epochs = l.epochs.saved.truncateFromEnd(at + 1) // the log is empty: keep the epoch of its last records
	}
	segments, changed := l.view.list(), l.snapshots.recoveryPoint.Load() != at
	var checkpoints []segment.Checkpoint
	for i, s := range segments {
		if s.Size() == 0 {
			continue
		}
		known, fresh, err := s.Seal(i+1 < len(segments))
		if err != nil {
			return l.dir.fail("sync a segment", err)
		}
		changed = changed || fresh
		checkpoints = append(checkpoints, known)
	}
	if !changed {
		return nil
	}
	snap := snapshot{extended: true, epochs: epochs, checkpoints: checkpoints}
	l.withProducers(func(s *producers) {
		snap.producers, snap.unreplicated, snap.markersEnd = s.byID, s.stable.unreplicated, s.stable.markersEnd
	})
	if err := l.snapshots.write(at, snap); err != nil {
		return l.dir.fail("write a snapshot", err)
	}
	return l.snapshots.removeOld()
}

// rebuildProducers rebuilds the producer state from the newest snapshot and from the batch headers and
// markers after it.
func (l *Log) rebuildProducers() (p producers, err error) {
	from := l.view.list()[0].Base
	newest, at, err := l.snapshots.newest(from, l.view.end.Load())
	if err != nil {
		return p, err
	}
	p, from = newest.restore(), max(from, at)
	window := make([]byte, 64<<10)
	for _, s := range l.view.from(from) {
		sc := s.ScanFrom(from, window, false)
		for b := range sc.Headers() {
			if b.Control() {
				if b, err = sc.Whole(b); err != nil {
					return p, err
				}
			}
			p.record(incomingBatch{Batch: b})
		}
		if err := sc.CheckSeen(); err != nil {
			return p, err
		}
	}
	return p, nil
}
