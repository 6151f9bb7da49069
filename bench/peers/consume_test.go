package peers

import (
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
)

// The topic that BenchmarkConsume reads.
const (
	consumedPartitions = 10
	consumedSize       = 1 << 10
	consumedRecords    = 128 << 10
)

// backlogReadings is how often an operation reads the backlog. One reading takes a tenth of a second, so one garbage
// collection more or less would decide the result.
const backlogReadings = 6

// BenchmarkConsume measures how many records of 1 KiB per second consumers receive from ten partitions, which they
// divide among themselves. An operation reads a backlog of 128 MiB several times, or 128 MiB from the tail.
//
// With from=old, new consumers read a backlog in segments of 2 MiB, and the time includes their connecting. Files are in
// the page cache; BenchmarkFetch in bench has a cold cache. With from=tail, the consumers keep up with a producer
// that sends as fast as it can, so the figure includes the producer's work.
func BenchmarkConsume(b *testing.B) {
	for _, from := range []struct {
		name    string
		measure func(b *testing.B, c cluster, consumers int)
	}{{"old", consumeOld}, {"tail", consumeTail}} {
		for _, consumers := range []int{1, 10} {
			name := fmt.Sprintf("from=%s/consumers=%d", from.name, consumers)
			b.Run(name+"/on=memory", func(b *testing.B) {
				usedHeap.runEach(b, []system{kfakeInMemory(), brokersimSystem(3, "memory"), nats("memory")}, consumedPartitions,
					func(b *testing.B, c cluster) { from.measure(b, c, consumers) })
			})
			b.Run(name+"/on=disk", func(b *testing.B) {
				usedHeap.runEach(b, []system{kfakeOnDisk(), brokersimSystem(3, "disk"), nats("disk"), kafka()}, consumedPartitions,
					func(b *testing.B, c cluster) {
						touchPageCache(b, consumedRecords*consumedSize)
						from.measure(b, c, consumers)
					})
			})
		}
	}
}

func consumeOld(b *testing.B, c cluster, consumers int) {
	if s, ok := c.(*kafkaAPICluster); ok {
		s.setTopicConfig(b, "segment.bytes", fmt.Sprint(2<<20))
	}
	p := c.producer(b)
	require.NoError(b, p.send(payload(consumedSize), consumedRecords))
	p.close()
	c.requireRecords(b, consumedRecords)
	readBacklog := func() time.Duration {
		before := cpuTime(b)
		r := startReaders(b, c, consumers)
		r.await(b, consumedRecords)
		cpu := cpuTime(b) - before
		b.StopTimer()
		defer b.StartTimer()
		r.stop()
		return cpu
	}
	readBacklog() // for the page cache and the buffers
	var cpu time.Duration
	for b.Loop() {
		for range backlogReadings {
			cpu += readBacklog()
		}
	}
	reportRate(b, backlogReadings*consumedRecords, cpu)
}

func consumeTail(b *testing.B, c cluster, consumers int) {
	p, r := c.producer(b), startReaders(b, c, consumers)
	defer p.close()
	defer r.stop()
	value, sent := payload(consumedSize), int64(0)
	sendAndAwait := func(records int) {
		require.NoError(b, p.send(value, records))
		sent += int64(records)
		r.await(b, sent)
	}
	sendAndAwait(consumedRecords / 8)
	before := cpuTime(b)
	for b.Loop() {
		sendAndAwait(consumedRecords)
	}
	reportRate(b, consumedRecords, cpuTime(b)-before)
	c.requireRecords(b, sent)
}

// readers are the consumers of a topic, with the number of records that they have received.
type readers struct {
	stops    []func()
	received atomic.Int64
	wanted   atomic.Int64
	reached  chan struct{} // gets a value when received has reached wanted
}

func startReaders(b *testing.B, c cluster, consumers int) *readers {
	r := &readers{reached: make(chan struct{}, 1)}
	for i := range consumers {
		var partitions []int
		for p := i; p < consumedPartitions; p += consumers {
			partitions = append(partitions, p)
		}
		r.stops = append(r.stops, c.consume(b, partitions, r.count))
	}
	return r
}

func (r *readers) count(records int) {
	if r.received.Add(int64(records)) >= r.wanted.Load() {
		select {
		case r.reached <- struct{}{}:
		default:
		}
	}
}

// await waits until the readers have received exactly this many records in all.
func (r *readers) await(b *testing.B, records int64) {
	r.wanted.Store(records)
	for timeout := time.After(time.Minute); r.received.Load() < records; {
		select {
		case <-r.reached:
		case <-timeout:
			b.Fatalf("the consumers have received %d of %d records", r.received.Load(), records)
		}
	}
	require.Equal(b, records, r.received.Load())
}

func (r *readers) stop() {
	for _, stop := range r.stops {
		stop()
	}
}

func (c *kafkaAPICluster) setTopicConfig(b *testing.B, name, value string) {
	client := c.client(b)
	defer client.Close()
	altered, err := kadm.NewClient(client).AlterTopicConfigs(b.Context(), []kadm.AlterConfig{{Name: name, Value: &value}}, c.topic)
	require.NoError(b, err)
	require.NoError(b, altered[0].Err)
}
