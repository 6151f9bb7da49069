package zookeeper

import (
	"context"
	"errors"
	"math/rand/v2"
	"net"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/coordinator/znode"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/clock"
	"github.com/brokersim/brokersim/zookeeper/view"
)

// A Quorum carries what a door cannot do alone to the active coordinator, whichever node that is. After an
// error, what was asked may still take effect.
type Quorum interface {
	// Commit returns when a command is in Raft's log for good.
	Commit(context.Context, znode.Command) error
	// Vouch says that a session's client lives. It fails if that comes too late.
	Vouch(context.Context, znode.Session) error
	// Administer carries out one of the requests that brokers forward.
	Administer(context.Context, kmsg.Request) (kmsg.Response, error)
	// Role says whether this node knows of an active one, and whether it is that itself.
	Role() (serves, active bool)
}

// An Ensemble is a Quorum that can do more. With any other Quorum a Door commits one write at a time, and mntr
// reports no followers.
type Ensemble interface {
	Quorum
	// CommitAll is Commit for several commands, in their order. After an error, the commands that take effect
	// are the first ones.
	CommitAll(context.Context, []znode.Command) error
	// Members returns the number of nodes. On the active node it also returns how many followers are connected,
	// and how many of those are up to date.
	Members() (nodes, followers, synced int)
}

// Config is what a Door needs from its node. All fields must be set.
type Config struct {
	Listener net.Listener
	Quorum   Quorum
	Tick     time.Duration // ZooKeeper's tickTime: no session is shorter than two
	Started  time.Time     // of the cluster
	Node     string        // in events
	Events   event.Sink
}

// A Door serves ZooKeeper's protocol on one node. It has three goroutines for each connection, and a
// fourth while writes are being committed. Serve joins them.
type Door struct {
	cfg     Config
	opened  time.Time
	traffic traffic

	mu       sync.Mutex
	zxid     int64 // of the newest entry that is applied
	tree     *znode.Tree
	kafka    *view.View
	watches  watches
	sessions map[int64]*session            // those that are attached here, by id
	waiting  map[uint64]func(znode.Result) // by token, for the commands that were sent from here; called under mu
}

// NewDoor returns a door. Reset must be called before anything else.
func NewDoor(cfg Config) *Door {
	return &Door{cfg: cfg, opened: time.Now(), watches: watches{}, sessions: map[int64]*session{}, waiting: map[uint64]func(znode.Result){}}
}

// Serve serves clients until ctx ends, and closes the listener.
func (d *Door) Serve(ctx context.Context) {
	var conns sync.WaitGroup
	defer conns.Wait()
	conns.Go(func() {
		<-ctx.Done()
		d.cfg.Listener.Close()
	})
	for {
		nc, err := d.cfg.Listener.Accept()
		switch {
		case err == nil:
			conns.Go(func() { d.serve(ctx, nc) })
		case errors.Is(err, net.ErrClosed), clock.Sleep(ctx, 10*time.Millisecond) != nil: // there may be no file left
			return
		}
	}
}

// Reset begins with a state that has not come entry by entry. Nobody can say which watches that fires, so
// all clients have to connect again, and say what they have seen.
func (d *Door) Reset(tree *znode.Tree, cluster view.Cluster) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.tree, d.kafka = tree, view.New(cluster, d.cfg.Started)
	for _, s := range d.sessions {
		d.detachLocked(s)
	}
}

// An Entry is one of Raft's log, with what it has led to.
type Entry struct {
	view.Entry
	Tree    *znode.Tree
	Command znode.Command // if it is about the tree
	Result  znode.Result
}

// Apply shows the next entry to clients. It never waits for one of them.
func (d *Door) Apply(e Entry) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.zxid, d.tree = e.Zxid, e.Tree
	if s := d.sessions[e.Command.Session.ID]; s != nil && !d.attachedLocked(s) {
		if e.Command.Kind == znode.Close { // its answer is still to come
			d.watches.drop(s)
		} else {
			d.detachLocked(s)
		}
	}
	d.watches.fire(e.Zxid, e.Result.Changes)
	d.watches.fire(e.Zxid, d.kafka.Apply(e.Entry))
	if applied := d.waiting[e.Command.Token]; applied != nil {
		applied(e.Result)
		delete(d.waiting, e.Command.Token)
	}
}

// commit has a command committed, and returns its result when this node has applied it.
func (d *Door) commit(ctx context.Context, c znode.Command) (znode.Result, error) {
	c = stamped(c)
	applied := make(chan znode.Result, 1)
	d.locked(func() { d.waiting[c.Token] = func(r znode.Result) { applied <- r } })
	defer d.locked(func() { delete(d.waiting, c.Token) })
	if err := d.cfg.Quorum.Commit(ctx, c); err != nil {
		return znode.Result{}, err
	}
	select {
	case r := <-applied:
		return r, nil
	case <-ctx.Done():
		return znode.Result{}, context.Cause(ctx)
	}
}

// stamped returns the command with the current time, and a token by which Apply recognizes it.
func stamped(c znode.Command) znode.Command {
	c.Token, c.Time = rand.Uint64()|1, time.Now().UnixMilli()
	return c
}

// commitAll has commands committed in their order. It does not wait until this node has applied them.
func (d *Door) commitAll(ctx context.Context, commands []znode.Command) error {
	if e, ok := d.cfg.Quorum.(Ensemble); ok {
		return e.CommitAll(ctx, commands)
	}
	for _, c := range commands {
		if err := d.cfg.Quorum.Commit(ctx, c); err != nil {
			return err
		}
	}
	return nil
}

func (d *Door) locked(f func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	f()
}

// attachedLocked reports whether a session lives, and has no newer connection.
func (d *Door) attachedLocked(s *session) bool {
	now, ok := d.tree.Session(s.ID)
	return ok && now.Attached == s.Attached
}

// detachLocked hangs up. The session itself goes on until it expires.
func (d *Door) detachLocked(s *session) {
	s.out.abandon()
	d.watches.drop(s)
	if d.sessions[s.ID] == s {
		delete(d.sessions, s.ID)
	}
}

// refused tells people why a client does not get what it wants. ZooKeeper's errors have no text.
func (d *Door) refused(client net.Addr, what, why string) {
	what, why = what[:min(len(what), 300)], why[:min(len(why), 1000)]
	d.cfg.Events.Emit(event.Event{
		Kind: event.ClientRefused, Node: d.cfg.Node, Part: -1, Once: event.RefusalKey("", "ZooKeeper", what+why),
		Data: map[string]any{"client": client.String() + " (ZooKeeper)", "what": what, "why": why},
	})
}
