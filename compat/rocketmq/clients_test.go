package rocketmq

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/admin"
	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/producer"
	"github.com/apache/rocketmq-client-go/v2/rlog"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
)

func TestMain(m *testing.M) {
	rlog.SetLogLevel("fatal")
	m.Run()
	// A broadcasting consumer keeps its offsets in the home directory, which the client has looked up before TestMain.
	offsets := filepath.Join(os.Getenv("HOME"), ".rocketmq_client_go")
	own, _ := filepath.Glob(filepath.Join(offsets, "*", "*@"+instancePrefix+"*"))
	for _, dir := range own {
		os.RemoveAll(dir)
		os.Remove(filepath.Dir(dir))
	}
	os.Remove(offsets) // if it is empty
}

// timeout is longer than the 30 seconds after which a client repeats its heartbeat.
const timeout = 90 * time.Second

// A server is the address of a name server, and that of its broker.
type server struct{ nameServer, broker string }

func gatewayOptions() []brokersim.Option {
	return []brokersim.Option{
		brokersim.RocketMQ(0), brokersim.RocketMQDelayLevels(50 * time.Millisecond), brokersim.RocketMQCheckBack(200*time.Millisecond, time.Second),
		brokersim.BrokerConfig("offsets.topic.num.partitions=1", "transaction.state.log.num.partitions=1"),
	}
}

func start(t *testing.T, more ...brokersim.Option) (*brokertest.C, server) {
	c := brokertest.Start(t, append(gatewayOptions(), more...)...)
	return c, server{c.RocketMQ().Addr(), c.RocketMQ().Addr()}
}

func (s server) resolver() primitive.NsResolver {
	return primitive.NewPassthroughResolver([]string{s.nameServer})
}

var (
	instancePrefix = fmt.Sprintf("test-%d-", time.Now().UnixNano())
	instances      atomic.Int64
)

// instance returns a new instance name. Clients with the same name share their connections and their identity.
func instance() string { return fmt.Sprint(instancePrefix, instances.Add(1)) }

func (s server) createTopics(t *testing.T, queues int, topics ...string) {
	a, err := admin.NewAdmin(admin.WithResolver(s.resolver()))
	require.NoError(t, err)
	defer a.Close()
	for _, topic := range topics {
		require.Eventually(t, func() bool {
			a.CreateTopic(t.Context(), admin.WithTopicCreate(topic), admin.WithBrokerAddrCreate(s.broker),
				admin.WithReadQueueNums(queues), admin.WithWriteQueueNums(queues)) // its error does not tell whether it worked
			found, _ := a.FetchPublishMessageQueues(t.Context(), topic)
			return len(found) == queues
		}, timeout, 20*time.Millisecond, "topic %s", topic)
	}
}

func (s server) producerOptions(group string) []producer.Option {
	return []producer.Option{producer.WithNsResolver(s.resolver()), producer.WithGroupName(group), producer.WithInstanceName(instance())}
}

func (s server) producer(t *testing.T, more ...producer.Option) rocketmq.Producer {
	p, err := rocketmq.NewProducer(append(s.producerOptions("senders"), more...)...)
	require.NoError(t, err)
	require.NoError(t, p.Start())
	t.Cleanup(func() { p.Shutdown() })
	return p
}

func message(topic, body string) *primitive.Message { return primitive.NewMessage(topic, []byte(body)) }

func send(t *testing.T, p rocketmq.Producer, messages ...*primitive.Message) *primitive.SendResult {
	t.Helper()
	result, err := p.SendSync(t.Context(), messages...)
	require.NoError(t, err)
	require.Equal(t, primitive.SendOK, result.Status)
	return result
}

// outcomes decides transactional messages by their bodies. A body "ask" is committed only at a check-back.
type outcomes struct{}

func (outcomes) ExecuteLocalTransaction(m *primitive.Message) primitive.LocalTransactionState {
	switch string(m.Body) {
	case "commit":
		return primitive.CommitMessageState
	case "rollback":
		return primitive.RollbackMessageState
	}
	return primitive.UnkonwnState
}

func (outcomes) CheckLocalTransaction(m *primitive.MessageExt) primitive.LocalTransactionState {
	if string(m.Body) == "ask" {
		return primitive.CommitMessageState
	}
	return outcomes{}.ExecuteLocalTransaction(&m.Message)
}

// transact starts a producer of the group shop, and sends each body in a transaction.
func (s server) transact(t *testing.T, topic string, bodies ...string) rocketmq.TransactionProducer {
	p, err := rocketmq.NewTransactionProducer(outcomes{}, s.producerOptions("shop")...)
	require.NoError(t, err)
	require.NoError(t, p.Start())
	t.Cleanup(func() { p.Shutdown() })
	for _, body := range bodies {
		_, err := p.SendMessageInTransaction(t.Context(), message(topic, body))
		require.NoError(t, err)
	}
	return p
}

// An inbox is a push consumer that keeps what it gets.
type inbox struct {
	rocketmq.PushConsumer
	mu  sync.Mutex
	got []string
}

// A subscription describes a push consumer.
type subscription struct {
	group, topic, tags string
	describe           func(*primitive.MessageExt) string // nil: the body
	fails              bool
}

func (s server) consumerOptions(group string) []consumer.Option {
	return []consumer.Option{
		consumer.WithNsResolver(s.resolver()), consumer.WithGroupName(group), consumer.WithInstance(instance()),
		consumer.WithConsumeFromWhere(consumer.ConsumeFromFirstOffset),
	}
}

func (s server) consume(t *testing.T, sub subscription, more ...consumer.Option) *inbox {
	c, err := rocketmq.NewPushConsumer(append(s.consumerOptions(sub.group), more...)...)
	require.NoError(t, err)
	in := &inbox{PushConsumer: c}
	selector := consumer.MessageSelector{Type: consumer.TAG, Expression: sub.tags}
	require.NoError(t, c.Subscribe(sub.topic, selector, func(_ context.Context, messages ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
		in.mu.Lock()
		defer in.mu.Unlock()
		for _, m := range messages {
			text := string(m.Body)
			if sub.describe != nil {
				text = sub.describe(m)
			}
			in.got = append(in.got, text)
		}
		if sub.fails {
			return consumer.ConsumeRetryLater, nil
		}
		return consumer.ConsumeSuccess, nil
	}))
	require.NoError(t, c.Start())
	t.Cleanup(func() { c.Shutdown() })
	return in
}

func (in *inbox) all() []string {
	in.mu.Lock()
	defer in.mu.Unlock()
	return slices.Clone(in.got)
}

// await returns the messages so far, once there are at least n.
func (in *inbox) await(t *testing.T, n int) []string {
	t.Helper()
	enough := func() bool {
		in.mu.Lock()
		defer in.mu.Unlock()
		return len(in.got) >= n
	}
	if !assert.Eventually(t, enough, timeout, 10*time.Millisecond) {
		t.Fatalf("waiting for %d messages, got %.500s", n, fmt.Sprint(in.all()))
	}
	return in.all()
}

func numbers(n int) (all []string) {
	for i := range n {
		all = append(all, fmt.Sprint(i))
	}
	return all
}
