package coordinator

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"strconv"
	"sync"
	"syscall"
	"time"

	"github.com/brokersim/brokersim/coordinator/state"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/clock"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// active is what only the active coordinator has, for one term: the sessions of the brokers and
// the connections that carry them. A deposed node drops it all, and the next active node begins
// again with full sessions.
//
// Its goroutines are watch, groups.run, the keeper's, one for each broker that is being dialled back or fenced,
// and one for each change of a group that is under way. stop waits for all of them.
type active struct {
	n      *Node
	term   uint64
	ctx    context.Context // ends with the term
	cancel context.CancelFunc
	groups *groups
	keeper *keeper

	creating chan struct{} // one slot, held from the check of new topic names until the topics are decided

	mu       sync.Mutex // history.mu may be taken under it
	stopped  bool
	rng      *rand.Rand // for topic ids and placement
	sessions *sessions
	conns    map[int32]*wire.Conn // the connection that carried the broker's last heartbeat
	leaving  map[int32]handover   // brokers in controlled shutdown
	progress chan struct{}        // closed when a broker has applied more; nil if nobody waits for that
	wg       sync.WaitGroup
}

// A handover says how far the metadata log had come when a broker that is shutting down no longer
// led anything. The broker may end once every active broker has come that far.
type handover struct{ epoch, offset int64 }

// newActive begins a term. Every unfenced broker gets a full session from now on.
func newActive(n *Node, turn context.Context, term uint64, now time.Time) *active {
	a := &active{
		n: n, term: term, creating: make(chan struct{}, 1),
		// A node may be active again after a restart, so the term is part of the seed.
		rng:      rand.New(rand.NewPCG(n.cfg.Seed^uint64(n.cfg.ID)<<48, term)),
		sessions: newSessions(n.cfg.Broker.SessionTimeout),
		conns:    map[int32]*wire.Conn{},
		leaving:  map[int32]handover{},
	}
	a.ctx, a.cancel = context.WithCancel(turn)
	im, _ := n.history.latest()
	a.groups, a.keeper = newGroups(a), &keeper{a: a}
	for _, b := range im.Brokers() {
		if !b.Fenced {
			a.sessions.begin(b.ID, b.Epoch, now)
		}
	}
	return a
}

// watch ends the sessions of silent brokers, until the term ends.
func (a *active) watch() {
	timer := time.NewTimer(0)
	defer timer.Stop()
	var due time.Time // when watch meant to wake up
	balance := a.newBalancer(time.Now())
	for {
		select {
		case <-timer.C:
		case <-a.ctx.Done():
			return
		}
		if a.n.cfg.Gate.Pass() != nil {
			return
		}
		now := time.Now()
		a.endSessions(now, due)
		due = balance.run(now, a.nextCheck(now))
		timer.Reset(due.Sub(now))
	}
}

// endSessions fences the brokers whose sessions are over. If this node woke up later than it meant
// to, then it was the one that did not listen: it was paused, or short of processor time. In that
// case it renews all sessions, as the next active node would. The first call does so too: brokers count
// on a full session from the last time that this node denied being active.
func (a *active) endSessions(now, due time.Time) {
	a.mu.Lock()
	if due.IsZero() || now.Sub(due) > a.sessions.timeout/20 {
		a.sessions.renew(now)
	}
	gone := a.sessions.expired(now)
	a.mu.Unlock()
	for _, e := range gone {
		if !a.unfenced(e.id, e.epoch) {
			continue
		}
		a.n.events.Emit(event.Event{
			Kind: event.SessionExpired, Node: a.n.name, Part: -1,
			Key:     event.SessionKey(e.id, e.epoch),
			Because: []event.Key{event.ProcessKey(event.BrokerNode(e.id))},
			Data:    map[string]any{"broker": e.id, "epoch": e.epoch, "silent": e.silent},
		})
		a.fence(e.id, e.epoch, fmt.Sprintf("silent for %v", e.silent.Round(time.Millisecond)))
	}
}

// nextCheck returns when to check the sessions again: when one may end, and often enough that a
// pause of this node itself is noticed.
func (a *active) nextCheck(now time.Time) time.Time {
	a.mu.Lock()
	defer a.mu.Unlock()
	next := now.Add(clock.InStep(a.sessions.timeout/5, now))
	if end := a.sessions.next(); !end.IsZero() && end.Before(next) {
		return end
	}
	return next
}

