package transactions

import (
	"context"
	"fmt"
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// A scenario is a cluster with the transactional id "pricer" and the group "billing". Every topic has one partition. At
// first broker 1 is the transaction coordinator, broker 2 is the group coordinator and leads "a", and broker 3 leads
// "b". The topic "alone" has its only replica on broker 3.
type scenario struct {
	*require.Assertions
	t *testing.T
	c *brokertest.C
}

const (
	id, group = "pricer", "billing"
	// A transaction is aborted at most one scan interval after its timeout.
	timeout, scan = 3 * time.Second, 500 * time.Millisecond
	overdue       = timeout + scan + time.Millisecond

	commit, abort = true, false
	tv1, tv2      = metadata.TV1, metadata.TV2
)

func runScenario(t *testing.T, f func(s *scenario), opts ...brokersim.Option) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, append([]brokersim.Option{
			brokersim.Coordinators(1),
			brokersim.BrokerConfig("transaction.abort.timed.out.transaction.cleanup.interval.ms=500", "replica.lag.time.max.ms=60000"),
		}, opts...)...)
		s := &scenario{require.New(t), t, c}
		if len(c.Brokers()) == 3 {
			s.create(metadata.TransactionsTopic, 1, 2, 3)
			s.create(metadata.OffsetsTopic, 2, 3, 1)
			s.create("a", 2, 3, 1)
			s.create("b", 3, 2, 1)
			s.create("alone", 3)
		}
		f(s)
	})
}

// inBothVersions runs a scenario once with transaction version 1 and once with version 2.
func inBothVersions(t *testing.T, f func(s *scenario, v metadata.TransactionVersion), opts ...brokersim.Option) {
	for _, v := range []metadata.TransactionVersion{tv1, tv2} {
		t.Run(fmt.Sprint("TV", v), func(t *testing.T) { runScenario(t, func(s *scenario) { f(s, v) }, append(opts, level(v))...) })
	}
}

func level(v metadata.TransactionVersion) brokersim.Option {
	return brokersim.Feature("transaction.version", int(v))
}

// withAndWithoutGuard runs a scenario with a guard and without it, and checks the result of each run.
func withAndWithoutGuard[T any](t *testing.T, by guard.Guard, with, without T, f func(s *scenario) T, opts ...brokersim.Option) {
	t.Run("with the rule", func(t *testing.T) { runScenario(t, func(s *scenario) { s.Equal(with, f(s)) }, opts...) })
	t.Run(fmt.Sprintf("without m%d %s", by, by), func(t *testing.T) {
		defer by.Remove()()
		runScenario(t, func(s *scenario) {
			s.c.UnrulyTransactions()
			s.Equal(without, f(s))
		}, opts...)
	})
}

// ask sends a request to the leader of a topic, on a connection of its own.
func ask[R kmsg.Response](s *scenario, topic string, req kmsg.Request) (resp R, err error) {
	return askBroker[R](s, s.c.Leader(topic, 0), req)
}

func askBroker[R kmsg.Response](s *scenario, b *brokersim.Broker, req kmsg.Request) (resp R, err error) {
	client := s.connect(b)
	defer client.Close()
	answer, err := client.Do(s.t.Context(), req)
	resp, _ = answer.(R)
	return resp, err
}

func (s *scenario) connect(b *brokersim.Broker) *wire.Client {
	return wire.NewClient(wire.ClientConfig{OneAtATime: true, Dial: func(ctx context.Context) (net.Conn, error) { return s.c.Dial(ctx, "tcp", b.Addr()) }})
}

func (s *scenario) create(topic string, replicas ...int32) {
	resp, err := askBroker[*kmsg.CreateTopicsResponse](s, s.c.Broker(replicas[0]), &kmsg.CreateTopicsRequest{
		Version: 7, TimeoutMillis: 5000, Topics: []kmsg.CreateTopicsRequestTopic{{
			Topic: topic, NumPartitions: -1, ReplicationFactor: -1, ReplicaAssignment: []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Replicas: replicas}},
		}},
	})
	s.NoError(err)
	s.Zero(resp.Topics[0].ErrorCode)
	s.settle()
}

// settle sleeps long enough for pending retries to finish.
func (s *scenario) settle() { time.Sleep(300 * time.Millisecond) }

// inBackground starts a call that is expected to block. The returned function waits for its result.
func inBackground(f func() error) (result func() error) {
	done := make(chan error, 1)
	go func() { done <- f() }()
	time.Sleep(10 * time.Millisecond)
	return func() error { return <-done }
}

// intercept applies do to the requests with this key from one broker to another.
func (s *scenario) intercept(from, to int32, key kmsg.Key, do brokersim.Action) *brokersim.Fault {
	f := s.c.Net().Intercept([]brokersim.End{brokersim.B(from)}, []brokersim.End{brokersim.B(to)}, key.Int16(), do)
	s.NoError(f.Err())
	return f
}

func (s *scenario) kill(broker int32) {
	s.NoError(s.c.Broker(broker).Kill())
	s.settle()
}

func (s *scenario) start(broker int32) {
	s.NoError(s.c.Broker(broker).Start())
	s.c.Must(brokersim.FullISR())
	s.settle()
}

func (s *scenario) describe() kmsg.DescribeTransactionsResponseTransactionState {
	resp, err := ask[*kmsg.DescribeTransactionsResponse](s, metadata.TransactionsTopic, &kmsg.DescribeTransactionsRequest{TransactionalIDs: []string{id}})
	s.NoError(err)
	return resp.TransactionStates[0]
}

// read consumes a topic with read_committed, and returns the concatenated values.
func (s *scenario) read(topic string) (values string) {
	cl := clustertest.Client(s.t, s.c, kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	defer cl.Close()
	ctx, cancel := context.WithTimeout(s.t.Context(), 300*time.Millisecond)
	defer cancel()
	for ctx.Err() == nil {
		cl.PollFetches(ctx).EachRecord(func(r *kgo.Record) { values += string(r.Value) })
	}
	return values
}

// hasOpenTransaction reports whether an open transaction keeps a topic's last stable offset below its high watermark.
func (s *scenario) hasOpenTransaction(topic string) bool {
	s.settle()
	p := s.c.Partition(topic, 0)
	return p.LastStable < p.HighWatermark
}
