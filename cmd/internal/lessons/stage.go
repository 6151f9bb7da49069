package lessons

import (
	"context"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
)

const (
	topic = "orders"
	group = "warehouse"

	brokerSession   = 9 * time.Second // Kafka's default, which brokersim.Strict sets
	consumerSession = 10 * time.Second
)

// A setup starts a new cluster with three brokers.
type setup struct {
	partitions int      // 1 if not set
	replicas   []int32  // the brokers of each partition, with the leader first
	unclean    bool     // unclean.leader.election.enable
	configs    []string // broker configs
	hides      []string // terms that the pictures of this cluster leave out
}

// A stage is a running cluster with the clients that a lesson or a task has started. One goroutine at a time uses it.
type stage struct {
	setup   setup
	cluster *brokersim.Cluster
	clients []*kgo.Client

	clientCtx   context.Context // ends when the stage closes
	stopClients context.CancelFunc

	blocked   map[int32]bool   // the followers whose connection to broker 1 is cut
	isolated  map[int32]bool   // the brokers that are cut off from all other nodes
	lastLogs  map[int32][]Cell // the log of each broker that is down, as it was just before
	everHad   map[int32]string // the records that each broker's log has had in a captured state
	committed string           // see [State.Committed]
	read      *string          // what the consumer's latest fetch returned, unless a record was sent since
	members   []*member

	mu     sync.Mutex // guards writes, which the clients' callbacks update
	writes []Write
}

func newStage(ctx context.Context, with setup) (*stage, error) {
	unclean := "unclean.leader.election.enable=false"
	if with.unclean {
		unclean = "unclean.leader.election.enable=true"
	}
	c, err := brokersim.New(ctx, brokersim.Strict(), brokersim.InMemoryClients(), brokersim.Coordinators(1),
		brokersim.BrokerConfig("offsets.topic.num.partitions=1"), brokersim.BrokerConfig(with.configs...),
		brokersim.Topic(topic, max(with.partitions, 1), len(with.replicas), unclean))
	if err != nil {
		return nil, err
	}
	s := &stage{setup: with, cluster: c, blocked: map[int32]bool{}, isolated: map[int32]bool{}, lastLogs: map[int32][]Cell{}, everHad: map[int32]string{}}
	s.clientCtx, s.stopClients = context.WithCancel(context.WithoutCancel(ctx))
	if err := replicateTo(with.replicas...)(ctx, s); err != nil {
		s.close()
		return nil, err
	}
	return s, nil
}

// newClient returns a client that the stage closes. It retries sooner than kgo does by default.
func (s *stage) newClient(opts ...kgo.Opt) (*kgo.Client, error) {
	const backoff = 100 * time.Millisecond
	client, err := kgo.NewClient(append([]kgo.Opt{
		kgo.WithContext(s.clientCtx), kgo.SeedBrokers(s.cluster.Addrs()...), kgo.Dialer(s.cluster.Dial), kgo.DisableClientMetrics(),
		kgo.MetadataMinAge(backoff), kgo.RetryBackoffFn(func(int) time.Duration { return backoff }),
	}, opts...)...)
	if err == nil {
		s.clients = append(s.clients, client)
	}
	return client, err
}

func (s *stage) close() {
	s.stopClients()
	for _, client := range s.clients {
		client.Close()
	}
	s.cluster.Close()
}
