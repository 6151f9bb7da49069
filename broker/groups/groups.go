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
	"github.com/brokersim/brokersim/internal/guard"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/replication"
	"github.com/brokersim/brokersim/wire"
)

// Config is what a Groups needs from its broker. All fields must be set.
type Config struct {
	shards.Broker

	// Relays carries requests to the active coordinator that may take minutes. Beats carries
	// heartbeats, which nothing may hold up.
	Relays, Beats Channel
	// LeaseEnd returns until when the broker cannot have been fenced for silence.
	LeaseEnd func() time.Time
	// Forward has the active coordinator carry out a request once, even if it has to be sent again.
	Forward func(ctx context.Context, req kmsg.Request) (kmsg.Response, error)
	// Admit returns the ticket with which a producer may write to a replica in its transaction.
	Admit func(id string, p metadata.Producer, v metadata.TransactionVersion, r *replication.Replica) (replication.Ticket, error)
	// Guarded calls later, which answers r, and answers r with an error if later panics.
	Guarded func(r *wire.Request, later func() kmsg.Response) kmsg.Response
}

// A Channel carries requests to the active coordinator, whichever node that is. Do gives up only
// when ctx ends; even then the request may have been carried out.
type Channel interface {
	Do(ctx context.Context, req kmsg.Request) (kmsg.Response, error)
}

// Groups is this broker's part in consumer groups. The broker is the groups' broker for each
// partition of __consumer_offsets that it leads: it relays the requests of members to the active
// coordinator, fences their offset commits, and knows what they have committed. A shard does all of
// that for one partition in one leader epoch.
//
// Its goroutines are one for each shard that is being loaded, one for each request that is being
// relayed, and those that call Expire and KeepAlive.
type Groups struct {
	cfg           Config
	image         func() *metadata.Image
	shards        *shards.Shards[*shard]
	alive         *keepAlive
	topicsDeleted chan struct{} // one slot; full if offsets may belong to topics that are gone
	followed      atomic.Int64  // the metadata offset of the newest image that Follow was given
	inheriting    chan struct{} // one slot; held by the request that calls inherit

	mu   sync.Mutex           // a leaf; guards the fields below
	rng  *rand.Rand           // for member ids, which must be unpredictable and unique
	made consumergroup.Moment // when the newest member id was made
}

// New returns the Groups of a broker that ends with ctx.
func New(ctx context.Context, cfg Config) *Groups {
	g := &Groups{
		cfg: cfg, image: cfg.Image,
		topicsDeleted: make(chan struct{}, 1), inheriting: make(chan struct{}, 1),
		rng: rand.New(rand.NewPCG(rand.Uint64(), rand.Uint64())),
	}
	g.shards = shards.New(ctx, shards.Config{
		Broker: cfg.Broker, Topic: metadata.OffsetsTopic, Waits: event.GroupsWait, ReplicasConfig: "offsets.topic.replication.factor",
	}, g.newShard)
	g.alive = newKeepAlive(g.beat)
	return g
}

// KeepAlive tells the active coordinator of the members that only this broker has heard from, until
// ctx ends.
func (g *Groups) KeepAlive(ctx context.Context) error { return g.alive.run(ctx) }

// Follow brings the shards in line with im, before im is published. gone says whether topics may
// have been deleted. Follow never waits.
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

// mayConfirmAlone returns nil if this broker may answer for its groups by itself. If the broker may
// be considered silent by now, its groups may have another broker, and the error is
// ErrCoordinatorNotAvailable.
func (g *Groups) mayConfirmAlone(now time.Time) error {
	if now.Before(g.cfg.LeaseEnd()) || !guard.OwnSession.Holds() {
		return nil
	}
	return fmt.Errorf("%w: broker %d may be taken for silent", metadata.ErrCoordinatorNotAvailable, g.cfg.ID)
}

// whileItMayConfirmAlone returns a context that also ends when mayConfirmAlone fails.
func (g *Groups) whileItMayConfirmAlone(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	session := g.cfg.Config().SessionTimeout
	var look func()
	lookLater := func() { time.AfterFunc(max(time.Until(g.cfg.LeaseEnd()), session/10), look) }
	look = func() {
		if g.mayConfirmAlone(time.Now()) != nil {
			cancel()
		}
		if ctx.Err() == nil {
			lookLater()
		}
	}
	lookLater()
	return ctx, cancel
}

// newMemberID returns an id for a new member, which is named by its instance id or else its client id.
func (g *Groups) newMemberID(name string) string {
	replayed := g.image().Offset()
	g.mu.Lock()
	defer g.mu.Unlock()
	g.made = g.made.Next(replayed)
	return consumergroup.NewMemberID(name, metadata.NewUUID(g.rng), g.made)
}
