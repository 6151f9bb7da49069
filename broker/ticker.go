package broker

import (
	"context"
	"sync"
	"time"

	"github.com/brokersim/brokersim/broker/internal/hosted"
	"github.com/brokersim/brokersim/broker/internal/worker"
	"github.com/brokersim/brokersim/internal/base/clock"
)

// sweepEvery is how often the ticker ticks every replica, queued or not, in case one was missed. It is long because
// the cost of a sweep grows with the number of replicas.
const sweepEvery = time.Minute

// A ticker periodically calls Tick on replicas. A leader then removes lagging followers from the ISR, and adds
// followers that may now join. The ticker works on the goroutine that calls run.
type ticker struct {
	cfg      Config
	replicas *hosted.Table
	queue    *tickQueue
	now      chan struct{} // capacity 1; signals that all replicas should be ticked now

	rounds uint64
	before []*hosted.Replica // the replicas that were queued at the last round
	swept  time.Time         // when the last sweep ran
}

func newTicker(cfg Config, replicas *hosted.Table) *ticker {
	return &ticker{cfg: cfg, replicas: replicas, queue: new(tickQueue), now: make(chan struct{}, 1)}
}

// tickAll requests an immediate tick of all replicas, after a broker has registered or unregistered. It never blocks.
func (t *ticker) tickAll() { worker.Signal(t.now) }

// run ticks the queued replicas twice per replica.lag.time.max.ms, until ctx ends.
func (t *ticker) run(ctx context.Context) error {
	every := max(t.cfg.config().ReplicaLagTimeMax/2, time.Millisecond)
	timer := time.NewTimer(every)
	defer timer.Stop()
	t.swept = time.Now()
	for {
		round := t.tickEveryReplica
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-t.now:
		case <-timer.C:
			timer.Reset(clock.UntilNextTick(every, time.Now()))
			round = t.tickQueued
		}
		if err := t.cfg.Gate.Pass(); err != nil {
			return err
		}
		round()
	}
}

// tickEveryReplica ticks every replica. The queued ones are ticked again in the next round, which also calls Rest on
// their logs.
func (t *ticker) tickEveryReplica() {
	for h := range t.replicas.All() {
		h.Replica.Tick(time.Now())
	}
}

// tickQueued ticks the queued replicas. Log.Rest frees a log's in-memory tail only if nothing was appended since the
// previous call, so tickQueued calls Rest once more on the logs of the previous round.
func (t *ticker) tickQueued() {
	t.rounds++
	if now := time.Now(); now.Sub(t.swept) >= sweepEvery {
		t.swept = now
		t.sweep()
		return
	}
	now := t.queue.take()
	for _, h := range now {
		again := h.Round == t.rounds
		h.Round = t.rounds
		if !again && !h.Dropped() {
			h.Replica.Tick(time.Now())
			h.Log.Rest()
		}
	}
	for _, h := range t.before {
		if h.Round != t.rounds && !h.Dropped() {
			h.Log.Rest()
		}
	}
	t.before = now
}

// sweep is a round that covers every replica.
func (t *ticker) sweep() {
	t.before = t.queue.take()
	for h := range t.replicas.All() {
		h.Replica.Tick(time.Now())
		h.Log.Rest()
	}
}

// A tickQueue holds the replicas that have changed since they were last ticked. The ticker's regular rounds visit
// only these, and the high watermark and log start checkpoints are not written while there are none. So the cost of
// an idle broker does not depend on how many logs it has.
type tickQueue struct {
	mu      sync.Mutex
	list    []*hosted.Replica
	version uint64 // incremented by each add, and by each take that returns replicas
}

// add adds a replica. A replica calls it once, and not again until it is ticked. add never blocks.
func (q *tickQueue) add(h *hosted.Replica) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.list = append(q.list, h)
	q.version++
}

// take returns the replicas that were added since the last call.
func (q *tickQueue) take() []*hosted.Replica {
	q.mu.Lock()
	defer q.mu.Unlock()
	list := q.list
	if len(list) > 0 {
		q.list, q.version = nil, q.version+1
	}
	return list
}

// changedSince reports whether any replica may have changed since the call that returned version, and returns the version to
// pass next time. Call it before reading the replicas' state, so that no change is missed.
func (q *tickQueue) changedSince(version uint64) (now uint64, changed bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.version, q.version != version || len(q.list) > 0
}
