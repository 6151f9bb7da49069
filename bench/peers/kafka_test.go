package peers

import (
	"context"
	"flag"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// kafka returns Apache Kafka, which needs Java, and Maven or KAFKA_CLASSPATH for its jars. The benchmarks of a run
// share one cluster, and each uses its own topic. BenchmarkFailover starts a separate cluster.
func kafka() system {
	return system{
		name:      "kafka-rf3",
		guarantee: "on 3 of 3 brokers, each a process, written to files; not synced",
		skipReason: func() string {
			if _, err := classpath(); err != nil {
				return err.Error()
			}
			return ""
		},
		start: func(tb testing.TB, partitions int) cluster { return newTopic(tb, warmKafka(tb), partitions) },
	}
}

// warmPartitions gives each broker two partitions to lead while it warms up.
const warmPartitions = 6

// kafkaWarmUp is how long Kafka is under load before anything is measured. On two cores, its JIT compilers take about
// that long, and until then Kafka is up to ten times slower.
var kafkaWarmUp = flag.Duration("kafka-warm-up", 3*time.Minute, "how long Apache Kafka's JIT compiler is warmed up")

// warmKafka returns the shared cluster. The first call starts it and warms it up.
func warmKafka(tb testing.TB) *kafkaNodes {
	sharedKafka.mu.Lock()
	defer sharedKafka.mu.Unlock()
	if sharedKafka.nodes == nil {
		k := startKafka(tb, atEnd)
		for end := time.Now().Add(*kafkaWarmUp); time.Now().Before(end); {
			warmUpOnce(tb, newTopic(tb, k, warmPartitions))
		}
		sharedKafka.nodes = k
	}
	return sharedKafka.nodes
}

// warmUpOnce gives Kafka about twenty seconds of every kind of request that the benchmarks send, and deletes the topic.
func warmUpOnce(tb testing.TB, s *kafkaAPICluster) {
	defer s.close()
	stop := s.consume(tb, []int{0, 1, 2, 3, 4, 5}, func(int) {})
	defer stop()
	values := jsonOrders()
	for _, codec := range []kgo.CompressionCodec{kgo.NoCompression(), kgo.SnappyCompression(), kgo.Lz4Compression(), kgo.ZstdCompression()} {
		p := kgoProducer{s.client(tb, kgo.ProducerBatchCompression(codec))}
		require.NoError(tb, p.sendInTurns(values, 40_000))
		for end := time.Now().Add(time.Second); time.Now().Before(end); {
			require.NoError(tb, p.sendOne(values[0]))
		}
		p.close()
	}
	producers := s.transactionalProducers(tb)
	transactFor(tb, producers, 12*time.Second)
	for _, p := range producers {
		p.close()
	}
}

var sharedKafka struct {
	mu     sync.Mutex
	nodes  *kafkaNodes
	topics int
}

// newTopic creates a topic and waits until it has its leaders and replicas.
func newTopic(tb testing.TB, k *kafkaNodes, partitions int) *kafkaAPICluster {
	sharedKafka.topics++
	s := &kafkaAPICluster{topic: fmt.Sprintf("orders-%d", sharedKafka.topics), addrs: k.addrs}
	client, err := kgo.NewClient(kgo.SeedBrokers(k.addrs...), kgo.MetadataMinAge(100*time.Millisecond))
	require.NoError(tb, err)
	admin := kadm.NewClient(client)
	require.Eventually(tb, func() bool {
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		defer cancel()
		brokers, err := admin.ListBrokers(ctx)
		if err != nil || len(brokers) < 3 {
			return false
		}
		_, err = admin.CreateTopic(ctx, int32(partitions), 3, nil, s.topic)
		return err == nil
	}, 3*time.Minute, 100*time.Millisecond, "Kafka does not start")
	require.Eventually(tb, func() bool { return s.insync(admin) }, 30*time.Second, 50*time.Millisecond)
	s.checkReplicas = func(tb testing.TB, _ int64) { require.True(tb, s.insync(admin), "a replica fell behind") }
	s.stop = func() {
		_, _ = admin.DeleteTopic(context.Background(), s.topic)
		client.Close()
	}
	return s
}

// insync reports whether all replicas of the topic are in sync.
func (c *kafkaAPICluster) insync(admin *kadm.Client) bool {
	topics, err := admin.ListTopics(context.Background(), c.topic)
	if err != nil || topics.Error() != nil {
		return false
	}
	for _, p := range topics[c.topic].Partitions {
		if p.Leader < 0 || len(p.ISR) < len(p.Replicas) {
			return false
		}
	}
	return len(topics[c.topic].Partitions) > 0
}
