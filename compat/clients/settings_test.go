package clients

import (
	"context"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/segmentio/kafka-go"
	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
)

// The settings that docs/clients.md shows.

type saramaDialer struct{ link *brokersim.Link }

func (d saramaDialer) Dial(network, addr string) (net.Conn, error) {
	return d.link.Dial(context.Background(), network, addr)
}

func saramaSettings(link *brokersim.Link) *sarama.Config {
	const pause = 20 * time.Millisecond
	cfg := sarama.NewConfig()
	cfg.Net.Proxy.Enable, cfg.Net.Proxy.Dialer = true, saramaDialer{link}
	cfg.Metadata.Retry.Max, cfg.Metadata.Retry.Backoff = 500, pause
	cfg.Producer.Retry.Max, cfg.Producer.Retry.Backoff = 500, pause
	cfg.Producer.RequiredAcks, cfg.Producer.Return.Successes = sarama.WaitForAll, true
	cfg.Consumer.Retry.Backoff, cfg.Consumer.Group.Rebalance.Retry.Backoff = pause, pause
	cfg.Consumer.Offsets.Initial = sarama.OffsetOldest
	return cfg
}

func kafkaGoWriter(t *testing.T, link *brokersim.Link, topic string) *kafka.Writer {
	const pause = 20 * time.Millisecond
	transport := &kafka.Transport{Dial: link.Dial, MetadataTTL: 10 * pause}
	w := &kafka.Writer{
		Addr: kafka.TCP(link.Addrs()...), Topic: topic, Transport: transport,
		RequiredAcks: kafka.RequireAll, // by default it waits for no ack at all
		BatchTimeout: time.Millisecond, // and a second for more records
		WriteTimeout: 2 * time.Second, MaxAttempts: 500, WriteBackoffMin: pause, WriteBackoffMax: pause,
	}
	t.Cleanup(func() { w.Close(); transport.CloseIdleConnections() })
	return w
}

func kafkaGoReader(t *testing.T, link *brokersim.Link, group, topic string) *kafka.Reader {
	const pause = 20 * time.Millisecond
	r := kafka.NewReader(kafka.ReaderConfig{
		Brokers: link.Addrs(), GroupID: group, Topic: topic,
		Dialer:  &kafka.Dialer{DialFunc: link.Dial, Timeout: 2 * time.Second},
		MaxWait: 500 * time.Millisecond, JoinGroupBackoff: pause, ReadBackoffMin: pause, ReadBackoffMax: pause,
	})
	t.Cleanup(func() { r.Close() })
	return r
}

// A clientStarter starts a producer, and a consumer that calls onRecord for each record until the test ends.
type clientStarter func(t *testing.T, link *brokersim.Link, onRecord func(string)) send

func useSarama(t *testing.T, link *brokersim.Link, onRecord func(string)) send {
	p, err := sarama.NewSyncProducer(link.Addrs(), saramaSettings(link))
	require.NoError(t, err)
	g, err := sarama.NewConsumerGroup(link.Addrs(), group, saramaSettings(link))
	require.NoError(t, err)
	t.Cleanup(func() { p.Close(); g.Close() })
	loopUntilTestEnds(t, func() { _ = g.Consume(t.Context(), []string{topic}, saramaHandler{memberConfig{onRecord: onRecord}}) })
	return func(value string) error {
		_, _, err := p.SendMessage(&sarama.ProducerMessage{Topic: topic, Value: sarama.StringEncoder(value)})
		return err
	}
}

// useKafkaGo returns a clientStarter for kafka-go. If group is empty, the consumer reads without a group.
func useKafkaGo(group string) clientStarter {
	return func(t *testing.T, link *brokersim.Link, onRecord func(string)) send {
		w, r := kafkaGoWriter(t, link, topic), kafkaGoReader(t, link, group, topic)
		loopUntilTestEnds(t, func() {
			if m, err := r.FetchMessage(t.Context()); err == nil {
				onRecord(string(m.Value))
				_ = r.CommitMessages(t.Context(), m)
			}
		})
		return func(value string) error { return w.WriteMessages(t.Context(), kafka.Message{Value: []byte(value)}) }
	}
}

func loopUntilTestEnds(t *testing.T, step func()) {
	var loop sync.WaitGroup
	t.Cleanup(loop.Wait)
	loop.Go(func() {
		for t.Context().Err() == nil {
			step()
		}
	})
}

// testWithFault returns a test in which one record is written and read before a fault, and one after it.
func (use clientStarter) testWithFault(fault func(*brokertest.C)) func(*testing.T) {
	return func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Topic(topic, 1, 3))
		var read sync.Map
		send := use(t, c.Client("shop"), func(value string) { read.Store(value, true) })
		pass := func(value string) {
			require.NoError(t, send(value))
			c.Eventually(value, func() bool { _, ok := read.Load(value); return ok })
		}
		pass("the first record")
		fault(c)
		pass("the second record")
	}
}

func killLeader(c *brokertest.C) { c.Leader(topic, 0).Kill() }

func TestSettings_SurviveLeaderKill(t *testing.T) {
	t.Run("sarama", clientStarter(useSarama).testWithFault(killLeader))
	t.Run("kafka-go", useKafkaGo(group).testWithFault(killLeader))
}

// Under go test, sarama cannot run in virtual time, because it holds a per-broker mutex while it waits for a response. A
// kafka-go group member does the same on the connection that its commits and heartbeats share, so the group case has no
// fault. exact_test.go has the cases that need "brokersim test".
func TestKafkaGoInVirtualTime(t *testing.T) {
	t.Run("in a group", func(t *testing.T) {
		brokertest.Virtual(t, useKafkaGo(group).testWithFault(func(*brokertest.C) { time.Sleep(10 * time.Second) }))
	})
	for name, fault := range map[string]func(*brokertest.C){
		"kill":    killLeader,
		"power":   func(c *brokertest.C) { c.Leader(topic, 0).PowerOff() },
		"latency": func(c *brokertest.C) { c.Client("shop").Latency(20*time.Millisecond, 0) },
	} {
		t.Run(name, func(t *testing.T) { brokertest.Virtual(t, useKafkaGo("").testWithFault(fault)) })
	}
}
