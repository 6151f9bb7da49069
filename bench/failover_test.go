package bench

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/event"
)

// BenchmarkFailover measures how long a client cannot write to a partition whose leader fails. It uses default
// settings, three brokers, six partitions, replication factor three, real time and TCP. The leader fails under a load
// of one record per millisecond. The time runs until the first ack of a record that was sent after the failure to one
// of that leader's partitions.
//
//   - by=death kills the broker, and the coordinator notices that its port refuses connections.
//   - by=silence kills it while it is cut off from the coordinator, which must wait for the session timeout.
//   - by=power-loss closes no connection, neither the coordinator's nor the client's. The client's own timeouts then
//     matter: here 300 ms for a produce request, plus 500 ms for its response.
func BenchmarkFailover(b *testing.B) {
	kill := (*brokersim.Broker).Kill
	for _, way := range []struct {
		name string
		loss brokerFault
		opts []kgo.Opt
	}{
		{"by=death/client=tuned", brokerFault{end: kill}, tuned()},
		{"by=death/client=default", brokerFault{end: kill}, nil},
		{"by=silence/client=tuned", brokerFault{end: kill, isolated: true}, tuned()},
		{"by=silence/client=default", brokerFault{end: kill, isolated: true}, nil},
		{"by=power-loss/client=tuned", brokerFault{end: (*brokersim.Broker).PowerOff}, append(tuned(),
			kgo.ProduceRequestTimeout(300*time.Millisecond), kgo.RequestTimeoutOverhead(500*time.Millisecond))},
	} {
		b.Run(way.name, func(b *testing.B) { failover(b, way.loss, way.opts) })
	}
}

// A brokerFault describes how a broker fails.
type brokerFault struct {
	end      func(*brokersim.Broker) error
	isolated bool // cut the broker off from the coordinator first
}

func (f brokerFault) inject(c *brokertest.C, broker *brokersim.Broker) error {
	if f.isolated {
		c.Net().Cut([]brokersim.End{brokersim.B(broker.ID())}, []brokersim.End{brokersim.Q(1), brokersim.Q(2), brokersim.Q(3)})
	}
	return f.end(broker)
}

func failover(b *testing.B, loss brokerFault, opts []kgo.Opt) {
	c := brokertest.Start(b, brokersim.Topic(topic, 6, 3))
	l := startLoad(b, c, opts...)
	l.firstAfter(b, time.Now(), []int32{0, 1, 2, 3, 4, 5})

	var whole, sinceFencing []time.Duration
	var phases phases
	for b.Loop() {
		victim := c.Leader(topic, 0)
		before := c.Snapshot()
		crash := time.Now()
		require.NoError(b, loss.inject(c, victim))
		first := l.firstAfter(b, crash, ledBy(before, victim.ID()))
		whole = append(whole, first.acked.Sub(crash))
		f := findFailover(b, c, before.Seq, victim.ID(), first.partition)
		sinceFencing = append(sinceFencing, first.acked.Sub(f.fenced))
		phases.add(crash, f, first.acked)

		b.StopTimer()
		c.Heal()
		require.NoError(b, victim.Start())
		c.Must(brokersim.FullISR())
		l.clearAcks()
		b.StartTimer()
	}
	l.close(b)
	slices.Sort(whole)
	slices.Sort(sinceFencing)
	b.ReportMetric(ms(quantile(whole, 0.5)), "p50-ms")
	b.ReportMetric(ms(whole[len(whole)-1]), "max-ms")
	b.ReportMetric(ms(quantile(sinceFencing, 0.5)), "fencing-to-ack-p50-ms")
	phases.report(b)
}

func ledBy(s brokersim.Snapshot, broker int32) (partitions []int32) {
	for _, p := range s.Partitions {
		if p.Leader == broker {
			partitions = append(partitions, p.Partition)
		}
	}
	return partitions
}

// BenchmarkNoSpuriousFencing checks that CPU starvation does not get a live broker fenced. It keeps every core busy
// for thirty seconds while a client produces.
func BenchmarkNoSpuriousFencing(b *testing.B) {
	for b.Loop() {
		c := brokertest.Start(b, brokersim.Topic(topic, 6, 3))
		l := startLoad(b, c, tuned()...)
		since := c.Snapshot().Seq
		spin(30 * time.Second)
		b.StopTimer()
		fenced := 0
		for _, e := range eventsSince(c, since) {
			if e.Kind == event.BrokerFenced {
				fenced++
				b.Log(event.Narrate(e))
			}
		}
		require.Zero(b, fenced, "a live broker was fenced")
		l.close(b)
		b.StartTimer()
	}
}
