package clients

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
)

// joinFranz returns a join with franz-go.
func joinFranz(opts ...kgo.Opt) join {
	return func(t *testing.T, s seat) (leave func()) {
		cl, err := kgo.NewClient(append([]kgo.Opt{
			kgo.SeedBrokers(s.addrs...), kgo.Dialer(s.link.Dial), kgo.ClientID(s.name),
			kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()),
			kgo.SessionTimeout(session), kgo.HeartbeatInterval(beat), kgo.MetadataMinAge(beat), kgo.AutoCommitMarks(),
		}, append(opts, instance(s)...)...)...)
		require.NoError(t, err)
		ctx, stop := context.WithCancel(context.Background())
		done := make(chan struct{})
		go func() {
			defer close(done)
			for ctx.Err() == nil {
				cl.PollFetches(ctx).EachRecord(func(r *kgo.Record) {
					s.note(string(r.Value))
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
	cl, err := kgo.NewClient(kgo.SeedBrokers(addrs...), kgo.DefaultProduceTopic(topic), kgo.MetadataMinAge(beat), kgo.AlwaysRetryEOF(),
		kgo.ProducerBatchCompression(codecs[codec]))
	require.NoError(t, err)
	t.Cleanup(cl.Close)
	return func(value string) error {
		return cl.ProduceSync(context.Background(), &kgo.Record{Key: []byte(value), Value: []byte(value)}).FirstErr()
	}
}

func instance(s seat) []kgo.Opt {
	if s.instance == "" {
		return nil
	}
	return []kgo.Opt{kgo.InstanceID(s.instance)}
}
