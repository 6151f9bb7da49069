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

func (e *logEnd) init(dir *directory, view *view, cfg *atomic.Pointer[settings]) {
	e.dir, e.view, e.cfg, e.syncing = dir, view, cfg, make(chan struct{}, 1)
	e.writer.cond.L, e.writer.unlock = &e.mu, e.unlockWriter
}

// begin sets the log end to the end that recovery has published. How much of the last segment is
// durable above the recovery point is not known; the segments before it were synced when they were
// rolled.
func (e *logEnd) begin(end, recoveryPoint int64, active *segment.Segment) {
	e.written = endPosition{next: end, fileEnd: active.End(), active: active}
	e.staged = e.written
	e.durable = max(active.Base, recoveryPoint)
}

// moveTo sets where the next append goes, after a roll or a truncation. Everything that was written must
// be visible, and the caller holds the writer's lock.
func (e *logEnd) moveTo(next int64, fileEnd segment.HeaderChecksum, active *segment.Segment) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.tail.drop()
	e.written.next, e.written.fileEnd, e.written.active = next, fileEnd, active
	e.staged = e.written
	e.durable = min(e.durable, next)
}

func (e *logEnd) needsSyncLocked(flush int64) bool { return e.written.next-e.durable >= flush }

func (e *logEnd) flushedLocked(flush int64) bool {
	return e.visible == e.written.number && !e.needsSyncLocked(flush)
}

// markWrittenLocked records that everything up to w is written, and makes it visible unless a sync is pending.
// The caller holds the writer's lock.
func (e *logEnd) markWrittenLocked(w endPosition) {
	e.written = w
	if !e.needsSyncLocked(e.cfg.Load().FlushMessages) {
		e.publishLocked(e.written)
	}
}

// markSynced records that a sync has covered everything written up to w, and makes those batches visible.
func (e *logEnd) markSynced(w endPosition) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.durable = max(e.durable, w.next)
	if !e.needsSyncLocked(e.cfg.Load().FlushMessages) {
		w = e.written
	}
	e.publishLocked(w)
}

// publishLocked makes the batches written up to w visible to readers.
func (e *logEnd) publishLocked(w endPosition) {
	if w.number <= e.visible {
		return // these batches are visible already
	}
	w.active.Show(w.fileEnd)
	e.view.end.Store(w.next)
	e.visible = w.number
	if e.visibleChanged != nil {
		close(e.visibleChanged)
		e.visibleChanged = nil
	}
}

// pendingSync returns the number of the newest append if it waits for a sync, or 0 if it is visible. The
// caller holds the writer's lock.
func (e *logEnd) pendingSync() uint64 {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.written.number > e.visible {
		return e.written.number
	}
	return 0
}

// isVisible reports whether the append with this number is visible, or returns why it never will be.
// The channel more is closed when further appends become visible.
func (e *logEnd) isVisible(number uint64) (visible bool, more <-chan struct{}, err error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if number <= e.visible {
		return true, nil, nil
	}
	if err := e.dir.checkWritable(); err != nil {
		return false, nil, err
	}
	if e.visibleChanged == nil {
		e.visibleChanged = make(chan struct{})
	}
	return false, e.visibleChanged, nil
}

// syncLocked fsyncs the written batches and makes them visible to readers. The caller holds the sync lock.
func (e *logEnd) syncLocked() error {
	e.mu.Lock()
	w := e.written
	e.mu.Unlock()
	if err := w.active.Sync(); err != nil {
		return e.dir.fail("sync", err)
	}
	if err := e.dir.syncEntries(); err != nil {
		return err
	}
	if err := e.dir.syncIfNew(); err != nil {
		return err
	}
	e.markSynced(w)
	return nil
}

// writeHeaderChecksum writes the header checksums for an upcoming append whose offset or epoch does not
// continue from the previous batch. It writes one at end, where the append will end, and perhaps others
// within the append. The caller holds the writer's lock.
func (e *logEnd) writeHeaderChecksum(s *segment.Segment, end int64, gaps bool) error {
	defer e.lockSync()()
	if err := s.WriteHeaderChecksums(end, gaps); err != nil {
		return e.dir.fail("write a header checksum", err)
	}
	return e.dir.checkWritable()
}

// awaitSynced waits until the append with this number is visible. If no sync is running, it does the
// sync itself.
func (e *logEnd) awaitSynced(number uint64) error {
	for {
		visible, more, err := e.isVisible(number)
		if visible || err != nil {
			return err
		}
		select {
		case e.syncing <- struct{}{}:
			if visible, _, err = e.isVisible(number); !visible && err == nil {
				err = e.syncLocked()
			}
			<-e.syncing
			if err != nil {
				return err
			}
		case <-more:
		}
	}
}

// flush implements Log.Flush.
func (e *logEnd) flush() error {
	e.mu.Lock()
	err := e.awaitWriteLocked(e.staged.number)
	flushed := e.flushedLocked(e.cfg.Load().FlushMessages)
	e.mu.Unlock()
	if flushed || err != nil {
		return err
	}
	return e.sync()
}

// checkAndFlush prepares an operation other than an append: it checks that the log is usable, and flushes it.
// Afterwards everything written is visible, and that stays true while the writer's lock is held.
func (e *logEnd) checkAndFlush() error {
	if err := e.dir.checkWritable(); err != nil {
		return err
	}
	return e.flush()
}

// sync implements Log.Sync.
func (e *logEnd) sync() error {
	defer e.lockSync()()
	if err := e.dir.checkWritable(); err != nil {
		return err
	}
	return e.syncLocked()
}

// lockSync waits for the sync lock. The holder of the writer's lock may wait for it, never the other
// way round.
func (e *logEnd) lockSync() (unlockSync func()) {
	e.syncing <- struct{}{}
	return e.unlockSync
}

func (e *logEnd) unlockSync() { <-e.syncing }
