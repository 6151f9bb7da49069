package broker

import (
	"context"
	"time"

	"github.com/brokersim/brokersim/internal/clock"
)

// sweepEvery is how often the ticker looks at every replica, queued or not, in case one was
// overlooked. Ten thousand replicas take 20 ms of a core.
const sweepEvery = time.Minute

// A ticker has replicas look at the time: a leader then drops followers from the ISR that have fallen
// behind, and takes in those that may join now. It has no goroutine but the one that calls run.
type ticker struct {
	cfg      Config
	replicas *replicaTable
	queue    *tickQueue
	now      chan struct{} // one slot: all replicas should be ticked now

	rounds uint64
	before []*hostedReplica // the replicas that were queued at the last round
	swept  time.Time        // when every replica was last looked at
}

func newTicker(cfg Config, replicas *replicaTable) *ticker {
	return &ticker{cfg: cfg, replicas: replicas, queue: new(tickQueue), now: make(chan struct{}, 1)}
}

// tickAll has all replicas ticked now, since brokers have changed. It never blocks.
func (t *ticker) tickAll() { signal(t.now) }

// run ticks replicas twice in replica.lag.time.max.ms until ctx ends, but only those in which
// something has happened or is under way.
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

// all ticks every replica. Those that are queued are ticked again in the next round, which also
// lets their logs rest.
func (t *ticker) all() {
	for h := range t.replicas.each() {
		h.replica.Tick(time.Now())
	}
}

// round ticks the replicas that are queued. A log gives its tail back if nothing was appended to
// it from one round to the next, so the logs of the previous round are let rest once more.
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
