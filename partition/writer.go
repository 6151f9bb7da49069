package partition

import (
	"runtime"
	"sync"

	"github.com/brokersim/brokersim/internal/base/slab"
	"github.com/brokersim/brokersim/internal/sim/vfs"
)

// A writerLock is held by the goroutine that writes to the files of a log, for as long as the disk takes. Other
// goroutines can still stage batches meanwhile. An operation that changes more than the log's end holds the lock
// exclusively, which also blocks staging.
type writerLock struct {
	cond             sync.Cond // its mutex is logEnd.mu
	unlock           func()    // the method value logEnd.unlockWriter, made once
	held             bool
	exclusive        bool
	exclusiveWaiters int         // callers waiting in lockWriter; nothing is staged until they have had the lock
	lastWriteAppends uint64      // number of appends in the newest write; at least 2 if others came during it
	spans            []slab.Span // scratch space of the lock's holder
}

// lockWriter takes the writer's lock exclusively, which blocks staging until unlockWriter is called. It first
// writes the staged batches, unless the disk fails.
func (t *logEnd) lockWriter() (unlockWriter func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.writer.exclusiveWaiters++
	for t.writer.held {
		t.writer.cond.Wait()
	}
	t.writer.exclusiveWaiters--
	t.writer.held, t.writer.exclusive = true, true
	for t.written.number < t.staged.number && t.dir.checkWritable() == nil {
		t.writeStagedLocked()
		t.writer.cond.Broadcast() // wake the appenders now, so that they need not wait for the exclusive operation
	}
	return t.writer.unlock
}

func (t *logEnd) unlockWriter() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.writer.held, t.writer.exclusive = false, false
	t.writer.cond.Broadcast()
}

// awaitWriteLocked waits until everything up to the append with this number is written. If it finds
// the lock free, it does the write itself.
func (t *logEnd) awaitWriteLocked(number uint64) error {
	for number > t.written.number {
		if err := t.dir.checkWritable(); err != nil {
			return err
		}
		if t.writer.held {
			t.writer.lastWriteAppends = max(t.writer.lastWriteAppends, 2)
			t.writer.cond.Wait()
			continue
		}
		t.writer.held = true
		t.gatherLocked()
		t.writer.lastWriteAppends = t.staged.number - t.written.number
		t.writeStagedLocked()
		t.writer.held = false
		t.writer.cond.Broadcast()
	}
	return nil
}

// gatherLocked briefly delays a write so that concurrent appenders can add their batches to it, because one write of
// many batches costs little more than a write of one. It does so only if the previous write served several appenders,
// which are likely to append again. It yields the processor until no new batches arrive, efficientWriteBytes are
// staged (waiting to be written), or it has yielded maxYields times.
func (t *logEnd) gatherLocked() {
	gathered := func() bool { return t.staged.fileEnd.Position()-t.written.fileEnd.Position() >= efficientWriteBytes }
	for i, idle := 0, 0; t.writer.lastWriteAppends > 1 && i < maxYields && idle < maxIdleYields && !gathered(); i++ {
		before := t.staged.number
		t.mu.Unlock()
		runtime.Gosched()
		t.mu.Lock()
		if idle++; t.staged.number > before {
			idle = 0
		}
	}
}

const (
	maxYields     = 64 // the most times that gatherLocked yields before one write
	maxIdleYields = 2  // gatherLocked stops after this many yields in a row without a new batch

	// efficientWriteBytes is the size above which a larger write(2) is no cheaper per byte.
	efficientWriteBytes = 128 << 10
)

// writeStagedLocked writes the oldest staged batches, as many as tail.unwrittenSpans returns at once. The
// caller holds the writer's lock, and logEnd.mu, which is released during the write.
func (t *logEnd) writeStagedLocked() {
	spans, upTo := t.tail.unwrittenSpans(t.writer.spans[:0], t.written)
	at := t.written.fileEnd.Position()
	t.mu.Unlock()
	var err error
	for _, batches := range spans {
		var n int
		if n, err = vfs.WriteSpanAt(upTo.active.File, batches, at); err != nil {
			_ = t.dir.fail("append", err) // callers that wait for the write learn of it from usable
			break
		}
		at += int64(n)
	}
	clear(spans)
	t.mu.Lock()
	t.writer.spans = spans[:0]
	if err == nil {
		t.markWrittenLocked(upTo)
	}
}
