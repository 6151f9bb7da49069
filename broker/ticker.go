package broker

import (
	"context"
	"time"

	"github.com/brokersim/brokersim/internal/clock"
)

// sweepEvery is how often the ticker ticks every replica, queued or not, in case one was missed. It is long because
// the cost of a sweep grows with the number of replicas.
const sweepEvery = time.Minute

// A ticker periodically calls Tick on replicas. A leader then removes lagging followers from the ISR, and adds
// followers that may now join. The ticker works on the goroutine that calls run.
type ticker struct {
	cfg      Config
	replicas *replicaTable
	queue    *tickQueue
	now      chan struct{} // capacity 1; signals that all replicas should be ticked now

	rounds uint64
	before []*hostedReplica // the replicas that were queued at the last round
	swept  time.Time        // when the last sweep ran
}

func newTicker(cfg Config, replicas *replicaTable) *ticker {
	return &ticker{cfg: cfg, replicas: replicas, queue: new(tickQueue), now: make(chan struct{}, 1)}
}

// tickAll requests an immediate tick of all replicas, after a broker has registered or unregistered. It never blocks.
func (t *ticker) tickAll() { signal(t.now) }

// run ticks the queued replicas twice per replica.lag.time.max.ms, until ctx ends.
func (t *ticker) run(ctx context.Context) error {
	every := max(t.cfg.config().ReplicaLagTimeMax/2, time.Millisecond)
	timer := time.NewTimer(every)
	defer timer.Stop()
	t.swept = time.Now()
	for {
		round := t.all
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-t.now:
		case <-timer.C:
			timer.Reset(clock.InStep(every, time.Now()))
			round = t.round
		}
		if err := t.cfg.Gate.Pass(); err != nil {
			return err
		}
		round()
	}
}

// all ticks every replica. The queued ones are ticked again in the next round, which also calls Rest on their logs.
func (t *ticker) all() {
	for h := range t.replicas.each() {
		h.replica.Tick(time.Now())
	}
}

// round ticks the queued replicas. Log.Rest frees a log's in-memory tail only if nothing was appended since the
// previous call, so round calls Rest once more on the logs of the previous round.
func (t *ticker) round() {
	t.rounds++
	if now := time.Now(); now.Sub(t.swept) >= sweepEvery {
		t.swept = now
		t.sweep()
		return
	}
	now := t.queue.take()
	for _, h := range now {
		again := h.round == t.rounds
		h.round = t.rounds
		if !again && !h.dropped.Load() {
			h.replica.Tick(time.Now())
			h.log.Rest()
		}
	}
	for _, h := range t.before {
		if h.round != t.rounds && !h.dropped.Load() {
			h.log.Rest()
		}
	}
	t.before = now
}

// sweep is a round that covers every replica.
func (t *ticker) sweep() {
	t.before = t.queue.take()
	for h := range t.replicas.each() {
		h.replica.Tick(time.Now())
		h.log.Rest()
	}
}
