package share

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/brokersim/brokersim/broker/internal/fetch"
	"github.com/brokersim/brokersim/broker/internal/hosted"
	"github.com/brokersim/brokersim/broker/internal/peers"
	"github.com/brokersim/brokersim/broker/internal/sharestate"
	"github.com/brokersim/brokersim/broker/shards"
	"github.com/brokersim/brokersim/internal/observe/observer"
	"github.com/brokersim/brokersim/metadata"
)

// Config is what a Server needs from its broker. All fields except Observer must be set.
type Config struct {
	shards.Broker
	Lookup *hosted.Lookup
	Quotas fetch.Quotas
	Dial   peers.Dialer
	// LeaseEnd returns the earliest time at which the broker can be fenced for missing its heartbeats.
	LeaseEnd func() time.Time
	// EnsureEmptyGroup creates a share group if necessary, and fails unless this broker is its group coordinator and it
	// has no members.
	EnsureEmptyGroup func(ctx context.Context, group string) error
	// CreateTopicWith creates a topic with the default settings and one config.
	CreateTopicWith func(name, config, value string) error
	Observer        observer.Hooks // for its ShareStep and Trace
}

// A Server is a broker's part in share groups. Its methods are safe for concurrent use.
type Server struct {
	// Coordinator is this broker's share coordinator.
	Coordinator *sharestate.Coordinator
	// State is its client of all share coordinators.
	State *sharestate.Client

	cfg       Config
	ctx       context.Context // ends with the broker
	peers     *peers.Pool
	beginning chan struct{} // a semaphore of size 1, so that the partitions of a new topic do not all initialize it
	buffers   sync.Pool     // of *[]byte, for the records of responses

	mu         sync.Mutex
	image      *metadata.Image // the newest that Follow was given
	sessions   map[sessionKey]*session
	partitions map[sharestate.Key]*partition
}

// New returns the Server of a broker that ends with ctx.
func New(ctx context.Context, cfg Config) *Server {
	s := &Server{
		Coordinator: sharestate.NewCoordinator(ctx, cfg.Broker), cfg: cfg, ctx: ctx, image: cfg.Image(),
		peers: peers.New(ctx, cfg.Node, cfg.Image(), cfg.Dial), beginning: make(chan struct{}, 1),
		sessions: map[sessionKey]*session{}, partitions: map[sharestate.Key]*partition{},
	}
	s.State = sharestate.NewClient(s.Coordinator, s.peers)
	return s
}

// Follow ends the share partitions of leaderships that are over, before im is published. gone says whether topics may
// have been deleted. Follow never blocks.
func (s *Server) Follow(im *metadata.Image, gone bool) {
	s.Coordinator.Follow(im, gone)
	s.peers.Follow(im)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.image = im
	for key, p := range s.partitions {
		if now, ok := im.Partition(key.TopicIDPartition); !ok || now.Leader != s.cfg.ID || now.LeaderEpoch != p.leaderEpoch {
			s.endLocked(p, p.notLeader("the leader epoch has ended"))
		}
	}
}

// watchLocked attaches a session to a share partition, which it creates if necessary.
func (s *Server) watchLocked(ses *session, tp metadata.TopicIDPartition) (*watcher, error) {
	key := sharestate.Key{Group: ses.group, TopicIDPartition: tp}
	p := s.partitions[key]
	if p == nil {
		var err error
		if p, err = s.newPartitionLocked(key); err != nil {
			return nil, err
		}
		s.partitions[key] = p
		s.cfg.Join.Go(p.run)
	}
	return p.watch(ses), nil
}

// endLocked ends a share partition. Acknowledgements that are not stored fail with err.
func (s *Server) endLocked(p *partition, err error) {
	if s.partitions[p.key] == p {
		delete(s.partitions, p.key)
		p.end(err)
	}
}

// endIfUnusedLocked ends a share partition that no session uses and that has nothing left to do.
func (s *Server) endIfUnusedLocked(p *partition) {
	if p.unused() {
		s.endLocked(p, p.notLeader("no session uses it"))
	}
}

// The levels of the feature share.version.
const (
	levelShareGroups = 1
	levelDeadLetters = 2
)

// enabled returns ErrUnsupportedVersion if share groups are turned off.
func (s *Server) enabled() error {
	if s.cfg.Image().ShareVersion() < levelShareGroups {
		return fmt.Errorf("%w: share groups are turned off; set the feature share.version to %d", metadata.ErrUnsupportedVersion, levelDeadLetters)
	}
	return nil
}

// signal sends on a channel of capacity 1, unless a signal is already waiting there.
func signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
