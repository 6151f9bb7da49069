package logdir

import (
	"context"
	"errors"
	"syscall"
	"time"

	"github.com/brokersim/brokersim/broker/internal/hosted"
	"github.com/brokersim/brokersim/internal/base/errno"
	"github.com/brokersim/brokersim/partition"
)

// A cleaner compacts the logs of compacted topics, one at a time and the dirtiest first. It works on the goroutine
// that calls run.
type cleaner struct {
	cfg      Config
	replicas *hosted.Table
	offsets  *cleanerOffsets
	memory   *partition.Cleaner
	size     int64                    // the maximum size of memory, in bytes
	damaged  map[*hosted.Replica]bool // damaged logs, which are not compacted again until a restart
	tried    map[*hosted.Replica]bool // logs whose compaction failed since the last backoff
	wake     chan struct{}            // capacity 1; signals that configs changed
}

func newCleaner(cfg Config, replicas *hosted.Table, offsets *cleanerOffsets) *cleaner {
	return &cleaner{
		cfg: cfg, replicas: replicas, offsets: offsets,
		damaged: map[*hosted.Replica]bool{}, tried: map[*hosted.Replica]bool{}, wake: make(chan struct{}, 1),
	}
}

// run compacts logs until ctx ends. When there is none to compact it waits for
// log.cleaner.backoff.ms.
func (c *cleaner) run(ctx context.Context) error {
	passGate := func() error {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		return c.cfg.Gate.Pass()
	}
	for {
		if err := c.wait(ctx); err != nil {
			return err
		}
		if size := c.cfg.Configs().CleanerDedupeBuffer; size != c.size {
			c.memory, c.size = partition.NewCleaner(size), size
		}
		clear(c.tried)
		for more := c.cfg.Configs().Cleaner; more; {
			if err := passGate(); err != nil {
				return err
			}
			var err error
			if more, err = c.cleanDirtiest(time.Now(), passGate); err != nil {
				return err
			}
		}
	}
}

// wait sleeps for log.cleaner.backoff.ms. If that config changes during the sleep, the new value applies from the
// start of the sleep.
func (c *cleaner) wait(ctx context.Context) error {
	for began := time.Now(); ; {
		left := c.cfg.Configs().CleanerBackoff - time.Since(began)
		if left <= 0 {
			return nil
		}
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-c.wake:
		case <-time.After(left):
		}
	}
}

// cleanDirtiest compacts the log that needs it most, if there is one. more reports whether there
// may be another.
func (c *cleaner) cleanDirtiest(now time.Time, passGate func() error) (more bool, err error) {
	h := c.dirtiestLog(now)
	if h == nil {
		return false, nil
	}
	from := c.offsets.begin(h.Name())
	done, err := h.Replica.Compact(c.memory, now, from, passGate)
	switch damage, damaged := errors.AsType[*partition.CorruptError](err); {
	case err == nil:
		return true, c.offsets.advance(done.To)
	case damaged:
		c.damaged[h] = true // the readable part is still served, and reads of the damaged part fail
		c.cfg.Logger.Warn("a damaged log is not compacted any more", "log", h.Dir, "error", damage)
	case errno.Is(err, syscall.ENOSPC):
		c.cfg.Logger.Warn("no room to compact a log", "log", h.Dir, "error", err)
	}
	c.tried[h] = true // no need to report a disk failure here; the replica has done that
	return true, nil
}

// dirtiestLog returns the log with the largest dirty share among those that are due, nil if there are
// none.
func (c *cleaner) dirtiestLog(now time.Time) (dirtiest *hosted.Replica) {
	most := -1.0
	for h := range c.replicas.All() {
		config := h.Config.Load()
		if !config.CleanupPolicy.Compact() || c.damaged[h] || c.tried[h] {
			continue
		}
		from := c.offsets.of(h.Name())
		d := h.Replica.Dirtiness(now, from)
		if d.Due(config.MinCleanableDirtyRatio) && (d.Ratio() > most || d.Ratio() == most && h.Dir < dirtiest.Dir) {
			dirtiest, most = h, d.Ratio()
		}
	}
	return dirtiest
}
