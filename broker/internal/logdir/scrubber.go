package logdir

import (
	"context"
	"time"

	"github.com/brokersim/brokersim/broker/internal/hosted"
	"github.com/brokersim/brokersim/broker/internal/worker"
	"github.com/brokersim/brokersim/internal/base/clock"
)

// A scrubber verifies, once after each start, the parts of the logs that recovery skipped because they were already
// durable. Otherwise a flipped bit there would be found only when a client reads it, perhaps when this is the last
// replica. Kafka has no equivalent. The scrubber is rate-limited, and works on the goroutine that calls run.
type scrubber struct {
	passGate func() error // blocks while the broker is paused
	queue    *worker.Queue[scrubRange]
}

// A scrubRange is the part of a log, below the offset upTo, that is to be verified.
type scrubRange struct {
	log  *hosted.Replica
	upTo int64
}

// How much is read at once, and how long the pause after it is: at most 100 MiB are read per
// second.
const (
	scrubBytes = 1 << 20
	scrubPause = 10 * time.Millisecond
)

func newScrubber(passGate func() error) *scrubber {
	return &scrubber{passGate: passGate, queue: worker.NewQueue[scrubRange]()}
}

// add schedules the replica's log to be scrubbed below upTo. It never blocks.
func (s *scrubber) add(h *hosted.Replica, upTo int64) {
	if upTo > h.Log.LogStartOffset() {
		s.queue.Add(scrubRange{h, upTo})
	}
}

// run scrubs until ctx ends.
func (s *scrubber) run(ctx context.Context) error {
	for {
		queue, err := s.queue.Take(ctx)
		if err != nil {
			return err
		}
		buf, read := make([]byte, 0, scrubBytes), 0
		for _, u := range queue {
			for from := int64(0); from < u.upTo; {
				if err := s.passGate(); err != nil {
					return err
				}
				next, n, err := u.log.Replica.Scrub(buf, from, u.upTo)
				if err != nil || next <= from {
					break // the replica has reported the error, or the log was cut off
				}
				if from, read = next, read+n; read < scrubBytes/2 {
					continue // several small logs are read before a pause
				}
				read = 0
				if err := clock.Sleep(ctx, scrubPause); err != nil {
					return err
				}
			}
		}
	}
}
