package groups

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/broker/shards"
	"github.com/brokersim/brokersim/consumergroup"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/replication"
	"github.com/brokersim/brokersim/wire"
)

// Config is what a Groups needs from its broker. All fields must be set.
type Config struct {
	shards.Broker

	// Relays carries requests to the active coordinator that may take minutes. Beats is a separate channel
	// for heartbeats, so that they never wait for such a request.
	Relays, Beats Channel
	// LeaseEnd returns the earliest time at which the broker can be fenced for missing its own heartbeats.
	LeaseEnd func() time.Time
	// Forward sends a request to the active coordinator, which executes it only once even if it is resent.
	Forward func(ctx context.Context, req kmsg.Request) (kmsg.Response, error)
	// Admit checks with the transaction coordinator that r's partition belongs to the open transaction of producer p,
	// whose transactional id is id. It returns the verification guard (KIP-890) that the append to r must present.
	Admit func(id string, p metadata.Producer, v metadata.TransactionVersion, r *replication.Replica) (replication.VerificationGuard, error)
	// Guarded calls the function later and returns its response. If that function panics, Guarded returns an error
	// response to r.
	Guarded func(r *wire.Request, later func() kmsg.Response) kmsg.Response
	// DeleteShareState deletes what the share coordinators store of a share group. It may be nil.
	DeleteShareState func(ctx context.Context, group string) error
	// CreateShareState gives a share group state in the partitions of topics that have none. CountShareState returns, by
	// topic, how many of the first partitions are known to have state. Both may be nil.
	CreateShareState func(ctx context.Context, group string, topics []*metadata.Topic) error
	CountShareState  func(ctx context.Context, group string, topics []*metadata.Topic) map[metadata.UUID]int32
}

// A Channel carries requests to the active coordinator, whichever node that is. Do gives up only
// when ctx ends; even then the request may have been carried out.
type Channel interface {
	Do(ctx context.Context, req kmsg.Request) (kmsg.Response, error)
}

// Groups is the group coordinator for each partition of __consumer_offsets that this broker leads. It
// relays the requests of members to the active coordinator, validates their offset commits, and serves
// the committed offsets. A shard does all of that for one partition in one leader epoch.
//
// It uses one goroutine for each shard that is loading, each request that it is relaying and each share group whose
// state it is creating. Expire and KeepAlive run on their callers' goroutines.
type Groups struct {
	cfg           Config
	image         func() *metadata.Image
	shards        *shards.Shards[*shard]
	alive         *keepAlive
	topicsDeleted chan struct{} // capacity 1; signals that there may be offsets of deleted topics
	followed      atomic.Int64  // the metadata offset of the newest image that Follow was given
	received      atomic.Int64  // how many requests of members this broker has relayed
	migrating     chan struct{} // a semaphore of size 1, held by the request that runs migrateTopicConfigs

	mu           sync.Mutex                // a leaf lock; guards the fields below
	rng          *rand.Rand                // for member ids, which must be unpredictable and unique
	lastIDMoment consumergroup.LogicalTime // when the newest member id was made
}

// New returns the Groups of a broker that ends with ctx.
func New(ctx context.Context, cfg Config) *Groups {
	g := &Groups{
		cfg: cfg, image: cfg.Image,
		topicsDeleted: make(chan struct{}, 1), migrating: make(chan struct{}, 1),
		rng: rand.New(rand.NewPCG(rand.Uint64(), rand.Uint64())),
	}
	g.shards = shards.New(ctx, shards.Config{
		Broker: cfg.Broker, Topic: metadata.OffsetsTopic, Waits: event.GroupsWait, ReplicasConfig: "offsets.topic.replication.factor",
	}, g.newShard)
	g.alive = newKeepAlive(g.sendHeartbeat)
	return g
}

// KeepAlive sends heartbeats to the active coordinator on behalf of members that only this broker has heard
// from, until ctx ends.
func (g *Groups) KeepAlive(ctx context.Context) error { return g.alive.run(ctx) }

// Follow starts and stops shards to match the leaders in im, before im is published. gone says whether topics
// may have been deleted. Follow never blocks.
func (g *Groups) Follow(im *metadata.Image, gone bool) {
	g.followed.Store(im.Offset())
	g.shards.Follow(im.TopicByName(metadata.OffsetsTopic))
	if gone {
		select {
		case g.topicsDeleted <- struct{}{}:
		default:
		}
	}
}

// mayConfirmAlone returns nil if this broker may respond for its groups without the active coordinator. If the
// broker's own session may have expired, its groups may have another group coordinator, and the error is
// ErrCoordinatorNotAvailable.
func (g *Groups) mayConfirmAlone(now time.Time) error {
	if now.Before(g.cfg.LeaseEnd()) || !guard.BrokerLease.Holds() {
		return nil
	}
	return fmt.Errorf("%w: the session of broker %d may have expired", metadata.ErrCoordinatorNotAvailable, g.cfg.ID)
}

// whileItMayConfirmAlone returns a context that also ends when mayConfirmAlone fails.
func (g *Groups) whileItMayConfirmAlone(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	session := g.cfg.Config().SessionTimeout
	var check func()
	scheduleCheck := func() { time.AfterFunc(max(time.Until(g.cfg.LeaseEnd()), session/10), check) }
	check = func() {
		if g.mayConfirmAlone(time.Now()) != nil {
			cancel()
		}
		if ctx.Err() == nil {
			scheduleCheck()
		}
	}
	scheduleCheck()
	return ctx, cancel
}

// newMemberID returns an id for a new member. name is the member's instance id, or else its client id.
func (g *Groups) newMemberID(name string) string {
	replayed := g.image().Offset()
	g.mu.Lock()
	defer g.mu.Unlock()
	g.lastIDMoment = g.lastIDMoment.Next(replayed)
	return consumergroup.NewMemberID(name, metadata.NewUUID(g.rng), g.lastIDMoment)
}

// Type returns the type of a group for which this broker is the group coordinator. Any other group counts as classic.
func (g *Groups) Type(group string) consumergroup.Type {
	if s, err := g.shards.Of(group); err == nil {
		if f, _ := s.groupMetadata(g.image(), group); f != nil {
			return f.Type
		}
	}
	return consumergroup.ClassicGroup
}
