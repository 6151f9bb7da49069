package rocketmq

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/producer"
	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/clients/franz"
)

func TestGoClient_Features(t *testing.T) {
	c, s := start(t)
	testFeatures(t, s)
	require.Equal(t, "poison", string(franz.ReadAll(t, c, ".DLQ.failing")[0].Value), "Kafka's clients read dead letters")
}

// testFeatures uses each feature without faults. A real RocketMQ passes it too.
func testFeatures(t *testing.T, s server) {
	s.createTopics(t, 1, "plain", "delayed", "failing", "%RETRY%failing", "%DLQ%failing", "transactions")
	s.createTopics(t, 3, "ordered")
	s.transact(t, "transactions", "rollback", "commit", "ask") // first, because its heartbeat takes a second
	p := s.producer(t)

	t.Run("single, batch and compressed sends", func(t *testing.T) {
		first := message("plain", "one").WithTag("A").WithKeys([]string{"k"})
		first.WithProperty("colour", "grün")
		first.Flag = 7
		result := send(t, p, first)
		require.EqualValues(t, 1, send(t, p, message("plain", "two").WithTag("B"), message("plain", "three").WithTag("C")).QueueOffset)
		send(t, p, message("plain", strings.Repeat("long", 5000)))
		describe := func(m *primitive.MessageExt) string {
			return fmt.Sprintf("%d %.5s %d %s %q %s %d %v", m.QueueOffset, m.Body, len(m.Body), m.GetTags(),
				strings.TrimSpace(m.GetKeys()), m.GetProperty("colour"), m.Flag, m.MsgId == result.MsgID)
		}
		require.ElementsMatch(t, []string{`0 one 3 A "k" grün 7 true`, `1 two 3 B ""  0 false`, `2 three 5 C ""  0 false`, `3 longl 20000  ""  0 false`},
			s.consume(t, subscription{group: "all", topic: "plain", describe: describe}).await(t, 4))
	})
	t.Run("tags", func(t *testing.T) {
		require.ElementsMatch(t, []string{"one", "three"}, s.consume(t, subscription{group: "some", topic: "plain", tags: "A || C"}).await(t, 2))
	})
	t.Run("broadcasting", func(t *testing.T) {
		sub, model := subscription{group: "everyone", topic: "plain", tags: "B"}, consumer.WithConsumerModel(consumer.BroadCasting)
		for _, in := range []*inbox{s.consume(t, sub, model), s.consume(t, sub, model)} {
			require.Equal(t, []string{"two"}, in.await(t, 1))
		}
	})
	t.Run("pull consumer", func(t *testing.T) {
		c, err := rocketmq.NewPullConsumer(s.consumerOptions("pulling")...)
		require.NoError(t, err)
		require.NoError(t, c.Subscribe("plain", consumer.MessageSelector{}))
		require.NoError(t, c.Start())
		defer c.Shutdown()
		q := &primitive.MessageQueue{Topic: "plain", BrokerName: "broker-a"}
		result, err := c.PullFrom(t.Context(), q, 1, 2)
		require.NoError(t, err)
		require.Len(t, result.GetMessageExts(), 2)
		require.Equal(t, []int64{3, 0, 4}, []int64{result.NextBeginOffset, result.MinOffset, result.MaxOffset})
		result, err = c.PullFrom(t.Context(), q, 99, 2)
		require.NoError(t, err)
		require.Equal(t, primitive.PullOffsetIllegal, result.Status)
	})
	t.Run("order", func(t *testing.T) {
		byKey := s.producer(t, producer.WithQueueSelector(producer.NewHashQueueSelector()))
		for _, n := range numbers(20) {
			send(t, byKey, message("ordered", n).WithShardingKey("customer"))
		}
		require.Equal(t, numbers(20), s.consume(t, subscription{group: "ordered", topic: "ordered"}, consumer.WithConsumerOrder(true)).await(t, 20))
	})
	t.Run("delays", func(t *testing.T) {
		due := time.Now().Add(300 * time.Millisecond)
		send(t, p, message("delayed", "timer").WithDelayTimestamp(due))
		send(t, p, message("delayed", "level").WithDelayTimeLevel(1))
		require.ElementsMatch(t, []string{"timer", "level"}, s.consume(t, subscription{group: "delayed", topic: "delayed"}).await(t, 2))
	})
	t.Run("retries and a dead letter", func(t *testing.T) {
		id := send(t, p, message("failing", "poison")).MsgID
		describe := func(m *primitive.MessageExt) string {
			return fmt.Sprint(m.Topic, " ", m.ReconsumeTimes, " ", m.GetProperty("RETRY_TOPIC"), " ", m.MsgId == id)
		}
		in := s.consume(t, subscription{group: "failing", topic: "failing", describe: describe, fails: true}, consumer.WithMaxReconsumeTimes(2))
		require.Equal(t, []string{"%DLQ%failing 3 failing true"}, s.consume(t, subscription{group: "auditors", topic: "%DLQ%failing", describe: describe}).await(t, 1))
		require.Equal(t, []string{"failing 0  true", "failing 1 failing true", "failing 2 failing true"}, in.all())
	})
	t.Run("transactions", func(t *testing.T) {
		require.ElementsMatch(t, []string{"commit", "ask"}, s.consume(t, subscription{group: "transactions", topic: "transactions"}).await(t, 2))
	})
}

func TestGoClient_ReadsKafkaRecordsAndCommits(t *testing.T) {
	c, s := start(t, brokersim.Topic("orders", 1, 3))
	franz.Write(t, franz.Client(t, c), "orders", "from Kafka")
	require.Equal(t, []string{"from Kafka"}, s.consume(t, subscription{group: "billing", topic: "orders"}).await(t, 1))

	pulling, err := rocketmq.NewPullConsumer(s.consumerOptions("pulling")...)
	require.NoError(t, err)
	require.NoError(t, pulling.Subscribe("orders", consumer.MessageSelector{}))
	require.NoError(t, pulling.Start())
	defer pulling.Shutdown()
	polled, err := pulling.Poll(t.Context(), timeout)
	require.NoError(t, err)
	pulling.ACK(t.Context(), polled, consumer.ConsumeSuccess)
	require.NoError(t, pulling.PersistOffset(t.Context(), "orders"))
	c.Must(brokersim.CommittedOffset("pulling", "orders", 0, 1))
}
