package transactions

import (
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/brokersim/brokersim/broker/shards"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/transaction"
	"github.com/brokersim/brokersim/wire"
)

// Config is what a Transactions needs from its broker. All fields must be set.
type Config struct {
	shards.Broker

	// Dial connects to a broker's listener for other brokers.
	Dial func(ctx context.Context, broker int32) (net.Conn, error)
	// ProducerID returns an id that was never given out.
	ProducerID func(ctx context.Context) (int64, error)
	// EnsureOffsetsTopic has __consumer_offsets created, if it does not exist.
	EnsureOffsetsTopic func(ctx context.Context) error
}

// Transactions is this broker's part in transactions.
//
// Its goroutines are one for each shard that is being loaded, one for each leader that a decided
// transaction waits for, one for each step that no client waits for, and the one that calls Expire.
type Transactions struct {
	cfg    Config
	shards *shards.Shards[*shard]
	peers  *peers
}

// New returns the Transactions of a broker that ends with ctx.
func New(ctx context.Context, cfg Config) *Transactions {
	t := &Transactions{cfg: cfg, peers: &peers{cfg: cfg, ctx: ctx, image: cfg.Image(), byID: map[int32]*peer{}}}
	t.shards = shards.New(ctx, shards.Config{
		Broker: cfg.Broker, Topic: metadata.TransactionsTopic, Waits: event.TransactionsWait, ReplicasConfig: "transaction.state.log.replication.factor",
	}, t.newShard)
	return t
}

// EnsureTopic has __transaction_state created if the topic does not exist yet; see
// [shards.Shards.EnsureTopic].
func (t *Transactions) EnsureTopic(ctx context.Context) error { return t.shards.EnsureTopic(ctx) }

// Follow brings the shards in line with im, before im is published. It never waits.
func (t *Transactions) Follow(im *metadata.Image) {
	t.shards.Follow(im.TopicByName(metadata.TransactionsTopic))
	t.peers.follow(im)
}

// shardOf returns the loaded shard of an id that a client has named.
func (t *Transactions) shardOf(ctx context.Context, id string) (*shard, error) {
	if err := transaction.CheckID(id); err != nil {
		return nil, err
	}
	return t.shards.Loaded(ctx, id)
}

// markersWait is how long a request waits for the transaction before it to be complete: Kafka's
// add.partitions.to.txn.retry.backoff.max.ms. There only a partition's leader waits.
const markersWait = 100 * time.Millisecond

// clientsWait returns how long that is for the request of a client.
func (t *Transactions) clientsWait() time.Duration {
	if t.cfg.Config().Strict {
		return 0
	}
	return markersWait
}

// decide takes a step of an id, and returns the entry when that is committed. While the id is busy,
// it waits for as long as patience allows.
func (t *Transactions) decide(ctx context.Context, id string, patience time.Duration, d decision) (transaction.Entry, error) {
	s, err := t.shardOf(ctx, id)
	if err != nil {
		return transaction.Entry{}, err
	}
	for late := time.Now().Add(patience); ; {
		idle := patience > 0 && s.awaitIdle(ctx, id, late)
		if e, err := s.step(ctx, id, d); !idle || !errors.Is(err, metadata.ErrConcurrentTransactions) {
			return e, err
		}
	}
}

// producerIDWait bounds the wait for a new block of ids.
const producerIDWait = 5 * time.Second

// freshID returns a producer id that nobody has had. Its error is Kafka's, after which clients ask again.
func (t *Transactions) freshID(ctx context.Context) (int64, error) {
	ctx, cancel := context.WithTimeout(ctx, producerIDWait)
	defer cancel()
	id, err := t.cfg.ProducerID(ctx)
	if err != nil {
		t.cfg.Logger.Warn("no producer id", "error", err)
		return -1, fmt.Errorf("%w: %w", metadata.ErrCoordinatorLoadInProgress, err)
	}
	return id, nil
}

// code returns the code of err for a client that may be too old to know PRODUCER_FENCED (KIP-588).
func code(err error, knowsFenced bool) int16 {
	if !knowsFenced && errors.Is(err, metadata.ErrProducerFenced) {
		err = metadata.ErrInvalidProducerEpoch
	}
	return wire.Code(err)
}
