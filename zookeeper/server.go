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
	"github.com/brokersim/brokersim/internal/base/clock"
	"github.com/brokersim/brokersim/zookeeper/view"
)

// A Quorum forwards operations from a node's ZooKeeper server to the active coordinator, whichever node that is.
// After an error, the operation may still take effect.
type Quorum interface {
	// Commit returns when a command is committed to Raft's log.
	Commit(context.Context, znode.Command) error
	// Vouch touches a session: it reports that the client is alive. It fails if the session has already expired.
	Vouch(context.Context, znode.Session) error
	// Administer executes one of the admin requests that brokers forward.
	Administer(context.Context, kmsg.Request) (kmsg.Response, error)
	// Role reports whether this node knows an active node, and whether it is the active node itself.
	Role() (serves, active bool)
}

// An Ensemble is a Quorum that also commits batches and reports its members. With any other Quorum, a Server commits
// one write at a time, and mntr reports no followers.
type Ensemble interface {
	Quorum
	// CommitAll commits several commands in order. After an error, only a prefix of them takes effect.
	CommitAll(context.Context, []znode.Command) error
	// Members returns the number of nodes. On the active node it also returns how many followers are connected,
	// and how many of those are up to date.
	Members() (nodes, followers, synced int)
}

// Config is what a Server needs from its node. All fields must be set.
type Config struct {
	Listener  net.Listener
	Quorum    Quorum
	Tick      time.Duration // ZooKeeper's tickTime; the minimum session timeout is two ticks
	Started   time.Time     // when the cluster was started
	Protocols string        // see view.View.SetProtocols
	Node      string        // the node's name in events
	Events    event.Sink
}

// A Server is the ZooKeeper server of one node. It has three goroutines for each connection, and a fourth while writes
// are being committed. Serve waits for them.
type Server struct {
	cfg     Config
	opened  time.Time
	traffic traffic

	mu       sync.Mutex
	zxid     int64 // the zxid of the newest applied entry
	tree     *znode.Tree
	kafka    *view.View
	watches  watches
	sessions map[int64]*session            // the sessions that are attached to this server, by id
	waiting  map[uint64]func(znode.Result) // callbacks for the commands sent from this server, by token; called under mu
}

// NewServer returns a ZooKeeper server. Reset must be called before any other method.
func NewServer(cfg Config) *Server {
	return &Server{cfg: cfg, opened: time.Now(), watches: watches{}, sessions: map[int64]*session{}, waiting: map[uint64]func(znode.Result){}}
}

// Serve serves clients until ctx ends, and closes the listener.
func (srv *Server) Serve(ctx context.Context) {
	var conns sync.WaitGroup
	defer conns.Wait()
	conns.Go(func() {
		<-ctx.Done()
		srv.cfg.Listener.Close()
	})
	for {
		nc, err := srv.cfg.Listener.Accept()
		switch {
		case err == nil:
			conns.Go(func() { srv.serve(ctx, nc) })
		case errors.Is(err, net.ErrClosed), clock.Sleep(ctx, 10*time.Millisecond) != nil: // retry, since the process may be out of file descriptors
			return
		}
	}
}

// Reset replaces the whole state, at the start or after a snapshot is restored. The server cannot tell which watches
// that should fire, so it disconnects all clients. They reconnect and report the last zxid that they saw.
func (srv *Server) Reset(tree *znode.Tree, cluster view.Cluster) {
	srv.mu.Lock()
	defer srv.mu.Unlock()
	srv.tree, srv.kafka = tree, view.New(cluster, srv.cfg.Started)
	srv.kafka.SetProtocols(srv.cfg.Protocols)
	for _, s := range srv.sessions {
		srv.detachLocked(s)
	}
}

// An Entry is an applied entry of Raft's log, together with the resulting state.
type Entry struct {
	view.Entry
	Tree    *znode.Tree
	Command znode.Command // set if the entry is a znode command
	Result  znode.Result
}

// Apply makes the next entry visible to clients and fires their watches. It never waits for a client.
func (srv *Server) Apply(e Entry) {
	srv.mu.Lock()
	defer srv.mu.Unlock()
	srv.zxid, srv.tree = e.Zxid, e.Tree
	if s := srv.sessions[e.Command.Session.ID]; s != nil && !srv.attachedLocked(s) {
		if e.Command.Kind == znode.Close { // keep the connection open for the response to the close request
			srv.watches.drop(s)
		} else {
			srv.detachLocked(s)
		}
	}
	srv.watches.fire(e.Zxid, e.Result.Changes)
	srv.watches.fire(e.Zxid, srv.kafka.Apply(e.Entry))
	if applied := srv.waiting[e.Command.Token]; applied != nil {
		applied(e.Result)
		delete(srv.waiting, e.Command.Token)
	}
}

// commit commits a command, and returns its result when this node has applied it.
func (srv *Server) commit(ctx context.Context, c znode.Command) (znode.Result, error) {
	c = withTimeAndToken(c)
	applied := make(chan znode.Result, 1)
	srv.withLock(func() { srv.waiting[c.Token] = func(r znode.Result) { applied <- r } })
	defer srv.withLock(func() { delete(srv.waiting, c.Token) })
	if err := srv.cfg.Quorum.Commit(ctx, c); err != nil {
		return znode.Result{}, err
	}
	select {
	case r := <-applied:
		return r, nil
	case <-ctx.Done():
		return znode.Result{}, context.Cause(ctx)
	}
}

// withTimeAndToken returns the command with the current time, and a token by which Apply recognizes it.
func withTimeAndToken(c znode.Command) znode.Command {
	c.Token, c.Time = rand.Uint64()|1, time.Now().UnixMilli()
	return c
}

// commitAll commits commands in order. It does not wait until this node has applied them.
func (srv *Server) commitAll(ctx context.Context, commands []znode.Command) error {
	if e, ok := srv.cfg.Quorum.(Ensemble); ok {
		return e.CommitAll(ctx, commands)
	}
	for _, c := range commands {
		if err := srv.cfg.Quorum.Commit(ctx, c); err != nil {
			return err
		}
	}
	return nil
}

func (srv *Server) withLock(f func()) {
	srv.mu.Lock()
	defer srv.mu.Unlock()
	f()
}

// attachedLocked reports whether a session still exists and has not moved to a newer connection.
func (srv *Server) attachedLocked(s *session) bool {
	now, ok := srv.tree.Session(s.ID)
	return ok && now.Attached == s.Attached
}

// detachLocked closes a session's connection and drops its watches. The session itself continues until it expires.
func (srv *Server) detachLocked(s *session) {
	s.out.abandon()
	srv.watches.drop(s)
	if srv.sessions[s.ID] == s {
		delete(srv.sessions, s.ID)
	}
}

// reportRejection emits an event that explains why a client was rejected, because ZooKeeper's errors carry no
// message.
func (srv *Server) reportRejection(client net.Addr, what, why string) {
	what, why = what[:min(len(what), 300)], why[:min(len(why), 1000)]
	srv.cfg.Events.Emit(event.Event{
		Kind: event.ClientRefused, Node: srv.cfg.Node, Part: -1, Once: event.RefusalKey("", "ZooKeeper", what+why),
		Data: map[string]any{"client": client.String() + " (ZooKeeper)", "what": what, "why": why},
	})
}