// stop ends the term and waits for its goroutines.
func (a *active) stop() {
	a.cancel()
	a.mu.Lock()
	a.stopped = true
	a.mu.Unlock()
	a.wg.Wait()
}

// spawn runs f on a goroutine that stop waits for. After stop it does nothing.
func (a *active) spawn(f func()) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if !a.stopped {
		a.wg.Go(f)
	}
}

// unfenced reports whether the broker is unfenced in the image and registered under that epoch.
func (a *active) unfenced(id int32, epoch int64) bool {
	b, ok := a.n.Image().Broker(id)
	return ok && b.Epoch == epoch && !b.Fenced
}

// fence starts fencing a broker and does not wait for the outcome. If it fails, this node is no
// longer active, and the next active node takes care of the broker.
func (a *active) fence(id int32, epoch int64, reason string) {
	a.spawn(func() {
		if _, err := a.n.propose(a.ctx, state.FenceBroker{ID: id, Epoch: epoch, Reason: reason}); err != nil {
			a.n.logger.Warn("could not fence a broker", "broker", id, "epoch", epoch, "error", err)
		}
	})
}

// connected records c as the connection that carries the broker's session.
func (a *active) connected(id int32, epoch int64, c *wire.Conn) {
	if ref := (sessionRef{id, epoch}); c.State() != ref {
		c.SetState(ref)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.conns[id] = c
}

// A sessionRef is attached to a connection and says whose heartbeats it carried.
type sessionRef struct {
	id    int32
	epoch int64
}

// disconnected finds out why the connection that carried a broker's heartbeats was closed.
// If the broker's address refuses a new connection, its process is gone, and there is no
// need to wait for its session. Kafka waits for it all the same.
func (a *active) disconnected(c *wire.Conn) {
	ref, ok := c.State().(sessionRef)
	if !ok {
		return
	}
	a.mu.Lock()
	mine := a.conns[ref.id] == c
	if mine {
		delete(a.conns, ref.id)
	}
	a.mu.Unlock()
	if mine && !a.n.cfg.Broker.OnlySilenceKills {
		a.spawn(func() { a.dialBack(ref) })
	}
}

func (a *active) dialBack(ref sessionRef) {
	b, ok := a.n.Image().Broker(ref.id)
	at, has := b.Endpoint(metadata.InternalListener)
	if !ok || !has || b.Epoch != ref.epoch {
		return
	}
	ctx, cancel := context.WithTimeout(a.ctx, a.sessions.timeout)
	defer cancel()
	conn, err := a.n.cfg.Dial(ctx, "tcp", net.JoinHostPort(at.Host, strconv.Itoa(int(at.Port))))
	if err == nil {
		conn.Close()
	}
	if !errors.Is(err, syscall.ECONNREFUSED) || a.n.cfg.Gate.Pass() != nil {
		return
	}
	a.mu.Lock()
	back := a.conns[ref.id] != nil // the broker has connected again meanwhile
	if !back {
		a.sessions.end(ref.id, ref.epoch)
	}
	a.mu.Unlock()
	if back || !a.unfenced(ref.id, ref.epoch) {
		return
	}
	a.n.events.Emit(event.Event{
		Kind: event.BrokerGone, Node: a.n.name, Part: -1,
		Key:     event.SessionKey(ref.id, ref.epoch),
		Because: []event.Key{event.ProcessKey(event.BrokerNode(ref.id))},
		Data:    map[string]any{"broker": ref.id, "epoch": ref.epoch},
	})
	a.fence(ref.id, ref.epoch, "its process is gone")
}

// draw returns new topic ids and a seed for the placement.
func (a *active) draw(topics int) (ids []metadata.UUID, seed uint64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	ids = make([]metadata.UUID, topics)
	for i := range ids {
		ids[i] = metadata.NewUUID(a.rng) // in any case, because the placement is drawn after it
		if a.n.cfg.RandomIDs {
			ids[i] = metadata.NewUUID(rand.New(rand.NewPCG(rand.Uint64(), rand.Uint64())))
		}
	}
	return ids, a.rng.Uint64()
}
