package clients

import (
	"context"
	"testing"
	"time"

	"github.com/segmentio/kafka-go"
	"github.com/stretchr/testify/require"
)

// joinKafkaGo is a join with kafka-go's Reader.
func joinKafkaGo(t *testing.T, s seat) (leave func()) {
	r := kafka.NewReader(kafka.ReaderConfig{
		Brokers: s.addrs, GroupID: group, Topic: topic, StartOffset: kafka.FirstOffset,
		Dialer:         &kafka.Dialer{ClientID: s.name, DialFunc: s.link.Dial},
		SessionTimeout: session, HeartbeatInterval: beat, JoinGroupBackoff: beat, ReadBackoffMin: beat, ReadBackoffMax: beat, MaxWait: beat,
	})
	ctx, stop := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		for ctx.Err() == nil {
			m, err := r.FetchMessage(ctx)
			if err == nil {
				s.note(string(m.Value))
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
		BatchTimeout: time.Millisecond, WriteBackoffMin: beat, WriteBackoffMax: beat, Transport: &kafka.Transport{MetadataTTL: beat},
	}
	if codec != "none" {
		require.NoError(t, w.Compression.UnmarshalText([]byte(codec)))
	}
	t.Cleanup(func() { w.Close() })
	return func(value string) error {
		return w.WriteMessages(context.Background(), kafka.Message{Key: []byte(value), Value: []byte(value)})
	}
}
