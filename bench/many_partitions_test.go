package bench

import (
	"context"
	"fmt"
	"runtime"
	"runtime/debug"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/event"
)

// BenchmarkManyPartitions measures the cost of many partitions, with three brokers and replication factor three, in
// memory. An operation runs these steps on a new cluster:
//
//  1. Create the topic, and wait until every partition has a full ISR and a serving leader (create-ms).
//  2. Leave the cluster idle (heap-MiB; with ten thousand partitions also idle-%, of one core).
//  3. Write 1 KiB records evenly to all partitions (records/s).
//  4. Kill one broker (leaders-ms, from its fencing until other leaders serve all its partitions).
func BenchmarkManyPartitions(b *testing.B) {
	for _, n := range []int{10, 100, 1_000, 10_000} {
		b.Run(fmt.Sprintf("partitions=%d", n), func(b *testing.B) { manyPartitions(b, n, n == 10_000) })
	}
}

func manyPartitions(b *testing.B, n int, measureIdle bool) {
	var created, leaders time.Duration
	var heap, idle, rate float64
	for b.Loop() {
		before := liveHeap()
		c := startLarge(b)
		began := time.Now()
		if err := c.CreateTopic(topic, n, 3); err != nil {
			_ = c.Close()
			b.Fatalf("cannot create %d partitions: %v", n, err)
		}
		must(b, c, brokersim.FullISR())
		created += time.Since(began)

		heap += float64(liveHeap()-before) / (1 << 20)
		if measureIdle {
			idle += idleLoad()
		}
		rate += evenLoad(b, c, n)
		leaders += killOneLeader(b, c)
		require.NoError(b, c.Close())
	}
	count := float64(b.N)
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(ms(created)/count, "create-ms")
	b.ReportMetric(heap/count, "heap-MiB")
	if measureIdle {
		b.ReportMetric(100*idle/count, "idle-%")
	}
	b.ReportMetric(rate/count, "records/s")
	b.ReportMetric(ms(leaders)/count, "leaders-ms")
}

// startLarge starts a cluster whose event log can hold the burst of events that thousands of partitions cause.
func startLarge(b *testing.B) *brokersim.Cluster {
	c, err := brokersim.New(b.Context(), discardLogs, brokersim.EventCapacity(1<<16))
	require.NoError(b, err)
	return c
}

func must(b *testing.B, c *brokersim.Cluster, cond brokersim.Cond) {
	ctx, cancel := context.WithTimeout(b.Context(), 30*time.Second)
	defer cancel()
	require.NoError(b, c.Wait(ctx, cond))
}

// idleLoad returns the share of one core that the process uses while there are no client requests.
func idleLoad() float64 {
	debug.FreeOSMemory()   // otherwise the runtime would release an earlier cluster's memory during the measurement
	sleep(6 * time.Second) // skip the checkpoint that follows the topic's creation
	before, began := cpuTime(), time.Now()
	sleep(5 * time.Second) // with one checkpoint and several ticks
	return float64(cpuTime()-before) / float64(time.Since(began))
}

// evenLoad writes to the partitions round-robin, and returns the acknowledged records per second.
func evenLoad(b *testing.B, c *brokersim.Cluster, partitions int) float64 {
	const records = 200_000
	client := newClient(b, c, kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchCompression(kgo.NoCompression()))
	defer client.Close()
	value := make([]byte, 1<<10)
	warm := max(partitions, records/10)
	sendEvenly(b, client, value, partitions, warm)
	began := time.Now()
	sendEvenly(b, client, value, partitions, records)
	took := time.Since(began)
	sum := int64(0)
	for _, p := range c.Snapshot().Partitions {
		sum += p.HighWatermark
	}
	require.EqualValues(b, warm+records, sum)
	return records / took.Seconds()
}

func sendEvenly(b testing.TB, client *kgo.Client, value []byte, partitions, records int) {
	var failed error // promises are called one at a time
	for i := range records {
		client.Produce(context.Background(), &kgo.Record{Value: value, Partition: int32(i % partitions)}, func(_ *kgo.Record, err error) {
			if err != nil {
				failed = err
			}
		})
	}
	require.NoError(b, client.Flush(context.Background()))
	require.NoError(b, failed)
}

// killOneLeader kills a broker and returns the time from its fencing until every partition has a leader again.
func killOneLeader(b *testing.B, c *brokersim.Cluster) time.Duration {
	must(b, c, brokersim.FullISR()) // on a busy machine, a load can throw followers out of the ISR
	victim := c.Leader(topic, 0)
	since := c.Snapshot().Seq
	runtime.GC() // otherwise a collection of the load's garbage may run during the failover and dominate it
	fenced := make(chan time.Time, 1)
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	go func() {
		for e := range c.Events(ctx, since) {
			if e.Kind == event.BrokerFenced && e.Data["broker"] == victim.ID() {
				fenced <- time.Now()
				return
			}
		}
	}()
	require.NoError(b, victim.Kill())
	at := <-fenced
	must(b, c, othersLead(victim.ID()))
	return time.Since(at)
}

// othersLead holds when a broker other than gone leads each partition, in the partition's latest leader epoch.
func othersLead(gone int32) brokersim.Cond {
	return func(s brokersim.Snapshot) (bool, string) {
		for _, p := range s.Partitions {
			leader, ok := p.Replica(p.Leader)
			if p.Leader == gone || !ok || !leader.Leads || leader.LeaderEpoch != p.LeaderEpoch {
				return false, fmt.Sprintf("a leader of %s-%d", p.Topic, p.Partition)
			}
		}
		return true, ""
	}
}
