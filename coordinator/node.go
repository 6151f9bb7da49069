package coordinator

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/brokersim/brokersim/coordinator/raftnet"
	"github.com/brokersim/brokersim/coordinator/state"
	"github.com/brokersim/brokersim/coordinator/znode"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/base/gate"
	"github.com/brokersim/brokersim/internal/observe/observer"
	"github.com/brokersim/brokersim/internal/security/acl"
	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
	"github.com/brokersim/brokersim/zookeeper"
)

// A Peer is one coordinator node and the addresses of its two listeners.
type Peer struct {
	ID   int32
	Raft string // address for the other coordinator nodes
	RPC  string // address for brokers
}

// Config configures a node.
type Config struct {
	ID        int32
	ClusterID string
	Peers     []Peer // every node of the quorum, including this one; the same on all nodes
	Raft, RPC net.Listener
	Dial      func(ctx context.Context, network, addr string) (net.Conn, error)
	FS        vfs.FS
	// ZooKeeper is the listener for ZooKeeper clients, or nil. Started is the cluster's start time that is reported
	// to them.
	ZooKeeper net.Listener
	Started   time.Time
	Protocols string // the client listeners' listener.security.protocol.map, for ZooKeeper clients; "": all are PLAINTEXT
	// Database is the path of a file on the real machine, in the directory that FS uses, for Raft's
	// log, term and vote. If it is "", they are kept on FS.
	Database string
	Gate     *gate.Gate // the gate of this incarnation; nil never blocks. Close shuts it
	// Observer is told what the node does. The zero value observes nothing.
	Observer observer.Hooks
	// Events receives the events if Observer.Events is nil.
	//
	// Deprecated: set Observer.Events.
	Events event.Sink
	Broker *metadata.BrokerConfig
	// Authorizer decides the requests that brokers forward on behalf of clients. Nil allows everything.
	Authorizer *acl.Authorizer
	// Founding holds the configs with which the cluster was first started. They decide the entries of Raft's log that
	// precede the first state.RecordOptions. Nil means Broker.
	Founding *metadata.BrokerConfig
	// Brokers returns the intended number of brokers in the cluster; nil means those that have registered.
	Brokers func() int
	// RaftTimeout is Raft's heartbeat and election timeout; 0 means 500 ms.
	RaftTimeout time.Duration
	// SnapshotEvery is the number of Raft entries between two snapshots; 0 means 8192. Large entries
	// cause a snapshot sooner.
	SnapshotEvery uint64
	// Elect makes this node campaign at once, unless it hears of an active coordinator first. Set
	// it on one node when all of them are started.
	Elect  bool
	Logger *slog.Logger // nil discards
	Seed   uint64       // for topic ids and placement
	// RandomIDs makes topic ids and the first producer id independent of Seed, so that no two
	// clusters have them in common.
	RandomIDs bool
	// Recovered, if not nil, is called before the node joins the quorum, with the index of the newest entry in its
	// log. It returns true if all entries up to that index are from an earlier run of the cluster, so that no node or
	// broker process from that time is still running.
	Recovered func(index uint64) (old bool)
	// Failed is called at most once, on a goroutine of its own, after the node has crashed and
	// closed itself because its disk failed.
	Failed func(error)
}

// A Node is one running coordinator node. Besides the goroutines of Raft and of the RPC server, it has one that
// receives Raft's leadership notifications, one that runs the active coordinator while this node is active, one that
// requests snapshots, and one for each waiting request. Close waits for all of them.
type Node struct {
	cfg    Config
	name   string // the node's name in events
	logger *slog.Logger
	events event.Sink
	ctx    context.Context // ends with Close
	cancel context.CancelFunc

	store       raftStorage
	transport   *raftnet.Transport
	raft        atomic.Pointer[raft.Raft] // nil only during Start
	fsm         *fsm
	metadataLog *metadataLog
	server      *wire.Server
	active      atomic.Pointer[activeCoordinator] // nil unless this node is the active coordinator
	quorum      *quorum
	slots       chan struct{} // semaphore with one slot for each command in flight
	endedUpTo   int64         // broker processes that registered up to this metadata offset are known to have ended

	submissions   submissions
	reconfiguring sync.Mutex // held while Raft's configuration is read and written back

	closing sync.Once
	closed  chan struct{}

	mu      sync.Mutex
	started bool // Start has succeeded
	ended   bool // no new goroutine may start
	failure error
	wg      sync.WaitGroup
}

