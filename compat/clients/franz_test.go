package clients

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
)

// joinFranz returns a function that adds a franz-go member to the group.
func joinFranz(opts ...kgo.Opt) join {
	return func(t *testing.T, s memberConfig) (leave func()) {
		cl, err := kgo.NewClient(append([]kgo.Opt{
			kgo.SeedBrokers(s.addrs...), kgo.Dialer(s.link.Dial), kgo.ClientID(s.name),
			kgo.WithContext(t.Context()), // otherwise the cleanup of a killed member tries for 30 seconds to leave the group
			kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()),
			kgo.SessionTimeout(session), kgo.HeartbeatInterval(interval), kgo.MetadataMinAge(interval), kgo.AutoCommitMarks(),
		}, append(opts, instance(s)...)...)...)
		require.NoError(t, err)
		ctx, stop := context.WithCancel(t.Context())
		done := make(chan struct{})
		go func() {
			defer close(done)
			for ctx.Err() == nil {
				cl.PollFetches(ctx).EachRecord(func(r *kgo.Record) {
					s.onRecord(string(r.Value))
					cl.MarkCommitRecords(r)
				})
			}
		}()
		return func() {
			stop()
			<-done
			cl.Close() // commits what is marked
		}
	}
}

// openFranz opens a producer with franz-go, which is idempotent.
func openFranz(t *testing.T, addrs []string, codec string) send {
	codecs := map[string]kgo.CompressionCodec{
		"none": kgo.NoCompression(), "gzip": kgo.GzipCompression(), "snappy": kgo.SnappyCompression(), "lz4": kgo.Lz4Compression(), "zstd": kgo.ZstdCompression(),
	}
	cl, err := kgo.NewClient(kgo.SeedBrokers(addrs...), kgo.DefaultProduceTopic(topic), kgo.MetadataMinAge(interval), kgo.AlwaysRetryEOF(),
		kgo.ProducerBatchCompression(codecs[codec]))
	require.NoError(t, err)
	t.Cleanup(cl.Close)
	return func(value string) error {
		return cl.ProduceSync(context.Background(), &kgo.Record{Key: []byte(value), Value: []byte(value)}).FirstErr()
	}
}

func instance(s memberConfig) []kgo.Opt {
	if s.instance == "" {
		return nil
	}
	return []kgo.Opt{kgo.InstanceID(s.instance)}
}
