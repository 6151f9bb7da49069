package broker

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"

	"github.com/brokersim/brokersim/broker/groups"
	"github.com/brokersim/brokersim/broker/transactions"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/gate"
	"github.com/brokersim/brokersim/internal/vfs"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/replication"
	"github.com/brokersim/brokersim/wire"
)

// A Listener is where a broker accepts connections. Host and Port are the address that the broker
// tells others to use.
type Listener struct {
	Name string // metadata.InternalListener, metadata.ClientListener or that of a further one for clients
	net.Listener
	Host string
	Port int32
}

// Config is what a broker is started with. It holds no pointer to another node.
type Config struct {
	ID        int32
	Rack      string
	ClusterID string

	Listeners    []Listener
	Dial         func(ctx context.Context, network, addr string) (net.Conn, error)
	Coordinators []string // RPC addresses of the coordinator nodes

	FS     vfs.FS
	Gate   *gate.Gate             // this incarnation's; nil is always open
	Events event.Sink             // nil discards
	Config *metadata.BrokerConfig // what the options say
	Logger *slog.Logger           // nil discards
	Seed   uint64                 // for jitter and session ids

	// Failed is called at most once, when the broker cannot go on: its disk failed, or the cluster
	// refuses the broker or is not the one that it knows. It is called from one of the broker's
	// goroutines, so it must leave closing the broker to another one.
	Failed func(error)
	// Panicked, if it is not nil, is called for each panic that the broker recovers from in a request
	// handler. The error includes the stack.
	Panicked func(error)

	// config returns the configs that hold now, which may change at any time. newBroker sets it.
	config func() *metadata.BrokerConfig
}

// A Broker hosts replicas and serves clients and other brokers. Close, Stop and Shutdown join all
// of its goroutines:
//
//   - those of a wire.Server for each listener, which run the handlers;
//   - the session, which registers the broker and sends heartbeats, on a connection of its own;
//   - the metadata follower, which also instructs the replicas;
//   - a fetcher for each broker that leads something this broker follows;
//   - the alterer, which carries ISR changes to the coordinator;
//   - the one that begins new roles, the ticker, the flusher, the checkpointer, the expirer of
//     producers, the remover of old segments, the remover of dropped logs, the scrubber, and the
//     cleaner;
//   - for groups, one for each partition of __consumer_offsets that is being loaded, one for each
//     request that is being relayed, the expirer of offsets, and the one that keeps members alive;
//   - those of transactions.Transactions;
//   - those of a wire.Client for each connection to another node.
type Broker struct {
	cfg  Config
	node string // its name in events

	ctx    context.Context // ends with the broker
	cancel context.CancelFunc
	wg     sync.WaitGroup
	ended  sync.Once // run by whichever of Stop and Close comes first
	broken atomic.Bool

	epoch       atomic.Int64 // broker epoch; -1 before the first registration
	images      *images
	configs     atomic.Pointer[metadata.BrokerConfig] // as they hold in images.learned
	replicas    *replicaTable
	lookup      *lookup
	checkpoints *checkpoints
	logs        *logManager
	disk        *brokerDisk
	ticker      *ticker
	session     *session
	requests    *coordinatorChannel // for clients' requests that need the coordinator
	channels    []*coordinatorChannel
	servers     []*wire.Server
	loops       []loop

	// What handlers need.
	apis         apis // what the listeners serve
	fetches      *fetchServer
	quotas       *clientQuotas
	groups       *groups.Groups
	transactions *transactions.Transactions
	creation     autoCreation
	ready        atomic.Bool  // requests no longer wait for the broker's start; see awaitReady
	panics       atomic.Int64 // handlers that panicked; see Panics
}

// A loop runs in a goroutine of its own until its context ends. If it fails before that, the broker
// goes down.
type loop struct {
	what string
	run  func(context.Context) error
}

// Start recovers the logs on the disk, begins to serve, and registers the broker in the background.
// It fails if the disk fails or belongs to another broker. The broker owns the listeners from here
// on, and closes them if Start fails.
func Start(cfg Config) (*Broker, error) {
	b := newBroker(cfg)
	identity, v, err := b.disk.open()
	if err != nil {
		b.cancel()
		b.logs.close()
		for _, l := range b.cfg.Listeners {
			l.Close()
		}
		return nil, fmt.Errorf("starting %s: %w", b.node, err)
	}
	b.cfg.Logger.Info("starting", "clean", v.clean, "why", v.why, "last-epoch", v.epoch)
	b.session.directory, b.session.previous, b.session.before = identity.directory, v.previousEpoch(), v.epoch
	b.serve()
	for _, l := range b.loops {
		b.wg.Go(func() {
			if err := l.run(b.ctx); err != nil {
				b.fail(fmt.Errorf("%s: %w", l.what, err))
			}
		})
	}
	return b, nil
}

