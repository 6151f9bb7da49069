package clients

import (
	"context"
	"testing"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
)

// joinSarama returns a function that adds a sarama member, configured for the given Kafka version, to the group.
func joinSarama(version sarama.KafkaVersion, strategy sarama.BalanceStrategy) join {
	return func(t *testing.T, s memberConfig) (leave func()) {
		cfg := sarama.NewConfig()
		cfg.Version, cfg.ClientID = version, s.name
		cfg.Net.Proxy.Enable, cfg.Net.Proxy.Dialer = true, saramaDialer{s.link}
		cfg.Metadata.Retry.Backoff = interval
		cfg.Consumer.Offsets.Initial = sarama.OffsetOldest
		cfg.Consumer.Offsets.AutoCommit.Interval = interval
		cfg.Consumer.Group.Session.Timeout, cfg.Consumer.Group.Heartbeat.Interval = session, interval
		cfg.Consumer.Group.Rebalance.Retry.Backoff = interval
		cfg.Consumer.Group.Rebalance.GroupStrategies = []sarama.BalanceStrategy{strategy}
		cfg.Consumer.Group.InstanceId = s.instance
		g, err := sarama.NewConsumerGroup(s.addrs, group, cfg)
		require.NoError(t, err)
		ctx, stop := context.WithCancel(context.Background())
		done := make(chan struct{})
		go func() {
			defer close(done)
			for ctx.Err() == nil {
				_ = g.Consume(ctx, []string{topic}, saramaHandler{s}) // returns at each rebalance; the test checks the outcome
			}
		}()
		return func() {
			stop()
			<-done
			_ = g.Close()
		}
	}
}

type saramaHandler struct{ memberConfig memberConfig }

func (saramaHandler) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (saramaHandler) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (h saramaHandler) ConsumeClaim(s sarama.ConsumerGroupSession, c sarama.ConsumerGroupClaim) error {
	for {
		select {
		case m, ok := <-c.Messages():
			if !ok {
				return nil
			}
			h.memberConfig.onRecord(string(m.Value))
			s.MarkMessage(m, "")
		case <-s.Context().Done():
			return nil
		}
	}
}

// openSarama opens an idempotent producer with sarama.
func openSarama(t *testing.T, addrs []string, codec string) send {
	cfg := sarama.NewConfig()
	require.NoError(t, cfg.Producer.Compression.UnmarshalText([]byte(codec)))
	cfg.Producer.Idempotent, cfg.Net.MaxOpenRequests = true, 1
	cfg.Producer.RequiredAcks, cfg.Producer.Return.Successes = sarama.WaitForAll, true
	cfg.Producer.Retry.Max, cfg.Producer.Retry.Backoff = 100, interval
	p, err := sarama.NewSyncProducer(addrs, cfg)
	require.NoError(t, err)
	t.Cleanup(func() { p.Close() })
	return func(value string) error {
		_, _, err := p.SendMessage(&sarama.ProducerMessage{Topic: topic, Key: sarama.StringEncoder(value), Value: sarama.StringEncoder(value)})
		return err
	}
}
