package partition

import (
	"fmt"
	"time"

	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition/record"
)

// Stage does the first half of AppendAsLeader: it assigns the batch's offsets, before those of
// all batches that are staged later, but does not write it or make it visible. The caller must
// then call AwaitWritten, which does the second half; otherwise the batch may never be written.
// Stage itself waits for the disk only if an epoch or a segment begins, or if a header checksum
// has to be written before the batch.
func (l *Log) Stage(batch []byte, leaderEpoch int32, now time.Time) (AppendInfo, error) {
	return l.StageWithGuard(batch, VerificationGuard{}, leaderEpoch, now)
}

// StageWithGuard is like Stage, but also takes the verification guard (KIP-890) that GuardFor issued. If the batch
// begins a transaction and the guard is not valid, the error is ErrInvalidTxnState.
func (l *Log) StageWithGuard(batch []byte, guard VerificationGuard, leaderEpoch int32, now time.Time) (AppendInfo, error) {
	cfg := l.cfg.Load()
	v := cfg.Commons.validator()
	defer cfg.Commons.validators.Put(v)
	b, err := v.Validate(batch, &cfg.rules, now) // before any lock: it is most of the work
	if err != nil {
		return AppendInfo{}, fmt.Errorf("%s: reject a batch: %w", l.dir.path, err)
	}
	return l.stage(incomingBatch{Batch: b, guard: guard}, leaderEpoch, cfg, now)
}

// stage stages a batch that has already been validated.
func (l *Log) stage(b incomingBatch, leaderEpoch int32, cfg *settings, now time.Time) (AppendInfo, error) {
	t := &l.logEnd
	t.mu.Lock()
	for t.writer.exclusive || t.writer.exclusiveWaiters > 0 {
		t.writer.cond.Wait()
	}
	info, result, err := l.stageLocked(b, leaderEpoch, cfg, now, false)
	t.mu.Unlock()
	if result != notStaged || err != nil {
		return info, err
	}
	return l.stageExclusive(b, leaderEpoch, cfg, now)
}

// stageResult is the outcome of stageLocked.
type stageResult int

const (
	notStaged           stageResult = iota // staging needs the writer's lock, and perhaps prepareDisk
	staged                                 // the batch is staged, and continues the previous batch's offsets and epoch
	stagedNeedsChecksum                    // the batch is staged, but a header checksum must be written before it
)

// stageExclusive stages a batch under the exclusive writer's lock, and calls prepareDisk if necessary.
func (l *Log) stageExclusive(b incomingBatch, leaderEpoch int32, cfg *settings, now time.Time) (AppendInfo, error) {
	defer l.logEnd.lockWriter()()
	for {
		t := &l.logEnd
		t.mu.Lock()
		info, result, err := l.stageLocked(b, leaderEpoch, cfg, now, true)
		in, end := t.staged.active, t.staged.fileEnd.Position()
		t.mu.Unlock()
		if result == stagedNeedsChecksum {
			err = l.logEnd.writeHeaderChecksum(in, end, l.gaps.allowed.Load()) // the exclusive lock delays the batch's write
		}
		if result != notStaged || err != nil {
			return info, err
		}
		if err := l.prepareDisk(b.Batch, cfg, now); err != nil {
			return AppendInfo{}, err
		}
	}
}

// prepareDisk does the disk work that must precede a batch that has its offset and epoch: it makes
// the epoch durable, as Kafka does, or the directory of a new log, or it rolls a new segment.
func (l *Log) prepareDisk(b record.Batch, cfg *settings, now time.Time) error {
	if !l.epochs.saved.hasBegun(b.LeaderEpoch(), b.BaseOffset()) {
		return l.epochs.set(l.epochs.load().assign(b.LeaderEpoch(), b.BaseOffset()))
	}
	if l.dir.isNew() {
		return l.dir.syncIfNew()
	}
	return l.roll(b.BaseOffset())
}