// newBroker puts the parts of a broker together. Nothing runs yet.
func newBroker(cfg Config) *Broker {
	if cfg.Events == nil {
		cfg.Events = event.Discard
	}
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	cfg.Logger = cfg.Logger.With("node", event.BrokerNode(cfg.ID))
	b := &Broker{node: event.BrokerNode(cfg.ID)}
	b.configs.Store(cfg.Config)
	cfg.config = b.configs.Load
	b.cfg = cfg
	b.ctx, b.cancel = context.WithCancel(context.Background())
	b.epoch.Store(-1)
	b.images = newImages(metadata.NewImage(cfg.ClusterID))
	b.connectParts()
	return b
}

// serve begins to accept connections on every listener.
func (b *Broker) serve() {
	for _, l := range b.cfg.Listeners {
		served := b.apis.on(l.Name)
		server := wire.NewServer(wire.ServerConfig{
			Listener: l.Listener, Name: l.Name, Handler: b, Versions: served.versions, Prompt: served.prompt,
			MaxRequestBytes: b.cfg.config().SocketRequestMaxBytes,
			Logger:          b.cfg.Logger, OnFull: b.clientsWait, TurnAway: b.quotas.turnAway,
		})
		b.servers = append(b.servers, server)
		b.wg.Go(func() {
			if err := server.Serve(); err != nil && b.ctx.Err() == nil {
				b.cfg.Logger.Warn("listener ended", "listener", l.Name, "error", err)
			}
		})
	}
}

// Shutdown has the broker's leaderships moved to others and then stops it. If ctx ends first, the
// broker stops all the same, cleanly, and the error says so.
func (b *Broker) Shutdown(ctx context.Context) error {
	b.session.wantShutdown.Store(true)
	b.session.soon()
	var handover error
	select {
	case <-b.session.mayStop:
	case <-b.ctx.Done():
	case <-ctx.Done():
		handover = fmt.Errorf("stopping %s before its leaderships were handed over: %w", b.node, context.Cause(ctx))
	}
	return errors.Join(handover, b.Stop())
}

// Stop ends the broker at once but cleanly: it syncs every log and records on the disk that it did.
// It is for closing a whole cluster; ISRs stay as they are.
func (b *Broker) Stop() (err error) {
	b.ended.Do(func() {
		b.end()
		if !b.broken.Load() {
			err = b.disk.leave(b.session.unbroken())
		}
		b.logs.close()
	})
	return err
}

// Close ends the broker as a crash of its process would: nothing is written. It returns when every
// goroutine has ended.
func (b *Broker) Close() error {
	b.ended.Do(func() {
		b.end()
		b.logs.close()
	})
	return nil
}

// end ends every goroutine and joins it. The files stay open.
func (b *Broker) end() {
	b.cancel()
	b.replicas.close()
	for _, s := range b.servers {
		s.Close()
	}
	for _, c := range b.channels {
		c.Close()
	}
	b.wg.Wait()
	b.replicas.close() // those that were made meanwhile
}

// fail tells the broker's owner, once, that the broker cannot go on.
func (b *Broker) fail(err error) {
	if b.ctx.Err() != nil || errors.Is(err, gate.ErrShut) {
		return // the broker is being closed, which ends its loops with an error
	}
	if b.broken.Swap(true) {
		return // do not wait for the first caller, which writes to the disk
	}
	b.cfg.Logger.Error("the broker cannot go on", "error", err)
	b.disk.distrust(err, max(b.epoch.Load(), b.session.before))
	if b.cfg.Failed != nil {
		b.cfg.Failed(fmt.Errorf("%s: %w", b.node, err))
	}
}

// ID returns the broker's id.
func (b *Broker) ID() int32 { return b.cfg.ID }

// Epoch returns the broker epoch of the newest registration, -1 before the first.
func (b *Broker) Epoch() int64 { return b.epoch.Load() }

// Image returns the newest state of the cluster that this broker has applied.
func (b *Broker) Image() *metadata.Image { return b.images.published.Load() }

// Replicas returns the status of every replica that this broker hosts.
func (b *Broker) Replicas() []replication.Status { return b.replicas.status() }

// Replica returns the status of one replica, and whether this broker hosts it.
func (b *Broker) Replica(tp metadata.TopicIDPartition) (replication.Status, bool) {
	r := b.replicas.replica(tp)
	if r == nil {
		return replication.Status{}, false
	}
	return r.Status(), true
}

// CommittedOffsets returns what groups have committed, for each partition of __consumer_offsets
// whose groups this broker serves now. It is for those who look at a broker from outside its
// protocol, and does not wait, even if the broker is paused.
func (b *Broker) CommittedOffsets() []groups.OffsetsStatus { return b.groups.Committed() }

// Transactions returns what is committed about the transactional ids that this broker serves. Like
// CommittedOffsets it does not wait.
func (b *Broker) Transactions() []transactions.Status { return b.transactions.Committed() }

// until waits until the image that this broker has applied satisfies cond. It fails if ctx or the
// broker ends first.
func (b *Broker) until(ctx context.Context, cond func(*metadata.Image) bool) error {
	return b.images.until(ctx, b.ctx.Done(), cond)
}

var _ wire.Handler = (*Broker)(nil)
