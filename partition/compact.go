package partition

import (
	"errors"
	"fmt"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/brokersim/brokersim/internal/errno"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition/compaction"
	"github.com/brokersim/brokersim/partition/record"
	"github.com/brokersim/brokersim/partition/segment"
)

// ErrGivenUp is the error of a compaction during which the log was cut, reset or closed, or lost
// old segments. What was not swapped in yet is dropped. Nothing is wrong, and the compaction may
// be tried again.
var ErrGivenUp = errors.New("the log has changed during its compaction")

// Compacted says what a compaction has done.
type Compacted = compaction.Result

// A Cleaner compacts logs. It holds the memory that this takes, which is reused from log to log.
// It starts no goroutine, and may be used by one goroutine at a time.
type Cleaner struct{ cleaner *compaction.Cleaner }

// NewCleaner returns a Cleaner that remembers keys in at most mapBytes bytes: 24 for each key,
// and a quarter of the bytes stays unused. They are allocated when they are needed.
func NewCleaner(mapBytes int64) *Cleaner { return &Cleaner{compaction.New(mapBytes)} }

// cleaning lets one compaction of a log run at a time.
type cleaning struct {
	slot    chan struct{}
	closing atomic.Bool
}

// end keeps new compactions away for good, and waits until the one under way has given up.
func (c *cleaning) end() {
	c.closing.Store(true)
	c.slot <- struct{}{}
	<-c.slot
}

// Compact rewrites the segments below the last stable offset, except the active one, without the
// records that a later one with the same key makes obsolete. It reads the keys from FirstDirty
// on, as many as the Cleaner can remember, and drops what they make obsolete in the whole log.
// Offsets stay as they are. The log may be used by others meanwhile.
//
// If there is an error, Compacted.To stays at FirstDirty, though some segments may be new. The
// errors are ErrGivenUp, which wraps the one of Check; a CorruptError if a segment is damaged;
// and ErrStorage. If the disk was full (syscall.ENOSPC), the log goes on as it is; after any
// other failure of the disk it takes no more appends.
func (c *Cleaner) Compact(l *Log, now time.Time, how Compaction) (Compacted, error) {
	l.cleaning.slot <- struct{}{}
	defer func() { <-l.cleaning.slot }()
	w := &compacting{log: l, check: how.Check}
	job, err := w.begin(now, how)
	done := Compacted{From: job.Dirty, To: job.Dirty}
	if err != nil || job.Dirty == job.End {
		return done, err
	}
	if l.transactional.Load() {
		// A marker in the active segment decides what is dropped, so no power loss may take it back.
		if err := l.Sync(); err != nil {
			return done, err
		}
	}
	done, err = c.cleaner.Run(&job)
	if err := errors.Join(err, w.renewSnapshot()); err != nil {
		done.To = done.From
		return done, w.explain(err)
	}
	return done, nil
}

// compacting is the log's side of a compaction: what the Cleaner may do to the log, and when.
type compacting struct {
	log      *Log
	check    func() error
	cuts     uint64   // what view.cuts is unless somebody else changes the log
	end      int64    // of what is compacted
	snapshot snapshot // the newest before the first segment was replaced
	at       int64    // the offset of that snapshot; 0: there was none, or it is still there
}

func (c *compacting) begin(now time.Time, how Compaction) (job compaction.Job, err error) {
	l := c.log
	defer l.logEnd.lockWriter()()
	if l.cleaning.closing.Load() {
		return job, fmt.Errorf("%s: compact: %w", l.dir.path, ErrGivenUp)
	}
	if err := l.dir.usable(); err != nil {
		return job, err
	}
	d, segments := l.dirtiness(now, how)
	cfg := l.cfg.Load()
	c.cuts, c.end = l.view.cuts.Load(), d.End
	stay, unsettled := l.producers.lastBatches(how.Committed)
	return compaction.Job{
		Segments: segments, Dirty: d.FirstDirty, End: max(d.FirstDirty, d.End),
		Now: now, DeleteRetention: how.DeleteRetention, Stay: stay, Unsettled: unsettled,
		Aborted: segment.AbortedWithin(l.view.list(), 0, d.End), KeepMarkers: how.KeepMarkers,
		Limits: &cfg.limits, IndexInterval: cfg.IndexIntervalBytes,
		Replace: c.replace, Check: c.goOn,
		Contradict: func(b record.Batch) string { return l.epochs.load().contradict(b) },
	}, nil
}

// goOn returns why the compaction must end, or nil if it may go on.
func (c *compacting) goOn() error {
	if c.changed() {
		return ErrGivenUp
	}
	if c.check != nil {
		if err := c.check(); err != nil {
			return fmt.Errorf("%w: %w", ErrGivenUp, err)
		}
	}
	return nil
}

// changed reports whether somebody else has cut or closed the log.
func (c *compacting) changed() bool {
	return c.log.cleaning.closing.Load() || c.log.view.cuts.Load() != c.cuts
}

// explain turns an error into what Compact returns. If the log was cut or closed meanwhile, that
// is ErrGivenUp, whatever the error: what is read from a log that is being cut may look like
// anything.
func (c *compacting) explain(err error) error {
	l := c.log
	if c.changed() {
		err = ErrGivenUp
	}
	corrupt, damaged := errors.AsType[*segment.CorruptError](err)
	switch {
	case damaged:
		return corrupt
	case errors.Is(err, ErrGivenUp), errors.Is(err, metadata.ErrStorage):
		return fmt.Errorf("%s: compact: %w", l.dir.path, err)
	case errno.Is(err, syscall.ENOSPC):
		return l.dir.storage("compact", err)
	}
	defer l.logEnd.lockWriter()()
	return l.dir.fail("compact", err)
}
