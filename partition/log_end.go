package partition

import (
	"sync"
	"sync/atomic"

	"github.com/brokersim/brokersim/partition/segment"
)

// A logEnd says how far the end of a log has come: staged, written, synced, shown.
//
// A batch is staged when it has its offset and lies in the tail. Whoever staged it waits in
// AwaitWritten. The first to find the writer's lock free writes everything that is staged by
// then, with one write; what is staged meanwhile is left to the next write.
//
// A sync is owed while flush.messages or more offsets are written but not synced. As long as none
// is owed, what is written is shown at once. While one is owed, nothing more is shown until a
// sync returns, and then what that sync covered. Whoever appended waits for it in AwaitSynced.
// The first to find the sync lock free syncs for all whose batches are written by then; what is
// written meanwhile is left to the next sync.
//
// Appends are counted, and waited for by their number, since an offset may be cut off and given
// out again.
type logEnd struct {
	dir     *directory
	view    *view
	cfg     *atomic.Pointer[settings]
	mu      sync.Mutex // only tail.mu may be locked under it, and nothing is waited for
	writer  writerLock
	syncing chan struct{} // the sync lock: see lockSync
	staged  written       // the end of what is staged, where the next batch goes
	newest  written       // the end of what is written; only changed with the writer's lock held
	durable int64         // everything below this offset is synced
	shown   uint64        // number of the newest append that readers see
	waited  chan struct{} // closed when more is shown; nil while nobody waits
	tail    tail
	rested  uint64 // number of the newest append at the last call of Rest
}

// written describes the end of a log at one moment.
type written struct {
	number uint64 // of the last append, counted since Open
	next   int64  // the log end offset
	behind segment.Milestone
	in     *segment.Segment
}

func (t *logEnd) init(dir *directory, view *view, cfg *atomic.Pointer[settings]) {
	t.dir, t.view, t.cfg, t.syncing = dir, view, cfg, make(chan struct{}, 1)
	t.writer.given.L, t.writer.unlock = &t.mu, t.unlockWriter
}

// begin sets the log end to the end that recovery has published. How much of the last segment is
// durable above the recovery point is not known; the segments before it were synced when they were
// rolled.
func (t *logEnd) begin(end, recoveryPoint int64, active *segment.Segment) {
	t.newest = written{next: end, behind: active.End(), in: active}
	t.staged = t.newest
	t.durable = max(active.Base, recoveryPoint)
}

// move sets where the next append goes, after a roll or a cut. Everything that was written is
// shown, and the caller holds the writer's lock.
func (t *logEnd) move(next int64, behind segment.Milestone, in *segment.Segment) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.tail.drop()
	t.newest.next, t.newest.behind, t.newest.in = next, behind, in
	t.staged = t.newest
	t.durable = min(t.durable, next)
}

func (t *logEnd) owesLocked(flush int64) bool { return t.newest.next-t.durable >= flush }

func (t *logEnd) flushedLocked(flush int64) bool {
	return t.shown == t.newest.number && !t.owesLocked(flush)
}

// wroteLocked records that everything up to w is written, and shows it unless a sync is owed. The
// caller holds the writer's lock.
func (t *logEnd) wroteLocked(w written) {
	t.newest = w
	if !t.owesLocked(t.cfg.Load().FlushMessages) {
		t.showLocked(t.newest)
	}
}

// synced records that a sync has covered everything written up to w, and shows that.
func (t *logEnd) synced(w written) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.durable = max(t.durable, w.next)
	if !t.owesLocked(t.cfg.Load().FlushMessages) {
		w = t.newest
	}
	t.showLocked(w)
}

// showLocked lets readers see what is written up to w.
func (t *logEnd) showLocked(w written) {
	if w.number <= t.shown {
		return // more than the sync covered is shown already
	}
	w.in.Show(w.behind)
	t.view.end.Store(w.next)
	t.shown = w.number
	if t.waited != nil {
		close(t.waited)
		t.waited = nil
	}
}

// owed returns the number of the newest append if it waits for a sync, or 0 if it is shown. The
// caller holds the writer's lock.
func (t *logEnd) owed() uint64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.newest.number > t.shown {
		return t.newest.number
	}
	return 0
}

// isShown reports whether the append with this number is shown, or returns why it never will be.
// more is closed when more is shown.
func (t *logEnd) isShown(number uint64) (shown bool, more <-chan struct{}, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if number <= t.shown {
		return true, nil, nil
	}
	if err := t.dir.usable(); err != nil {
		return false, nil, err
	}
	if t.waited == nil {
		t.waited = make(chan struct{})
	}
	return false, t.waited, nil
}

// syncLocked makes what is written durable, and shows it. The caller holds the sync lock.
func (t *logEnd) syncLocked() error {
	t.mu.Lock()
	w := t.newest
	t.mu.Unlock()
	if err := w.in.Sync(); err != nil {
		return t.dir.fail("sync", err)
	}
	if err := t.dir.syncNames(); err != nil {
		return err
	}
	t.synced(w)
	return nil
}

// writeMilestone writes the milestones for an append that is about to be written and does not
// follow from the batch before it: one at end, where the append will end, and perhaps others within
// it. The caller holds the writer's lock.
func (t *logEnd) writeMilestone(s *segment.Segment, end int64, gaps bool) error {
	defer t.lockSync()()
	if err := s.WriteMilestone(end, gaps); err != nil {
		return t.dir.fail("write a milestone", err)
	}
	return t.dir.usable()
}

// awaitSynced waits until the append with this number is shown. It does the sync itself if it finds
// that none is under way.
func (t *logEnd) awaitSynced(number uint64) error {
	for {
		shown, more, err := t.isShown(number)
		if shown || err != nil {
			return err
		}
		select {
		case t.syncing <- struct{}{}:
			if shown, _, err = t.isShown(number); !shown && err == nil {
				err = t.syncLocked()
			}
			<-t.syncing
			if err != nil {
				return err
			}
		case <-more:
		}
	}
}

// flush is Log.Flush.
func (t *logEnd) flush() error {
	t.mu.Lock()
	err := t.writeLocked(t.staged.number)
	flushed := t.flushedLocked(t.cfg.Load().FlushMessages)
	t.mu.Unlock()
	if flushed || err != nil {
		return err
	}
	return t.sync()
}

// ready is usable for operations other than appends: everything written is shown when it returns,
// and that stays so while the writer's lock is held.
func (t *logEnd) ready() error {
	if err := t.dir.usable(); err != nil {
		return err
	}
	return t.flush()
}

// sync is Log.Sync.
func (t *logEnd) sync() error {
	defer t.lockSync()()
	if err := t.dir.usable(); err != nil {
		return err
	}
	return t.syncLocked()
}

// lockSync waits for the sync lock. The holder of the writer's lock may wait for it, never the other
// way round.
func (t *logEnd) lockSync() (unlockSync func()) {
	t.syncing <- struct{}{}
	return t.unlockSync
}

func (t *logEnd) unlockSync() { <-t.syncing }
