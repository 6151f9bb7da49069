package shards

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/base/gate"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/replication"
)

// A Broker is what shards need from their broker. All fields must be set.
type Broker struct {
	ID      int32
	Node    string                        // the broker's name in events
	Config  func() *metadata.BrokerConfig // returns the current config
	Gate    *gate.Gate
	Events  event.Sink
	Logger  *slog.Logger
	Join    *sync.WaitGroup // joins the goroutines that load shards
	Replica func(metadata.TopicIDPartition) *replication.Replica

	// Image returns what the broker has replayed of the metadata log. Until waits until the image
	// satisfies a condition, and fails if ctx or the broker ends first.
	Image func() *metadata.Image
	Until func(ctx context.Context, cond func(*metadata.Image) bool) error
	// CreateTopic asks the active coordinator (Kafka's controller) to create a topic with the default settings.
	CreateTopic func(name string) error
}

// Config is what the shards of one topic need. All fields must be set.
type Config struct {
	Broker
	Topic          string
	Waits          event.Kind // the kind of the event that reports that clients wait for a shard's replicas
	ReplicasConfig string     // the name of the config that says how many replicas the topic gets
}

// A Role is the state that a group or transaction coordinator keeps for a partition that it leads: a *Shard,
// or a type that embeds one.
type Role interface {
	// OnLoad is called once the shard has loaded all committed records. It may block.
	OnLoad()

	leadership() *Leadership
	load() (loaded bool)
}

// Shards are the shards of those partitions of a topic that this broker leads. Their goroutines are
// one for each shard that is being loaded.
type Shards[S Role] struct {
	cfg      Config
	ctx      context.Context // ends with the broker
	begin    func(*Leadership) S
	creating chan struct{} // a semaphore of size 1, held by the request that creates the topic

	mu     sync.Mutex // a leaf lock; guards shards, and changes of topic
	topic  atomic.Pointer[metadata.Topic]
	shards map[int32]S
}

// New returns the shards of a broker that ends with ctx. begin makes the shard for a leadership; it
// must not wait.
func New[S Role](ctx context.Context, cfg Config, begin func(*Leadership) S) *Shards[S] {
	return &Shards[S]{cfg: cfg, ctx: ctx, begin: begin, creating: make(chan struct{}, 1), shards: map[int32]S{}}
}

// Follow ends the shards of leaderships that are over and begins those of new ones. topic is the
// newest state of the topic, nil if there is none. Follow never waits.
func (ss *Shards[S]) Follow(topic *metadata.Topic) {
	ss.mu.Lock()
	defer ss.mu.Unlock()
	if ss.topic.Swap(topic) == topic {
		return
	}
	for i, s := range ss.shards {
		if !s.leadership().follow(topic) {
			delete(ss.shards, i)
		}
	}
	if topic == nil {
		return
	}
	for i, p := range topic.Partitions {
		if _, ok := ss.shards[int32(i)]; ok || p.Leader != ss.cfg.ID {
			continue
		}
		r := ss.cfg.Replica(metadata.TopicIDPartition{Topic: topic.ID, Partition: int32(i)})
		if r == nil {
			continue
		}
		l := &Leadership{Partition: int32(i), Epoch: p.LeaderEpoch, Replica: r, cfg: &ss.cfg, topic: &ss.topic, begun: time.Now(), loaded: make(chan struct{})}
		l.Context, l.end = context.WithCancel(ss.ctx)
		s := ss.begin(l)
		ss.shards[l.Partition] = s
		ss.cfg.Join.Go(func() {
			if s.load() {
				s.OnLoad()
			}
		})
	}
}

// loadTimeout is how long a request waits for a shard that is loading. Waiting helps because loading is
// quick if the replicas are available, and not every client retries by itself. Kafka does not wait, and
// neither does this broker with BrokerConfig.Strict.
const loadTimeout = 250 * time.Millisecond

// Loaded returns the shard of a key once the shard is loaded. It returns the errors of Of,
// and ErrCoordinatorLoadInProgress if loading takes too long.
func (ss *Shards[S]) Loaded(ctx context.Context, key string) (s S, err error) {
	s, err = ss.Of(key)
	if err != nil {
		return s, err
	}
	l := s.leadership()
	l.outage.asked.Store(true)
	if l.ready() {
		return s, nil
	}
	if !ss.cfg.Config().Strict {
		ctx, cancel := context.WithTimeout(ctx, loadTimeout)
		defer cancel()
		select {
		case <-l.loaded:
			return s, nil
		case <-l.Context.Done():
			return *new(S), l.Err()
		case <-ctx.Done():
		}
	}
	l.reportOutage()
	return *new(S), fmt.Errorf("%q: %w", key, metadata.ErrCoordinatorLoadInProgress)
}

// Of returns the shard of a key. The shard may still be loading; until it has loaded, its table is
// empty and nothing can be written. The error is ErrNotCoordinator if this broker does not lead the
// key's partition.
func (ss *Shards[S]) Of(key string) (s S, err error) {
	ss.mu.Lock()
	defer ss.mu.Unlock()
	topic := ss.topic.Load()
	if topic == nil {
		return s, fmt.Errorf("%q: %w: %s is not made yet", key, metadata.ErrNotCoordinator, ss.cfg.Topic)
	}
	partition := metadata.GroupPartition(key, len(topic.Partitions))
	s, ok := ss.shards[partition]
	if !ok {
		return s, fmt.Errorf("%q: %w: broker %d does not lead %s-%d", key, metadata.ErrNotCoordinator, ss.cfg.ID, ss.cfg.Topic, partition)
	}
	return s, nil
}

// At returns the shard of a partition, which may still be loading, if this broker leads it.
func (ss *Shards[S]) At(partition int32) (s S, ok bool) {
	ss.mu.Lock()
	defer ss.mu.Unlock()
	s, ok = ss.shards[partition]
	return s, ok
}

// Ready returns the shards that are loaded, by partition. all is false if others are still being
// loaded.
func (ss *Shards[S]) Ready() (shards []S, all bool) {
	ss.mu.Lock()
	defer ss.mu.Unlock()
	all = true
	for _, s := range ss.shards {
		if s.leadership().ready() {
			shards = append(shards, s)
		} else {
			all = false
		}
	}
	slices.SortFunc(shards, func(a, b S) int { return cmp.Compare(a.leadership().Partition, b.leadership().Partition) })
	return shards, all
}
