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
	"github.com/brokersim/brokersim/internal/clustertest"
	"github.com/brokersim/brokersim/internal/guard"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// A story is about the transactional id "pricer" and the group "billing". Every topic has one partition.
// At first broker 1 is the id's, 2 leads "a" and is the group's, and 3 leads "b". "alone" has no replica
// but that on broker 3.
type story struct {
	*require.Assertions
	t *testing.T
	c *brokertest.C
}

const (
	id, group = "pricer", "billing"
	// A transaction times out within a scan after its timeout.
	timeout, scan = 3 * time.Second, 500 * time.Millisecond
	overdue       = timeout + scan + time.Millisecond

	commit, abort = true, false
	tv1, tv2      = metadata.TV1, metadata.TV2
)

func tell(t *testing.T, f func(s *story), opts ...brokersim.Option) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, append([]brokersim.Option{
			brokersim.Coordinators(1),
			brokersim.BrokerConfig("transaction.abort.timed.out.transaction.cleanup.interval.ms=500", "replica.lag.time.max.ms=60000"),
		}, opts...)...)
		s := &story{require.New(t), t, c}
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

// inBoth tells a story in each protocol.
func inBoth(t *testing.T, f func(s *story, v metadata.TransactionVersion), opts ...brokersim.Option) {
	for _, v := range []metadata.TransactionVersion{tv1, tv2} {
		t.Run(fmt.Sprint("TV", v), func(t *testing.T) { tell(t, func(s *story) { f(s, v) }, append(opts, level(v))...) })
	}
}

func level(v metadata.TransactionVersion) brokersim.Option {
	return brokersim.Feature("transaction.version", int(v))
}

// guarded tells a story twice, and compares how it ends with a rule and without it.
func guarded[T any](t *testing.T, by guard.Guard, with, without T, f func(s *story) T, opts ...brokersim.Option) {
	t.Run("with the rule", func(t *testing.T) { tell(t, func(s *story) { s.Equal(with, f(s)) }, opts...) })
	t.Run(fmt.Sprintf("without m%d %s", by, by), func(t *testing.T) {
		defer by.Remove()()
		tell(t, func(s *story) {
			s.c.UnrulyTransactions()
			s.Equal(without, f(s))
		}, opts...)
	})
}

// ask sends a request to the leader of a topic, on a connection of its own.
func ask[R kmsg.Response](s *story, topic string, req kmsg.Request) (resp R, err error) {
	return askBroker[R](s, s.c.Leader(topic, 0), req)
}

func askBroker[R kmsg.Response](s *story, b *brokersim.Broker, req kmsg.Request) (resp R, err error) {
	client := s.connect(b)
	defer client.Close()
	answer, err := client.Do(s.t.Context(), req)
	resp, _ = answer.(R)
	return resp, err
}

func (s *story) connect(b *brokersim.Broker) *wire.Client {
	return wire.NewClient(wire.ClientConfig{OneAtATime: true, Dial: func(ctx context.Context) (net.Conn, error) { return s.c.Dial(ctx, "tcp", b.Addr()) }})
}

func (s *story) create(topic string, replicas ...int32) {
	resp, err := askBroker[*kmsg.CreateTopicsResponse](s, s.c.Broker(replicas[0]), &kmsg.CreateTopicsRequest{
		Version: 7, TimeoutMillis: 5000, Topics: []kmsg.CreateTopicsRequestTopic{{
			Topic: topic, NumPartitions: -1, ReplicationFactor: -1, ReplicaAssignment: []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Replicas: replicas}},
		}},
	})
	s.NoError(err)
	s.Zero(resp.Topics[0].ErrorCode)
	s.settle()
}

// settle lets everything happen that waits for nothing but its next attempt.
func (s *story) settle() { time.Sleep(300 * time.Millisecond) }

// meanwhile begins something that has to wait. Its result waits for its end.
func meanwhile(f func() error) (result func() error) {
	done := make(chan error, 1)
	go func() { done <- f() }()
	time.Sleep(10 * time.Millisecond)
	return func() error { return <-done }
}

// between does something to the requests of one broker to another.
func (s *story) between(from, to int32, key kmsg.Key, do brokersim.Action) *brokersim.Fault {
	f := s.c.Net().Intercept([]brokersim.End{brokersim.B(from)}, []brokersim.End{brokersim.B(to)}, key.Int16(), do)
	s.NoError(f.Err())
	return f
}

func (s *story) kill(broker int32) {
	s.NoError(s.c.Broker(broker).Kill())
	s.settle()
}

func (s *story) start(broker int32) {
	s.NoError(s.c.Broker(broker).Start())
	s.c.Must(brokersim.FullISR())
	s.settle()
}

func (s *story) describe() kmsg.DescribeTransactionsResponseTransactionState {
	resp, err := ask[*kmsg.DescribeTransactionsResponse](s, metadata.TransactionsTopic, &kmsg.DescribeTransactionsRequest{TransactionalIDs: []string{id}})
	s.NoError(err)
	return resp.TransactionStates[0]
}

// read returns the values that franz-go is given of a topic with read_committed, one after the other.
func (s *story) read(topic string) (values string) {
	cl := clustertest.Client(s.t, s.c, kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	defer cl.Close()
	ctx, cancel := context.WithTimeout(s.t.Context(), 300*time.Millisecond)
	defer cancel()
	for ctx.Err() == nil {
		cl.PollFetches(ctx).EachRecord(func(r *kgo.Record) { values += string(r.Value) })
	}
	return values
}

// held reports whether a transaction holds up the readers of a topic.
func (s *story) held(topic string) bool {
	s.settle()
	p := s.c.Partition(topic, 0)
	return p.LastStable < p.HighWatermark
}
