package partition

import (
	"errors"
	"fmt"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/brokersim/brokersim/internal/base/errno"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition/compaction"
	"github.com/brokersim/brokersim/partition/record"
	"github.com/brokersim/brokersim/partition/segment"
)

// ErrCompactionAborted reports that a compaction was aborted because the log was truncated, reset or closed, or lost
// old segments. Segments that were not swapped in yet are dropped. The log is intact, and the compaction may
// be tried again.
var ErrCompactionAborted = errors.New("the log has changed during its compaction")

// CompactionResult is the result of a compaction.
type CompactionResult = compaction.Result

// A Cleaner compacts logs. It holds the memory that this takes, which is reused from log to log.
// It starts no goroutine, and may be used by one goroutine at a time.
type Cleaner struct{ cleaner *compaction.Cleaner }

// NewCleaner returns a Cleaner whose key map takes at most mapBytes bytes. Each key takes 24 bytes,
// and a quarter of the map stays unused. The memory is allocated on demand.
func NewCleaner(mapBytes int64) *Cleaner { return &Cleaner{compaction.New(mapBytes)} }

// compactionLock allows one compaction of a log at a time.
type compactionLock struct {
	semaphore chan struct{}
	closing   atomic.Bool
}

// end permanently blocks new compactions, and waits until the running one has aborted.
func (c *compactionLock) end() {
	c.closing.Store(true)
	c.semaphore <- struct{}{}
	<-c.semaphore
}

// Compact rewrites the segments below the last stable offset, except the active one, without the
// records that a later one with the same key makes obsolete. It reads the keys from FirstDirty
// on, as many as fit into the key map, and drops what they make obsolete in the whole log.
// Offsets stay as they are. Other goroutines may use the log meanwhile.
//
// If there is an error, CompactionResult.To stays at FirstDirty, though some segments may be new. The
// errors are ErrCompactionAborted, which wraps any error from Check; a CorruptError if a segment is damaged;
// and ErrStorage. If the disk was full (syscall.ENOSPC), the log remains usable; after any
// other failure of the disk it accepts no more appends.
func (c *Cleaner) Compact(l *Log, now time.Time, how Compaction) (CompactionResult, error) {
	l.compactionLock.semaphore <- struct{}{}
	defer func() { <-l.compactionLock.semaphore }()
	w := &compactionRun{log: l, check: how.Check}
	job, err := w.begin(now, how)
	done := CompactionResult{From: job.Dirty, To: job.Dirty}
	if err != nil || job.Dirty == job.End {
		return done, err
	}
	if l.transactional.Load() {
		// A marker in the active segment can decide what is dropped, so it must survive a power loss.
		if err := l.Sync(); err != nil {
			return done, err
		}
	}
	done, err = c.cleaner.Run(&job)
	if err := errors.Join(err, w.renewSnapshot()); err != nil {
		done.To = done.From
		return done, w.classifyError(err)
	}
	return done, nil
}

// compactionRun is the log's side of one compaction. It provides the callbacks with which the Cleaner changes the log.
type compactionRun struct {
	log        *Log
	check      func() error
	generation uint64   // the expected view.generation; it differs if another operation has changed the log
	end        int64    // end offset of the range to compact
	snapshot   snapshot // the newest snapshot, read before the first segment was replaced
	at         int64    // the offset of that snapshot; 0 if there was none, or it has not been removed
}

func (c *compactionRun) begin(now time.Time, how Compaction) (job compaction.Job, err error) {
	l := c.log
	defer l.logEnd.lockWriter()()
	if l.compactionLock.closing.Load() {
		return job, fmt.Errorf("%s: compact: %w", l.dir.path, ErrCompactionAborted)
	}
	if err := l.dir.checkWritable(); err != nil {
		return job, err
	}
	d, segments := l.dirtiness(now, how)
	cfg := l.cfg.Load()
	c.generation, c.end = l.view.generation.Load(), d.End
	keep, unsettled := l.producers.batchesToKeep(how.Committed)
	return compaction.Job{
		Segments: segments, Dirty: d.FirstDirty, End: max(d.FirstDirty, d.End),
		Now: now, DeleteRetention: how.DeleteRetention, Stay: keep, Unsettled: unsettled,
		Aborted: segment.AbortedWithin(l.view.list(), 0, d.End), KeepMarkers: how.KeepMarkers,
		Limits: &cfg.limits, IndexInterval: cfg.IndexIntervalBytes,
		Replace: c.replace, Check: c.checkAborted,
		Contradict: func(b record.Batch) string { return l.epochs.load().checkEpoch(b) },
	}, nil
}

// checkAborted returns why the compaction must stop, or nil if it may continue.
func (c *compactionRun) checkAborted() error {
	if c.changed() {
		return ErrCompactionAborted
	}
	if c.check != nil {
		if err := c.check(); err != nil {
			return fmt.Errorf("%w: %w", ErrCompactionAborted, err)
		}
	}
	return nil
}

// changed reports whether another operation has removed data from the log or closed it.
func (c *compactionRun) changed() bool {
	return c.log.compactionLock.closing.Load() || c.log.view.generation.Load() != c.generation
}

// classifyError converts an error into the one that Compact returns. If the log was truncated or closed
// meanwhile, the result is always ErrCompactionAborted, because a read that overlaps with a truncation can fail in
// any way.
func (c *compactionRun) classifyError(err error) error {
	l := c.log
	if c.changed() {
		err = ErrCompactionAborted
	}
	corrupt, damaged := errors.AsType[*segment.CorruptError](err)
	switch {
	case damaged:
		return corrupt
	case errors.Is(err, ErrCompactionAborted), errors.Is(err, metadata.ErrStorage):
		return fmt.Errorf("%s: compact: %w", l.dir.path, err)
	case errno.Is(err, syscall.ENOSPC):
		return l.dir.storageError("compact", err)
	}
	defer l.logEnd.lockWriter()()
	return l.dir.fail("compact", err)
}
