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
	"github.com/brokersim/brokersim/internal/base/clock"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// activeCoordinator holds the state that exists only on the active node, for one Raft term: the broker sessions and
// the connections that carry their heartbeats. A node that loses leadership discards this state, and the next active
// node gives every unfenced broker a full session timeout.
//
// Its goroutines are watchSessions, groupManager.run, those of the zkSessionTracker, one for each broker that is
// being probed or fenced, and one for each group change that is being committed. stop waits for all of them.
type activeCoordinator struct {
	n          *Node
	term       uint64
	ctx        context.Context // cancelled when the term ends
	cancel     context.CancelFunc
	groups     *groupManager
	zkSessions *zkSessionTracker

	creating chan struct{} // one-slot semaphore, held from the check of new topic names until their creation is committed

	mu       sync.Mutex // metadataLog.mu may be locked while this is held
	stopped  bool
	rng      *rand.Rand // for topic ids and placement
	sessions *sessions
	conns    map[int32]*wire.Conn // the connection that carried the broker's last heartbeat
	leaving  map[int32]handover   // brokers in controlled shutdown
	progress chan struct{}        // closed when a broker has applied more of the metadata log; nil if there is no waiter
	wg       sync.WaitGroup
}

// A handover records the metadata offset at which a broker in controlled shutdown no longer led any partition. The
// broker may exit once every active broker has applied that offset.
type handover struct{ epoch, offset int64 }

// newActiveCoordinator creates the state for a new term. Every unfenced broker gets a full session timeout, counted
// from now.
func newActiveCoordinator(n *Node, roleCtx context.Context, term uint64, now time.Time) *activeCoordinator {
	a := &activeCoordinator{
		n: n, term: term, creating: make(chan struct{}, 1),
		// A node may be active again after a restart, so the term is part of the seed.
		rng:      rand.New(rand.NewPCG(n.cfg.Seed^uint64(n.cfg.ID)<<48, term)),
		sessions: newSessions(n.cfg.Broker.SessionTimeout),
		conns:    map[int32]*wire.Conn{},
		leaving:  map[int32]handover{},
	}
	a.ctx, a.cancel = context.WithCancel(roleCtx)
	im, _ := n.metadataLog.latest()
	a.groups, a.zkSessions = newGroupManager(a), &zkSessionTracker{a: a}
	for _, b := range im.Brokers() {
		if !b.Fenced {
			a.sessions.begin(b.ID, b.Epoch, now)
		}
	}
	return a
}

// watchSessions expires the sessions of brokers that have stopped sending heartbeats, until the term ends.
func (a *activeCoordinator) watchSessions() {
	timer := time.NewTimer(0)
	defer timer.Stop()
	var due time.Time // when the timer was scheduled to fire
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
		a.expireSessions(now, due)
		due = balance.run(now, a.nextCheck(now))
		timer.Reset(due.Sub(now))
	}
}

// expireSessions fences the brokers whose sessions have timed out. If this node woke up later than scheduled, it was
// paused or short of CPU time and may have missed heartbeats. In that case it renews all sessions, as a newly active
// node would. The first call also renews them, because brokers rely on a full session timeout from the last time that
// this node responded that it was not active.
func (a *activeCoordinator) expireSessions(now, due time.Time) {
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

// nextCheck returns the time of the next session check: when the next session may expire, but soon enough for this
// node to notice that it was paused itself.
func (a *activeCoordinator) nextCheck(now time.Time) time.Time {
	a.mu.Lock()
	defer a.mu.Unlock()
	next := now.Add(clock.UntilNextTick(a.sessions.timeout/5, now))
	if end := a.sessions.next(); !end.IsZero() && end.Before(next) {
		return end
	}
	return next
}

// stop ends the term and waits for its goroutines.
func (a *activeCoordinator) stop() {
	a.cancel()
	a.mu.Lock()
	a.stopped = true
	a.mu.Unlock()
	a.wg.Wait()
}

// spawn runs f on a goroutine that stop waits for. After stop it does nothing.
func (a *activeCoordinator) spawn(f func()) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if !a.stopped {
		a.wg.Go(f)
	}
}

// unfenced reports whether the broker is unfenced in the image and registered under that epoch.
func (a *activeCoordinator) unfenced(id int32, epoch int64) bool {
	b, ok := a.n.Image().Broker(id)
	return ok && b.Epoch == epoch && !b.Fenced
}

// fence starts fencing a broker and does not wait for the result. If the command fails, this node is no longer
// active, and the next active node fences the broker.
func (a *activeCoordinator) fence(id int32, epoch int64, reason string) {
	a.spawn(func() {
		if _, err := a.n.propose(a.ctx, state.FenceBroker{ID: id, Epoch: epoch, Reason: reason}); err != nil {
			a.n.logger.Warn("could not fence a broker", "broker", id, "epoch", epoch, "error", err)
		}
	})
}

// connected records c as the connection that carries the broker's session.
func (a *activeCoordinator) connected(id int32, epoch int64, c *wire.Conn) {
	if ref := (sessionRef{id, epoch}); c.State() != ref {
		c.SetState(ref)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.conns[id] = c
}

// A sessionRef is attached to a connection and identifies the broker whose heartbeats the connection carried.
type sessionRef struct {
	id    int32
	epoch int64
}

// disconnected handles the close of a connection. If it carried a broker's heartbeats, the node dials the broker's
// listener. A refused connection means that the broker's process is gone, so the broker is fenced without waiting for
// its session timeout. Kafka always waits for the timeout.
func (a *activeCoordinator) disconnected(c *wire.Conn) {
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
		a.spawn(func() { a.probeListener(ref) })
	}
}

func (a *activeCoordinator) probeListener(ref sessionRef) {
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

// randomIDsAndSeed returns random ids for new topics and a seed for replica placement.
func (a *activeCoordinator) randomIDsAndSeed(topics int) (ids []metadata.UUID, seed uint64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	ids = make([]metadata.UUID, topics)
	for i := range ids {
		ids[i] = metadata.NewUUID(a.rng) // always generated, so that RandomIDs does not change the placement seed
		if a.n.cfg.RandomIDs {
			ids[i] = metadata.NewUUID(rand.New(rand.NewPCG(rand.Uint64(), rand.Uint64())))
		}
	}
	return ids, a.rng.Uint64()
}