// maxCommands limits the number of commands in flight. It is less than the number of entries that Raft retains after
// a snapshot (minTrailing), so that the uncommitted entries of a former leader can be overwritten by normal
// replication.
const maxCommands = 64

// Start starts a node, which serves requests at once. From here on the node owns its
// listeners, even if Start fails.
func Start(cfg Config) (*Node, error) {
	n := newNode(cfg)
	if err := n.start(); err != nil {
		n.Close()
		return nil, fmt.Errorf("coordinator node %d: %w", cfg.ID, err)
	}
	return n, nil
}

func newNode(cfg Config) *Node {
	cfg.Observer.Events = cmp.Or(cfg.Observer.Events, cfg.Events, event.Discard)
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	if cfg.RaftTimeout == 0 {
		cfg.RaftTimeout = 500 * time.Millisecond
	}
	if cfg.SnapshotEvery == 0 {
		cfg.SnapshotEvery = defaultSnapshotEvery
	}
	n := &Node{
		cfg: cfg, name: event.CoordinatorNode(cfg.ID),
		logger: cfg.Logger.With("node", event.CoordinatorNode(cfg.ID)), events: cfg.Observer.Events,
		slots: make(chan struct{}, maxCommands), closed: make(chan struct{}),
	}
	n.ctx, n.cancel = context.WithCancel(context.Background())
	n.quorum = newQuorum(n.ctx)
	cfg.Founding = cmp.Or(cfg.Founding, cfg.Broker)
	st := state.New(cfg.ClusterID, cfg.Founding)
	n.metadataLog = newMetadataLog(st.Image())
	n.fsm = &fsm{state: st, founding: cfg.Founding, metadataLog: n.metadataLog, events: cfg.Observer.Events, trace: cfg.Observer.Trace, logger: n.logger,
		applied: func(node int32, number, term uint64, r state.Result) {
			if node == cfg.ID {
				n.submissions.deliverResult(number, term, r)
			}
		}}
	if cfg.Authorizer != nil {
		n.fsm.executions = &executions{newest: map[forwardingSlot]execution{}}
	}
	n.fsm.trimmer = newLogTrimmer(n)
	n.fsm.znodes.Store(znode.NewTree())
	n.transport = raftnet.New(raftnet.Config{Listener: cfg.Raft, Addr: n.peer(cfg.ID).Raft, Dial: cfg.Dial, Timeout: cfg.RaftTimeout, Leads: n.leads})
	maxRequest := cfg.Broker.SocketRequestMaxBytes
	if cfg.ZooKeeper != nil {
		maxRequest = max(maxRequest, zookeeper.MaxPipelineBytes)
	}
	n.server = wire.NewServer(wire.ServerConfig{
		Listener: cfg.RPC, Name: metadata.InternalListener, Handler: n, Versions: acceptedVersions, Prompt: handledInline,
		MaxRequestBytes: maxRequest + wire.MaxEnvelopeOverhead, Logger: n.logger, OnClose: n.connClosed,
	})
	return n
}

