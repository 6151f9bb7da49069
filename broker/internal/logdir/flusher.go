package logdir

import (
	"context"
	"fmt"
	"time"

	"github.com/brokersim/brokersim/broker/internal/hosted"
	"github.com/brokersim/brokersim/broker/internal/worker"
)

// A flusher implements flush.ms: it syncs a record at most that long after the record was written, give or take a
// quarter of the interval. Topics without flush.ms, which is the default, cause no work. The flusher works on the
// goroutine that calls run.
type flusher struct {
	passGate   func() error                   // blocks while the broker is paused
	configured *worker.Queue[*hosted.Replica] // replicas whose flush.ms may have changed

	logs map[*hosted.Replica]flushState // the replicas that have flush.ms set
}

// A flushState tracks the records of a log that the flusher has not synced yet.
type flushState struct {
	end   int64     // all records below this offset are synced
	since time.Time // when records from end on were first seen; zero if there are none
}

func newFlusher(passGate func() error) *flusher {
	return &flusher{passGate: passGate, configured: worker.NewQueue[*hosted.Replica](), logs: map[*hosted.Replica]flushState{}}
}

// run syncs logs until ctx ends or a sync fails.
func (f *flusher) run(ctx context.Context) error {
	for {
		var due <-chan time.Time
		if shortest := f.shortestInterval(); shortest < maxFlushInterval {
			due = time.After(max(shortest/4, time.Millisecond))
		}
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-f.configured.Added():
			f.updateConfigs(f.configured.All())
		case <-due:
		}
		if err := f.passGate(); err != nil {
			return err
		}
		if err := f.flush(time.Now()); err != nil {
			return err
		}
	}
}

// A flush.ms of maxFlushInterval or more means never.
const maxFlushInterval = 365 * 24 * time.Hour

// updateConfigs starts or stops tracking each replica, according to its current flush.ms.
func (f *flusher) updateConfigs(replicas []*hosted.Replica) {
	for _, h := range replicas {
		if flushInterval(h) >= maxFlushInterval {
			delete(f.logs, h)
		} else if _, known := f.logs[h]; !known {
			f.logs[h] = flushState{}
		}
	}
}

// shortestInterval returns the smallest flush.ms of any replica.
func (f *flusher) shortestInterval() time.Duration {
	shortest := maxFlushInterval
	for h := range f.logs {
		shortest = min(shortest, flushInterval(h))
	}
	return shortest
}

// flush syncs the logs that are due.
func (f *flusher) flush(now time.Time) error {
	for h, state := range f.logs {
		if h.Dropped() {
			delete(f.logs, h)
			continue
		}
		switch end := h.Log.LogEndOffset(); {
		case end == state.end:
			state.since = time.Time{}
		case state.since.IsZero():
			state.since = now
		case now.Sub(state.since) >= flushInterval(h):
			if err := h.Log.Sync(); err != nil {
				return fmt.Errorf("syncing the log %s: %w", h.Dir, err)
			}
			state = flushState{end: end}
		}
		f.logs[h] = state
	}
	return nil
}

// flushInterval returns flush.ms of the replica's topic; 0 means as soon as possible.
func flushInterval(h *hosted.Replica) time.Duration { return h.Config.Load().FlushInterval }
