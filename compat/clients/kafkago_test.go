package clients

import (
	"context"
	"testing"
	"time"

	"github.com/segmentio/kafka-go"
	"github.com/stretchr/testify/require"
)

// joinKafkaGo adds a kafka-go Reader to the group.
func joinKafkaGo(t *testing.T, s memberConfig) (leave func()) {
	r := kafka.NewReader(kafka.ReaderConfig{
		Brokers: s.addrs, GroupID: group, Topic: topic, StartOffset: kafka.FirstOffset,
		Dialer:         &kafka.Dialer{ClientID: s.name, DialFunc: s.link.Dial},
		SessionTimeout: session, HeartbeatInterval: interval, JoinGroupBackoff: interval, ReadBackoffMin: interval, ReadBackoffMax: interval, MaxWait: interval,
	})
	ctx, stop := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		for ctx.Err() == nil {
			m, err := r.FetchMessage(ctx)
			if err == nil {
				s.onRecord(string(m.Value))
				_ = r.CommitMessages(ctx, m) // ReadMessage would commit first, and forget the record if that fails
			}
		}
	}()
	return func() {
		stop()
		<-done
		_ = r.Close()
	}
}

// openKafkaGo opens a producer with kafka-go's Writer. It is not idempotent: a record that is sent
// again can be there twice.
func openKafkaGo(t *testing.T, addrs []string, codec string) send {
	w := &kafka.Writer{
		Addr: kafka.TCP(addrs...), Topic: topic, Balancer: &kafka.Hash{}, RequiredAcks: kafka.RequireAll, MaxAttempts: 100,
		BatchTimeout: time.Millisecond, WriteBackoffMin: interval, WriteBackoffMax: interval, Transport: &kafka.Transport{MetadataTTL: interval},
	}
	if codec != "none" {
		require.NoError(t, w.Compression.UnmarshalText([]byte(codec)))
	}
	t.Cleanup(func() { w.Close() })
	return func(value string) error {
		return w.WriteMessages(context.Background(), kafka.Message{Key: []byte(value), Value: []byte(value)})
	}
}