func (n *Node) start() error {
	if n.cfg.ZooKeeper != nil {
		n.startZooKeeper()
	}
	if n.peer(n.cfg.ID).Raft == "" {
		return fmt.Errorf("it is not among the peers %v", n.cfg.Peers)
	}
	var err error
	if n.store, err = n.openStore(); err != nil {
		return err
	}
	last, err := n.store.LastIndex()
	if err != nil {
		return err
	}
	if n.cfg.Recovered != nil && n.cfg.Recovered(last) {
		n.endedUpTo = int64(last)
	}
	if err := n.startRaft(); err != nil {
		return err
	}
	n.spawn(n.runWhileLeader)
	n.spawn(n.fsm.trimmer.takeSnapshots)
	n.spawn(func() {
		if err := n.server.Serve(); err != nil && n.ctx.Err() == nil {
			n.logger.Error("the RPC server ended", "error", err)
		}
	})
	if n.cfg.Elect {
		n.spawn(n.campaign)
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.started = true
	return n.failure
}

func (n *Node) openStore() (raftStorage, error) {
	if n.cfg.Database != "" {
		return openDatabase(n)
	}
	s, err := openStore(n.cfg.FS, n.fail)
	if err != nil {
		return nil, err // not s, which would make a non-nil interface of a nil *store
	}
	return s, nil
}

// isStopping reports whether the node is being killed or closed.
func (n *Node) isStopping() bool { return n.cfg.Gate.IsShut() || n.ctx.Err() != nil }

// fail crashes the node because its disk failed. Raft calls it, so it must not block.
func (n *Node) fail(err error) {
	if n.isStopping() {
		return // the node is being killed, so this is no failure of the disk
	}
	n.mu.Lock()
	again := n.failure != nil
	if !again {
		n.failure = err
	}
	started := n.started
	n.mu.Unlock()
	if again || !started {
		return // if the node has not started yet, Start returns the error
	}
	n.logger.Error("stopping the node because its disk failed", "error", err)
	go func() {
		n.Close()
		if n.cfg.Failed != nil {
			n.cfg.Failed(err)
		}
	}()
}

// Close ends the node as a crash of its process would, and waits for everything that it started. If
// the node had failed before, Close returns that error.
func (n *Node) Close() error {
	n.closing.Do(func() {
		if n.cfg.Gate != nil {
			n.cfg.Gate.Shut()
		}
		n.cancel()
		n.mu.Lock()
		n.ended = true
		n.mu.Unlock()
		n.transport.Close()
		if r := n.raft.Load(); r != nil {
			_ = r.Shutdown().Error()
		}
		n.transport.Wait()
		n.server.Close()
		n.wg.Wait()
		if n.store != nil {
			n.store.Close()
		}
		close(n.closed)
	})
	<-n.closed
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.failure
}

// spawn runs f on a goroutine that Close waits for. Once the node is ending, it does
// nothing and returns false.
func (n *Node) spawn(f func()) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.ended {
		return false
	}
	n.wg.Go(f)
	return true
}

// Active reports whether this node is the active coordinator, ready to decide, and in which term.
func (n *Node) Active() (term uint64, ok bool) {
	if a := n.active.Load(); a != nil {
		return a.term, true
	}
	return 0, false
}

// Image returns the image that this node has applied. It may be older than that of the active node.
func (n *Node) Image() *metadata.Image { im, _ := n.metadataLog.latest(); return im }

// WaitActive returns the id of the active coordinator once this node knows it; that may be this
// node itself. It returns an error if ctx or the node ends first.
func (n *Node) WaitActive(ctx context.Context) (id int32, err error) {
	for {
		id, changed := n.quorum.leader()
		if id != noNode && (id != n.cfg.ID || n.active.Load() != nil) {
			return id, nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return noNode, ctx.Err()
		case <-n.ctx.Done():
			return noNode, errNodeClosed
		}
	}
}

var errNodeClosed = errors.New("the coordinator node is closed")

func (n *Node) peer(id int32) Peer {
	for _, p := range n.cfg.Peers {
		if p.ID == id {
			return p
		}
	}
	return Peer{}
}

// connClosed is called by the RPC server for every connection that has ended.
func (n *Node) connClosed(c *wire.Conn) {
	if a := n.active.Load(); a != nil {
		a.disconnected(c)
	}
}

func serverID(id int32) raft.ServerID { return raft.ServerID(strconv.Itoa(int(id))) }

func nodeID(id raft.ServerID) int32 {
	v, err := strconv.ParseInt(string(id), 10, 32)
	if err != nil {
		return noNode
	}
	return int32(v)
}
