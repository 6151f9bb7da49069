package partition

import (
	"fmt"
	"time"

	"github.com/brokersim/brokersim/internal/vfs"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition/record"
)

// Stage does the first half of AppendAsLeader: it gives the batch its place in the log, before
// all batches that are staged later, but does not write it or show it to anybody. The caller must
// then call AwaitWritten, which does the second half: nobody else is sure to write the batch.
// Stage itself waits for the disk only where an epoch or a segment begins, or where a milestone
// has to vouch for the batch.
func (l *Log) Stage(batch []byte, leaderEpoch int32, now time.Time) (AppendInfo, error) {
	return l.StageWithTicket(batch, Ticket{}, leaderEpoch, now)
}

// StageWithTicket is Stage for a batch that may begin a transaction. If it does, and the ticket does not
// stand, the error is ErrInvalidTxnState.
func (l *Log) StageWithTicket(batch []byte, ticket Ticket, leaderEpoch int32, now time.Time) (AppendInfo, error) {
	cfg := l.cfg.Load()
	v := cfg.Commons.validator()
	defer cfg.Commons.validators.Put(v)
	b, err := v.Validate(batch, &cfg.rules, now) // before any lock: it is most of the work
	if err != nil {
		return AppendInfo{}, fmt.Errorf("%s: refuse a batch: %w", l.dir.path, err)
	}
	return l.stage(offer{Batch: b, ticket: ticket}, leaderEpoch, cfg, now)
}

// stage stages a batch that is valid.
func (l *Log) stage(b offer, leaderEpoch int32, cfg *settings, now time.Time) (AppendInfo, error) {
	t := &l.logEnd
	t.mu.Lock()
	for t.writer.closed || t.writer.wanted > 0 {
		t.writer.given.Wait()
	}
	info, how, err := l.stageLocked(b, leaderEpoch, cfg, now, false)
	t.mu.Unlock()
	if how != notStaged || err != nil {
		return info, err
	}
	return l.stageHeld(b, leaderEpoch, cfg, now)
}

// stagedHow says what became of a batch that was to be staged.
type stagedHow int

const (
	notStaged  stagedHow = iota // the writer's lock is needed for it, and perhaps room on the disk
	staged                      // it is staged, and follows from the batch before it
	stagedNews                  // it is staged, does not follow, and must be vouched for
)

// stageHeld stages a batch with the writer's lock held, after making room for it if necessary.
func (l *Log) stageHeld(b offer, leaderEpoch int32, cfg *settings, now time.Time) (AppendInfo, error) {
	defer l.logEnd.lockWriter()()
	for {
		t := &l.logEnd
		t.mu.Lock()
		info, how, err := l.stageLocked(b, leaderEpoch, cfg, now, true)
		in, end := t.staged.in, t.staged.behind.Position()
		t.mu.Unlock()
		if how == stagedNews {
			err = l.logEnd.writeMilestone(in, end, l.gaps.allowed.Load()) // before the batch is written: the lock is closed
		}
		if how != notStaged || err != nil {
			return info, err
		}
		if err := l.makeRoom(b.Batch, cfg, now); err != nil {
			return AppendInfo{}, err
		}
	}
}

// makeRoom does on the disk what must come before a batch that has its offset and epoch: it makes
// the epoch durable, as Kafka does, or begins a segment.
func (l *Log) makeRoom(b record.Batch, cfg *settings, now time.Time) error {
	if !l.epochs.saved.begun(b.LeaderEpoch(), b.BaseOffset()) {
		return l.epochs.set(l.epochs.load().assign(b.LeaderEpoch(), b.BaseOffset()))
	}
	return l.roll(b.BaseOffset())
}

