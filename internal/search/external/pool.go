package external

import (
	"context"
	"sync"
	"time"

	"github.com/brokersim/brokersim/internal/search/explore"
)

// parallelism returns how many runs fit side by side. perRun is the cost of the run without faults, which took that long.
// memory is what is available, or 0 if that is unknown.
func parallelism(perRun cost, length time.Duration, cores int, memory int64) int {
	// A run with faults takes about this much longer. It often starts the program twice, and a quarter of the CPU stays
	// free, so that the cluster's timeouts keep their meaning.
	const faultTime, starts, share, perCore = 3 * time.Second, 1.5, 0.75, 8
	n := int(share * float64(cores) * (length + faultTime).Seconds() / max(0.01, starts*perRun.cpu.Seconds()))
	if memory > 0 && perRun.memory > 0 {
		n = min(n, int(memory/2/perRun.memory))
	}
	return max(1, min(n, perCore*cores, maxParallel))
}

// A pool runs schedules side by side.
type pool struct {
	size    int
	spacing time.Duration // between two starts, so that the programs do not all start at once
	play    func(context.Context, explore.Schedule) result
}

// run plays the schedules in order, and calls done with each result, one at a time. done may return further schedules.
// When it returns stop, run interrupts the other runs, and returns all schedules that have no result.
func (p pool) run(ctx context.Context, queue []explore.Schedule, done func(result) (more []explore.Schedule, stop bool)) (rest []explore.Schedule) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var runs sync.WaitGroup
	defer runs.Wait()
	results, running := make(chan result), 0
	next := time.NewTimer(0)
	defer next.Stop()
	for running > 0 || len(queue) > 0 && ctx.Err() == nil {
		var due <-chan time.Time
		if running < p.size && len(queue) > 0 && ctx.Err() == nil {
			due = next.C
		}
		select {
		case <-due:
			schedule := queue[0]
			queue, running = queue[1:], running+1
			runs.Go(func() { results <- p.play(ctx, schedule) })
			next.Reset(p.spacing)
		case res := <-results:
			running--
			if ctx.Err() != nil {
				rest = append(rest, res.outcome.Schedule)
				continue
			}
			more, stop := done(res)
			if queue = append(queue, more...); stop {
				cancel()
			}
		}
	}
	return append(rest, queue...)
}
