package consumergroup

import (
	"cmp"
	"time"

	"github.com/brokersim/brokersim/metadata"
)

// propose proposes the recorded changes. All responses of the current event wait for the proposal, because
// any of them may reflect it.
func (g *Group) propose(now time.Time) {
	g.proposed, g.batch = g.batch, nil
	g.held, g.out = g.out, nil
	g.time.stop(proposing, now)
}

// Committed reports that the proposal is committed at this metadata offset. It applies the records and
// releases the responses that waited for them. Then it processes the requests that arrived meanwhile.
func (g *Group) Committed(offset int64, now time.Time) Decision {
	if g.proposed == nil {
		return g.decide(now)
	}
	g.committed, g.offset = Replay(g.committed, g.proposed...), offset
	g.out, g.held = g.held, nil
	return g.resume(now)
}

// Failed reports that the proposal is not committed and never will be. The requests that waited for it
// fail with err, and the group continues from its committed metadata.
func (g *Group) Failed(err error, now time.Time) Decision {
	if g.proposed == nil {
		return g.decide(now)
	}
	held := g.held
	g.held = nil
	for _, a := range held {
		g.respond(a.To, err, nil)
	}
	g.current.failWaitingRequests(err)
	g.restart(now)
	return g.resume(now)
}

// resume continues after the outcome of a proposal. Responses that already exist get the current offset;
// queued requests are processed as if they arrived now.
func (g *Group) resume(now time.Time) Decision {
	g.proposed = nil
	g.time.start(proposing, now)
	g.now = g.time.toGroupTime(now)
	queue := g.queue
	g.queue = nil
	done := g.out
	g.out = nil
	for i := range done {
		done[i].Offset = g.offset
	}
	if g.moved {
		g.moved = false
		for _, r := range queue {
			g.respond(r.token(), metadata.ErrNotCoordinator, nil)
		}
		g.resetAfterMove(now)
		queue = nil
	}
	for _, r := range queue {
		g.handle(r)
	}
	d := g.decide(now)
	d.Answers = append(done, d.Answers...)
	return d
}

// Moved reports that the group has a new group coordinator. Waiting requests fail with ErrNotCoordinator,
// and every member gets a full session to find the new one.
func (g *Group) Moved(now time.Time) Decision {
	if g.proposed != nil {
		g.moved = true
		return Decision{}
	}
	g.now = g.time.toGroupTime(now)
	g.resetAfterMove(now)
	return g.decide(now)
}

func (g *Group) resetAfterMove(now time.Time) {
	g.current.failWaitingRequests(metadata.ErrNotCoordinator)
	g.time.start(brokerUnreachable, now)
	g.restart(now)
}

// Close fails all waiting requests with err. Call it when another node has become the active coordinator, or
// when the outcome of a proposal is unknown. No other method may be called after it.
func (g *Group) Close(err error) []Response {
	for _, a := range g.held {
		g.respond(a.To, err, nil)
	}
	g.current.failWaitingRequests(err)
	for _, r := range g.queue {
		g.respond(r.token(), err, nil)
	}
	answers := g.out
	g.out, g.held, g.queue = nil, nil, nil
	return answers
}

// restart discards all uncommitted state: waiting requests (which the caller has already failed),
// members that were about to join, and all timeouts. The generation continues, and every member gets
// a full session. A rebalance in progress starts again from its beginning.
func (g *Group) restart(now time.Time) {
	g.batch, g.exists = nil, g.committed != nil
	g.now, g.lastReachable = g.time.toGroupTime(now), now
	if g.committed.serverSide() {
		g.current = newServerProtocol(&g.core, g.committed)
		return
	}
	classic := newClassicGroup(&g.core, cmp.Or(g.committed, &Metadata{}))
	g.current = classic
	classic.restartRebalance()
}