// stageLocked assigns the batch's offsets and adds it to the tail. For a duplicate it returns the original's
// offsets. A batch that needs a header checksum is only staged if exclusive is true, which means that the
// caller holds the writer's lock exclusively.
func (l *Log) stageLocked(o incomingBatch, leaderEpoch int32, cfg *settings, now time.Time, exclusive bool) (info AppendInfo, result stageResult, err error) {
	if err := l.dir.checkWritable(); err != nil {
		return AppendInfo{}, notStaged, err
	}
	if latest := l.LatestEpoch(); leaderEpoch < latest {
		return AppendInfo{}, notStaged, l.dir.reject(metadata.ErrFencedLeaderEpoch, "append in epoch %d after %d", leaderEpoch, latest)
	}
	if !cfg.OwnerExpiresProducers {
		l.producers.sweep(now, cfg.ProducerIDExpiration)
	}
	b := o.Batch
	original, err := l.producers.check(o)
	if err != nil {
		return AppendInfo{}, notStaged, l.dir.reject(err, "producer %d, epoch %d, sequence %d", b.ProducerID(), b.ProducerEpoch(), b.BaseSequence())
	}
	t := &l.logEnd
	if original != nil {
		info = AppendInfo{BaseOffset: original.baseOffset, LastOffset: original.endOffset, Timestamp: original.appendTime,
			Duplicate: true, LogStartOffset: l.view.start.Load()}
		if original.endOffset >= l.view.end.Load() {
			info.pendingWrite = t.staged.number // the original is not visible yet, so the duplicate waits too
		}
		return info, staged, nil
	}
	b.SetBaseOffset(t.staged.next)
	b.SetLeaderEpoch(leaderEpoch)
	active := t.staged.active
	follows, position := active.Follows(b), t.staged.fileEnd.Position()
	prepared := l.epochs.saved.hasBegun(leaderEpoch, b.BaseOffset()) && !l.dir.isNew() && active.Fits(b, position, 0, &cfg.limits, now)
	if !prepared || !follows && !exclusive {
		return AppendInfo{}, notStaged, nil
	}
	info = AppendInfo{BaseOffset: b.BaseOffset(), LastOffset: b.LastOffset(), Timestamp: -1,
		Records: int(b.Count()), Bytes: len(b), LogStartOffset: l.view.start.Load()}
	if cfg.LogAppendTime {
		info.Timestamp = b.MaxTimestamp()
	}
	active.Note(b, position, cfg.IndexIntervalBytes)
	position += int64(len(b))
	t.staged.number++
	t.staged.next, t.staged.fileEnd = b.NextOffset(), active.HeaderChecksumAt(position)
	info.pendingWrite = t.staged.number
	if len(b) >= minSharedBatchBytes && vfs.SharesMemory(active.File) {
		t.tail.addShared(b, t.staged, t.written)
	} else {
		t.tail.add(b, t.staged, t.written, cfg.Tails)
	}
	active.Observe(now, position)
	l.recordLocked(o, active)
	if !follows {
		return info, stagedNeedsChecksum, nil
	}
	return info, staged, nil
}

// AwaitWritten waits until the batch that Stage has staged is written. If no write is running, it
// does the write itself, together with all other staged batches. It fails with ErrStorage if the
// disk fails. The AppendInfo that it returns says whether a sync is pending (SyncOwed).
func (l *Log) AwaitWritten(a AppendInfo) (AppendInfo, error) {
	t := &l.logEnd
	t.mu.Lock()
	defer t.mu.Unlock()
	if err := l.logEnd.awaitWriteLocked(a.pendingWrite); err != nil {
		return AppendInfo{}, err
	}
	if a.pendingWrite > t.visible {
		a.pendingSync = a.pendingWrite
	}
	a.pendingWrite = 0
	return a, nil
}

// Rest releases the memory that the tail already held at the previous call. The owner calls it
// periodically, so that an idle log has no tail.
func (l *Log) Rest() {
	t := &l.logEnd
	t.mu.Lock()
	defer t.mu.Unlock()
	t.tail.dropUpTo(min(t.stagedAtLastRest, t.written.number))
	t.stagedAtLastRest = t.staged.number
}

// AwaitSynced waits until an append with a pending sync (AppendInfo.SyncOwed) is visible. The appender
// must call it; otherwise the sync may never happen. It fails with ErrStorage if the sync fails, for
// all callers that wait for that sync, or if the log is closed meanwhile. Success does not guarantee
// that the batch is still in the log, because it may be truncated as soon as it is synced.
func (l *Log) AwaitSynced(a AppendInfo) error {
	if a.pendingSync == 0 {
		return nil
	}
	return l.logEnd.awaitSynced(a.pendingSync)
}

// Unwritten reports whether something is staged that is not written yet.
func (l *Log) Unwritten() bool {
	t := &l.logEnd
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.staged.number > t.written.number && t.dir.checkWritable() == nil
}

// AwaitStaged waits until everything that is staged is written.
func (l *Log) AwaitStaged() error {
	t := &l.logEnd
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.awaitWriteLocked(t.staged.number)
}
