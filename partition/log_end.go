package partition

import (
	"sync"
	"sync/atomic"

	"github.com/brokersim/brokersim/partition/segment"
)

// A logEnd tracks appended batches through four stages: staged, written, synced and visible to readers.
//
// A batch is staged when it has its offset and is in the tail. The goroutine that staged it waits in
// AwaitWritten. The first goroutine to find the writer's lock free writes everything that is staged by
// then, with one write; what is staged meanwhile is left to the next write.
//
// A sync is pending while flush.messages or more offsets are written but not synced. As long as none
// is pending, written batches become visible at once. While one is pending, nothing more becomes visible
// until a sync returns, and then only what that sync covered. Appenders wait for it in AwaitSynced.
// The first to find the sync lock free syncs all batches that are written by then; what is
// written meanwhile is left to the next sync.
//
// Appends are numbered, and callers wait for a number instead of an offset, because an offset can be
// assigned again after a truncation.
type logEnd struct {
	dir              *directory
	view             *view
	cfg              *atomic.Pointer[settings]
	mu               sync.Mutex // only tail.mu may be locked under it, and its holder never blocks
	writer           writerLock
	syncing          chan struct{} // the sync lock: see lockSync
	staged           endPosition   // the end of what is staged, where the next batch goes
	written          endPosition   // the end of what is written; only changed with the writer's lock held
	durable          int64         // everything below this offset is synced
	visible          uint64        // number of the newest append that readers see
	visibleChanged   chan struct{} // closed when more appends become visible; nil if there are no waiters
	tail             tail
	stagedAtLastRest uint64 // number of the newest append at the last call of Rest
}

// endPosition describes the end of a log at one moment.
type endPosition struct {
	number  uint64 // number of the last append, counted since Open
	next    int64  // the log end offset
	fileEnd segment.HeaderChecksum
	active  *segment.Segment
}

func (t *logEnd) init(dir *directory, view *view, cfg *atomic.Pointer[settings]) {
	t.dir, t.view, t.cfg, t.syncing = dir, view, cfg, make(chan struct{}, 1)
	t.writer.cond.L, t.writer.unlock = &t.mu, t.unlockWriter
}

// begin sets the log end to the end that recovery has published. How much of the last segment is
// durable above the recovery point is not known; the segments before it were synced when they were
// rolled.
func (t *logEnd) begin(end, recoveryPoint int64, active *segment.Segment) {
	t.written = endPosition{next: end, fileEnd: active.End(), active: active}
	t.staged = t.written
	t.durable = max(active.Base, recoveryPoint)
}

// moveTo sets where the next append goes, after a roll or a truncation. Everything that was written must
// be visible, and the caller holds the writer's lock.
func (t *logEnd) moveTo(next int64, fileEnd segment.HeaderChecksum, active *segment.Segment) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.tail.drop()
	t.written.next, t.written.fileEnd, t.written.active = next, fileEnd, active
	t.staged = t.written
	t.durable = min(t.durable, next)
}

func (t *logEnd) needsSyncLocked(flush int64) bool { return t.written.next-t.durable >= flush }

func (t *logEnd) flushedLocked(flush int64) bool {
	return t.visible == t.written.number && !t.needsSyncLocked(flush)
}

// markWrittenLocked records that everything up to w is written, and makes it visible unless a sync is pending.
// The caller holds the writer's lock.
func (t *logEnd) markWrittenLocked(w endPosition) {
	t.written = w
	if !t.needsSyncLocked(t.cfg.Load().FlushMessages) {
		t.publishLocked(t.written)
	}
}

// markSynced records that a sync has covered everything written up to w, and makes those batches visible.
func (t *logEnd) markSynced(w endPosition) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.durable = max(t.durable, w.next)
	if !t.needsSyncLocked(t.cfg.Load().FlushMessages) {
		w = t.written
	}
	t.publishLocked(w)
}

// publishLocked makes the batches written up to w visible to readers.
func (t *logEnd) publishLocked(w endPosition) {
	if w.number <= t.visible {
		return // these batches are visible already
	}
	w.active.Show(w.fileEnd)
	t.view.end.Store(w.next)
	t.visible = w.number
	if t.visibleChanged != nil {
		close(t.visibleChanged)
		t.visibleChanged = nil
	}
}

// pendingSync returns the number of the newest append if it waits for a sync, or 0 if it is visible. The
// caller holds the writer's lock.
func (t *logEnd) pendingSync() uint64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.written.number > t.visible {
		return t.written.number
	}
	return 0
}

// isVisible reports whether the append with this number is visible, or returns why it never will be.
// The channel more is closed when further appends become visible.
func (t *logEnd) isVisible(number uint64) (visible bool, more <-chan struct{}, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if number <= t.visible {
		return true, nil, nil
	}
	if err := t.dir.checkWritable(); err != nil {
		return false, nil, err
	}
	if t.visibleChanged == nil {
		t.visibleChanged = make(chan struct{})
	}
	return false, t.visibleChanged, nil
}

// syncLocked fsyncs the written batches and makes them visible to readers. The caller holds the sync lock.
func (t *logEnd) syncLocked() error {
	t.mu.Lock()
	w := t.written
	t.mu.Unlock()
	if err := w.active.Sync(); err != nil {
		return t.dir.fail("sync", err)
	}
	if err := t.dir.syncEntries(); err != nil {
		return err
	}
	if err := t.dir.syncIfNew(); err != nil {
		return err
	}
	t.markSynced(w)
	return nil
}

// writeHeaderChecksum writes the header checksums for an upcoming append whose offset or epoch does not
// continue from the previous batch. It writes one at end, where the append will end, and perhaps others
// within the append. The caller holds the writer's lock.
func (t *logEnd) writeHeaderChecksum(s *segment.Segment, end int64, gaps bool) error {
	defer t.lockSync()()
	if err := s.WriteMilestone(end, gaps); err != nil {
		return t.dir.fail("write a header checksum", err)
	}
	return t.dir.checkWritable()
}

// awaitSynced waits until the append with this number is visible. If no sync is running, it does the
// sync itself.
func (t *logEnd) awaitSynced(number uint64) error {
	for {
		visible, more, err := t.isVisible(number)
		if visible || err != nil {
			return err
		}
		select {
		case t.syncing <- struct{}{}:
			if visible, _, err = t.isVisible(number); !visible && err == nil {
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

// flush implements Log.Flush.
func (t *logEnd) flush() error {
	t.mu.Lock()
	err := t.awaitWriteLocked(t.staged.number)
	flushed := t.flushedLocked(t.cfg.Load().FlushMessages)
	t.mu.Unlock()
	if flushed || err != nil {
		return err
	}
	return t.sync()
}

// checkAndFlush prepares an operation other than an append: it checks that the log is usable, and flushes it.
// Afterwards everything written is visible, and that stays true while the writer's lock is held.
func (t *logEnd) checkAndFlush() error {
	if err := t.dir.checkWritable(); err != nil {
		return err
	}
	return t.flush()
}

// sync implements Log.Sync.
func (t *logEnd) sync() error {
	defer t.lockSync()()
	if err := t.dir.checkWritable(); err != nil {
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
