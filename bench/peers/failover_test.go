package peers

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
)

// BenchmarkFailover measures how long writes are unavailable after the leader's node crashes, with each system's
// default settings, three nodes and three replicas. An operation is one crash: SIGKILL for a process, or Kill for a
// brokersim broker, whose port then also refuses connections. The time runs until the ack of the first record that is
// produced after the crash.
//
// In brokersim-rf3, the coordinator notices the closed port. In brokersim-rf3-unseen, the broker is cut off first, so
// the coordinator waits for the session timeout. client=tuned looks for the new leader every 20 ms, and client=default
// is kgo with its 5 seconds between metadata refreshes. NATS uses its own client, connected to a surviving server. It
// resends after 100 ms when tuned, and after 5 seconds by default.
func BenchmarkFailover(b *testing.B) {
	pause := 20 * time.Millisecond
	tuned := []kgo.Opt{kgo.MetadataMinAge(pause), kgo.RetryBackoffFn(func(int) time.Duration { return pause })}
	b.Run("client=tuned", func(b *testing.B) { failovers(b, tuned, 100*time.Millisecond) })
	b.Run("client=default", func(b *testing.B) { failovers(b, nil, 0) })
}

// A crasher is a system whose leader the benchmark can crash and restore.
type crasher interface {
	start(tb testing.TB)
	sendOne() error // produces a record and waits for its ack, through a failover if necessary
	crash(tb testing.TB)
	repair(tb testing.TB) // before the next crash
	close(tb testing.TB)
}

func failovers(b *testing.B, opts []kgo.Opt, ackTimeout time.Duration) {
	for _, sys := range []struct {
		name string
		crasher
	}{
		{"brokersim-rf3", &brokersimCrash{opts: opts}},
		{"brokersim-rf3-unseen", &brokersimCrash{opts: opts, unseen: true}},
		{"nats-r3", &natsCrash{ackTimeout: ackTimeout}},
		{"kafka-rf3", &kafkaCrash{opts: opts}},
	} {
		b.Run("system="+sys.name, func(b *testing.B) { failover(b, sys.crasher) })
	}
}

func failover(b *testing.B, c crasher) {
	c.start(b)
	defer c.close(b)
	var took time.Duration
	crashed := false
	for b.Loop() {
		b.StopTimer()
		if crashed {
			c.repair(b)
		}
		for end := time.Now().Add(500 * time.Millisecond); time.Now().Before(end); {
			require.NoError(b, c.sendOne())
		}
		b.StartTimer()
		began := time.Now()
		c.crash(b)
		require.NoError(b, c.sendOne())
		took += time.Since(began)
		crashed = true
	}
	b.ReportMetric(float64(took)/float64(time.Millisecond)/float64(b.N), "ms/failover")
}

// brokersimCrash kills a brokersim broker.
type brokersimCrash struct {
	opts   []kgo.Opt
	unseen bool
	c      *brokertest.C
	client *kgo.Client
	victim *brokersim.Broker
}

func (c *brokersimCrash) start(tb testing.TB) {
	c.c = brokertest.Start(tb, discardLogs, brokersim.Topic(topic, 1, 3))
	s := &kafkaAPICluster{topic: topic, addrs: c.c.Addrs()}
	c.client = s.client(tb, c.opts...)
}

func (c *brokersimCrash) sendOne() error { return kgoProducer{c.client}.sendOne([]byte("order")) }

func (c *brokersimCrash) crash(tb testing.TB) {
	c.victim = c.c.Leader(topic, 0)
	if c.unseen {
		c.c.Net().Cut([]brokersim.End{brokersim.B(c.victim.ID())}, []brokersim.End{brokersim.Q(1), brokersim.Q(2), brokersim.Q(3)})
	}
	require.NoError(tb, c.victim.Kill())
}

func (c *brokersimCrash) repair(tb testing.TB) {
	c.c.Heal()
	require.NoError(tb, c.victim.Start())
	c.c.Must(brokersim.FullISR())
}

func (c *brokersimCrash) close(testing.TB) { c.client.Close() }

// kafkaCrash kills the process of an Apache Kafka node. It starts its own cluster, because a restarted node of the
// shared one would run the other benchmarks with a cold JIT compiler.
type kafkaCrash struct {
	opts   []kgo.Opt
	nodes  *kafkaNodes
	topic  *kafkaAPICluster
	client *kgo.Client
	victim int
}

func (k *kafkaCrash) start(tb testing.TB) {
	if why := kafka().skipReason(); why != "" {
		tb.Skipf("kafka-rf3 is left out: %s", why)
	}
	k.nodes = startKafka(tb, tb.Cleanup)
	k.topic = newTopic(tb, k.nodes, 1)
	k.client = k.topic.client(tb, k.opts...)
}

func (k *kafkaCrash) sendOne() error { return kgoProducer{k.client}.sendOne([]byte("order")) }

func (k *kafkaCrash) crash(tb testing.TB) {
	topics, err := kadm.NewClient(k.client).ListTopics(context.Background(), k.topic.topic)
	require.NoError(tb, err)
	k.victim = int(topics[k.topic.topic].Partitions[0].Leader) - 1
	k.nodes.processes[k.victim].kill()
}

// repair starts the node again and waits until it is in sync.
func (k *kafkaCrash) repair(tb testing.TB) {
	k.nodes.processes[k.victim].end()
	k.nodes.processes[k.victim] = k.nodes.run(tb, k.victim)
	admin := kadm.NewClient(k.client)
	require.Eventually(tb, func() bool { return k.topic.insync(admin) }, 3*time.Minute, 100*time.Millisecond)
}

func (k *kafkaCrash) close(testing.TB) {
	k.client.Close()
	k.topic.close()
}