// stageLocked gives the batch its place in the log, or returns where its original is. A batch
// that does not follow from the one before it is only staged if held is true, which says that the
// caller has the writer's lock closed.
func (l *Log) stageLocked(o offer, leaderEpoch int32, cfg *settings, now time.Time, held bool) (info AppendInfo, how stagedHow, err error) {
	if err := l.dir.usable(); err != nil {
		return AppendInfo{}, notStaged, err
	}
	if latest := l.LatestEpoch(); leaderEpoch < latest {
		return AppendInfo{}, notStaged, l.dir.refuse(metadata.ErrFencedLeaderEpoch, "append in epoch %d after %d", leaderEpoch, latest)
	}
	l.producers.sweep(now, cfg.ProducerIDExpiration)
	b := o.Batch
	original, err := l.producers.check(o)
	if err != nil {
		return AppendInfo{}, notStaged, l.dir.refuse(err, "producer %d, epoch %d, sequence %d", b.ProducerID(), b.ProducerEpoch(), b.BaseSequence())
	}
	t := &l.logEnd
	if original != nil {
		info = AppendInfo{BaseOffset: original.baseOffset, LastOffset: original.endOffset, Timestamp: original.stamp,
			Duplicate: true, LogStartOffset: l.view.start.Load()}
		if original.endOffset >= l.view.end.Load() {
			info.number = t.staged.number // a duplicate waits like its original
		}
		return info, staged, nil
	}
	b.SetBaseOffset(t.staged.next)
	b.SetLeaderEpoch(leaderEpoch)
	active := t.staged.in
	follows, position := active.Follows(b), t.staged.behind.Position()
	if !l.epochs.saved.begun(leaderEpoch, b.BaseOffset()) || !active.Fits(b, position, 0, &cfg.limits, now) || !follows && !held {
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
	t.staged.next, t.staged.behind = b.NextOffset(), active.MilestoneAt(position)
	info.number = t.staged.number
	if len(b) >= keptBatch && vfs.SharesMemory(active.File) {
		t.tail.keep(b, t.staged, t.newest)
	} else {
		t.tail.add(b, t.staged, t.newest, cfg.Tails)
	}
	active.Observe(now, position)
	l.recordLocked(o, active)
	if !follows {
		return info, stagedNews, nil
	}
	return info, staged, nil
}

// AwaitWritten waits until the batch that Stage has staged is written. If nobody is writing, it
// does the write itself, together with all other staged batches. It fails with ErrStorage if the
// disk fails. The AppendInfo that it returns says whether a sync is owed (SyncOwed).
func (l *Log) AwaitWritten(a AppendInfo) (AppendInfo, error) {
	t := &l.logEnd
	t.mu.Lock()
	defer t.mu.Unlock()
	if err := l.logEnd.writeLocked(a.number); err != nil {
		return AppendInfo{}, err
	}
	if a.number > t.shown {
		a.owed = a.number
	}
	a.number = 0
	return a, nil
}

// Rest gives back what the tail already held at the previous call. The owner calls it now and
// then, so that a log to which nothing is appended has no tail.
func (l *Log) Rest() {
	t := &l.logEnd
	t.mu.Lock()
	defer t.mu.Unlock()
	t.tail.dropUpTo(min(t.rested, t.newest.number))
	t.rested = t.staged.number
}

// AwaitSynced waits until an append is shown, if it owes a sync (AppendInfo.SyncOwed). Whoever
// appended must call it, since nobody else is sure to do the sync. It fails with ErrStorage if
// the sync fails, for all that wait for that sync, or if the log is closed meanwhile. Success
// does not say that the batch is still there: it may be cut off as soon as it is synced.
func (l *Log) AwaitSynced(a AppendInfo) error {
	if a.owed == 0 {
		return nil
	}
	return l.logEnd.awaitSynced(a.owed)
}

// Unwritten reports whether something is staged that is not written yet.
func (l *Log) Unwritten() bool {
	t := &l.logEnd
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.staged.number > t.newest.number && t.dir.usable() == nil
}

// AwaitStaged waits until everything that is staged is written.
func (l *Log) AwaitStaged() error {
	t := &l.logEnd
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.writeLocked(t.staged.number)
}
