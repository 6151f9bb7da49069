package rocketmq

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/clients/franz"
)

func TestFailure_OrderedMessagesOutliveEachBrokerAndTheGateway(t *testing.T) {
	c, s := start(t)
	s.createTopics(t, 1, "orders")
	p, in := s.producer(t), s.consume(t, subscription{group: "billing", topic: "orders"}, consumer.WithConsumerOrder(true))
	sent := 0
	sendMore := func() {
		for range 50 {
			send(t, p, message("orders", fmt.Sprint(sent)))
			sent++
		}
	}
	for _, b := range c.Brokers() {
		killed := make(chan error)
		go func() { killed <- b.Kill() }()
		sendMore()
		require.NoError(t, <-killed)
		sendMore()
		require.NoError(t, b.Start())
		c.Must(brokersim.FullISR())
	}
	require.NoError(t, c.RocketMQ().Kill())
	require.NoError(t, c.RocketMQ().Start())
	sendMore()
	// A send that the client repeats may be stored twice, as in RocketMQ.
	require.Eventually(t, func() bool { return slices.Contains(in.all(), fmt.Sprint(sent-1)) }, timeout, 10*time.Millisecond)
	require.Equal(t, numbers(sent), slices.Compact(in.all()))
}

func TestFailure_DelayedMessageComesOnceAndHalfMessageIsDecidedByAnotherProducer(t *testing.T) {
	c, s := start(t, brokersim.RocketMQCheckBack(3*time.Second, time.Second))
	s.createTopics(t, 1, "orders")
	due := time.Now().Add(time.Second)
	send(t, s.producer(t), message("orders", "delayed").WithDelayTimestamp(due))
	require.NoError(t, s.transact(t, "orders", "ask").Shutdown())
	require.NoError(t, c.RocketMQ().Kill())
	require.NoError(t, c.Leader("orders", 0).Kill())
	c.Eventually("the message is due", func() bool { return time.Now().After(due) })
	require.NoError(t, c.RocketMQ().Start())

	s.transact(t, "orders", "commit")
	require.ElementsMatch(t, []string{"delayed", "ask", "commit"}, s.consume(t, subscription{group: "billing", topic: "orders"}).await(t, 3))
	require.Len(t, franz.ReadAll(t, c, "orders"), 3)
}

func TestFailure_MemberTakesOverTheQueuesOfAnother(t *testing.T) {
	_, s := start(t)
	s.createTopics(t, 4, "orders")
	sub := subscription{group: "billing", topic: "orders", describe: func(m *primitive.MessageExt) string { return fmt.Sprint(string(m.Body), m.Queue.QueueId) }}
	p, ann, bob := s.producer(t), s.consume(t, sub), s.consume(t, sub)
	round := 0
	// queues sends a message to each queue, and returns how many of them each member gets.
	queues := func() (counts [2]int) {
		round++
		prefix := fmt.Sprint("round ", round, " queue ")
		for range 4 {
			send(t, p, message("orders", prefix))
		}
		require.Eventually(t, func() bool {
			for i, in := range []*inbox{ann, bob} {
				counts[i] = len(slices.DeleteFunc(in.all(), func(got string) bool { return !strings.HasPrefix(got, prefix) }))
			}
			return counts[0]+counts[1] >= 4
		}, timeout, 10*time.Millisecond)
		return counts
	}
	for queues() != [2]int{2, 2} {
		require.Less(t, round, 1000, "the members do not share the queues")
	}
	require.NoError(t, bob.Shutdown()) // the Go client only closes its connection, like one that dies
	require.Equal(t, [2]int{4, 0}, queues())
}

const dataDirVariable = "ROCKETMQ_TEST_DATA_DIR"

func TestFailure_ProcessIsKilled(t *testing.T) {
	if dir := os.Getenv(dataDirVariable); dir != "" { // this is the child process
		c, err := brokersim.New(t.Context(), append(gatewayOptions(), brokersim.DataDir(dir), brokersim.RocketMQCheckBack(5*time.Second, time.Second))...)
		require.NoError(t, err)
		fmt.Println("gateway", c.RocketMQ().Addr())
		io.Copy(io.Discard, os.Stdin)
		return
	}
	dir := t.TempDir()
	child := startProgram(t, []string{dataDirVariable + "=" + dir}, os.Args[0], "-test.run=^"+t.Name()+"$")
	addr := strings.Fields(child.await("^gateway "))[1]
	s := server{addr, addr}
	s.createTopics(t, 1, "orders")
	p := s.producer(t)
	for _, n := range numbers(100) {
		send(t, p, message("orders", n))
	}
	send(t, p, message("orders", "delayed").WithDelayTimestamp(time.Now().Add(time.Second)))
	s.transact(t, "orders", "ask")
	child.kill()

	c, s := start(t, brokersim.DataDir(dir))
	s.transact(t, "orders", "commit")
	want := append(numbers(100), "delayed", "ask", "commit")
	require.ElementsMatch(t, want, s.consume(t, subscription{group: "billing", topic: "orders"}).await(t, len(want)))
	require.Len(t, franz.ReadAll(t, c, "orders"), len(want))
}
