package datadir

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

// A client that starts before the cluster and retries until its record is written neither disturbs the startup nor
// auto-creates the topic.
func TestNew_UndisturbedByRetryingClient(t *testing.T) {
	start := func(topic string, opts ...brokersim.Option) {
		port := clustertest.FreePorts(t, 3)
		client, err := kgo.NewClient(kgo.SeedBrokers(fmt.Sprintf("127.0.0.1:%d", port)), kgo.DefaultProduceTopic(topic),
			kgo.AllowAutoTopicCreation(), kgo.UnknownTopicRetries(-1), kgo.AlwaysRetryEOF(),
			kgo.MetadataMinAge(10*time.Millisecond), kgo.RetryBackoffFn(func(int) time.Duration { return time.Millisecond }))
		require.NoError(t, err)
		defer client.Close()
		written := make(chan error, 1)
		go func() { written <- client.ProduceSync(t.Context(), kgo.StringRecord("early")).FirstErr() }()

		c, err := brokersim.New(t.Context(), append(opts, brokersim.Ports(port))...)
		require.NoError(t, err)
		defer c.Close()
		require.NoError(t, <-written)
		_, last := c.Snapshot().Partition(topic, 2)
		require.True(t, last, "%s has the partitions that were asked for", topic)
	}
	for range 20 {
		start("orders", brokersim.Topic("orders", 3, 3))
	}
	persistent := []brokersim.Option{brokersim.DataDir(t.TempDir())}
	for i := range 3 { // each start has one topic more than the directory
		topic := fmt.Sprintf("orders-%d", i)
		persistent = append(persistent, brokersim.Topic(topic, 3, 3))
		start(topic, persistent...)
	}
}
