package cleanup

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/internal/dev/testmain"
	"github.com/brokersim/brokersim/internal/sim/machine"
)

// deleteBefore deletes the records of orders-0 below an offset, as a client would.
func deleteBefore(ctx context.Context, cl *kgo.Client, offset int64, timeout time.Duration) (low int64, err error) {
	adm := kadm.NewClient(cl)
	adm.SetTimeoutMillis(int32(timeout.Milliseconds()))
	var offsets kadm.Offsets
	offsets.Add(kadm.Offset{Topic: "orders", At: offset})
	res, err := adm.DeleteRecords(ctx, offsets)
	if err != nil {
		return -1, err
	}
	one := res["orders"][0]
	return one.LowWatermark, one.Err
}

func earliest(t *testing.T, cl *kgo.Client) int64 {
	t.Helper()
	all, err := kadm.NewClient(cl).ListStartOffsets(t.Context(), "orders")
	require.NoError(t, err)
	o, _ := all.Lookup("orders", 0)
	require.NoError(t, o.Err)
	return o.Offset
}

// segments counts the segments of orders-0 on the disk of broker 1.
func segments(t *testing.T, c *brokertest.C) (n int) {
	t.Helper()
	names, err := machine.Of(c.Broker(1)).Disk.List("orders-0")
	require.NoError(t, err)
	for _, name := range names {
		if strings.HasSuffix(name, ".log") {
			n++
		}
	}
	return n
}

// Deleted records are gone for every client, and their files are removed at the
// next retention check, though nothing else would ever have removed them.
func TestDeletedRecordsAreGone(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, clustertest.Orders("segment.bytes=1024", "retention.ms=-1", "retention.bytes=-1"))
		p := clustertest.Producer(t, c, kgo.ProducerBatchCompression(kgo.NoCompression()))
		for i := range 10 {
			clustertest.Produce(t, p, fmt.Sprint(i, strings.Repeat("x", 400)))
		}
		for _, offset := range []int64{0, 3, 7, 3} {
			low, err := deleteBefore(t.Context(), p, offset, time.Second)
			require.NoError(t, err)
			require.Equal(t, max(offset, earliest(t, p)), low)
		}
		_, err := deleteBefore(t.Context(), p, 11, time.Second)
		require.ErrorIs(t, err, kerr.OffsetOutOfRange)
		require.Equal(t, "7", clustertest.Consume(t, c, 3)[0][:1])
		s := c.Partition("orders", 0)
		require.EqualValues(t, 7, s.LowWatermark)
		for _, r := range s.Replicas {
			require.Equal(t, []int64{7, 7}, []int64{r.LogStart, r.KnownStart}, "broker %d", r.Broker)
		}
		require.Equal(t, 5, segments(t, c))
		time.Sleep(6 * time.Minute)
		require.Equal(t, 2, segments(t, c), "the segments that begin at 6 and at 8")

		// When all records are deleted, the last segment remains until further records are written and deleted.
		low, err := deleteBefore(t.Context(), p, -1, time.Second)
		require.NoError(t, err)
		require.EqualValues(t, 10, low)
		require.Equal(t, low, earliest(t, p))
		time.Sleep(6 * time.Minute)
		require.Equal(t, 1, segments(t, c))
		clustertest.Produce(t, p, "last")
		require.Equal(t, []string{"last"}, clustertest.Consume(t, c, 1))
		moved := 0
		for _, e := range clustertest.Events(t, c) {
			if e.Kind == event.LogStartMoved {
				moved++
			}
		}
		require.Equal(t, 9, moved, "three times on three brokers")
	})
}

// A dead broker does not delay the response. A new replica begins at the leader's log start offset, which lies within a
// batch here.
func TestDeleteRecords_DoesNotWaitForDeadBroker(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, clustertest.Orders())
		p := clustertest.Producer(t, c, kgo.ProducerLinger(10*time.Millisecond))
		var batch []*kgo.Record
		for i := range 6 {
			batch = append(batch, kgo.StringRecord(fmt.Sprint(i)))
		}
		require.NoError(t, p.ProduceSync(t.Context(), batch...).FirstErr())
		dead := c.Followers("orders", 0)[0]
		require.NoError(t, dead.Kill())
		require.NoError(t, dead.Wipe())
		began := time.Now()
		low, err := deleteBefore(t.Context(), p, 4, time.Minute)
		require.NoError(t, err)
		require.EqualValues(t, 4, low)
		require.Less(t, time.Since(began), time.Second)
		require.NoError(t, dead.Start())
		c.Must(brokersim.FullISR())
		r, _ := c.Partition("orders", 0).Replica(dead.ID())
		require.Equal(t, []int64{4, 6}, []int64{r.LogStart, r.LEO})
		for _, b := range c.Brokers() {
			if b.ID() != dead.ID() {
				require.NoError(t, b.Stop())
			}
		}
		require.Equal(t, []string{"4", "5"}, clustertest.Consume(t, c, 2))
	})
}

// The leader waits for a paused replica until that broker's session or the request times out.
func TestDeleteRecords_WaitsForPausedReplica(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.KafkaTimings(), clustertest.Orders())
		silent := c.Followers("orders", 0)[1]
		p := clustertest.ClientWithout(t, c, silent, kgo.DefaultProduceTopic("orders"))
		clustertest.Produce(t, p, "a", "b", "c")
		silent.Pause()
		began := time.Now()
		_, err := deleteBefore(t.Context(), p, 1, 0)
		require.ErrorIs(t, err, kerr.RequestTimedOut)
		require.Less(t, time.Since(began), time.Second)
		_, err = deleteBefore(t.Context(), p, 2, 2*time.Second)
		require.ErrorIs(t, err, kerr.RequestTimedOut)
		require.InDelta(t, 2, time.Since(began).Seconds(), 0.5)
		require.EqualValues(t, 2, earliest(t, p), "the leader has deleted the records despite the timeout")
		low, err := deleteBefore(t.Context(), p, 2, time.Minute)
		require.NoError(t, err)
		require.EqualValues(t, 2, low)
		require.InDelta(t, 9, time.Since(began).Seconds(), 3, "when the session has ended")
		silent.Resume()
		c.Must(brokersim.FullISR())
		c.Must(func(s brokersim.Snapshot) (bool, string) {
			return s.Partitions[0].LowWatermark == 2, "a low watermark of 2"
		})
	})
}

// If the leader dies while a DeleteRecords request waits, the client retries at the next leader.
func TestDeleteRecordsAcrossAFailover(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, clustertest.Orders())
		p := clustertest.Producer(t, c)
		clustertest.Produce(t, p, "a", "b", "c")
		leader, cut := c.Leader("orders", 0), c.Followers("orders", 0)
		for _, b := range cut {
			c.Net().Cut([]brokersim.End{brokersim.B(leader.ID())}, []brokersim.End{brokersim.B(b.ID())})
		}
		answered := make(chan error, 1)
		go func() {
			_, err := deleteBefore(t.Context(), p, 2, 20*time.Second)
			answered <- err
		}()
		time.Sleep(100 * time.Millisecond)
		require.Empty(t, answered)
		require.NoError(t, leader.Kill())
		c.Heal()
		<-answered // the deletion may succeed or fail
		c.Must(brokersim.NewLeader("orders", 0, leader.ID()))
		time.Sleep(100 * time.Millisecond) // every broker knows the new leader by then
		low, err := deleteBefore(t.Context(), clustertest.Client(t, c), 2, 20*time.Second)
		require.NoError(t, err)
		require.EqualValues(t, 2, low)
		require.NotEqual(t, leader.ID(), c.Leader("orders", 0).ID())
		require.NoError(t, leader.Start())
		c.Must(brokersim.FullISR())
		require.Equal(t, []string{"c"}, clustertest.Consume(t, c, 1))
	})
}

// Records that a broker reported as deleted stay deleted after all brokers are killed, stopped or powered off.
func TestDeletedRecordsDoNotComeBack(t *testing.T) {
	ends := map[string]func(b *brokersim.Broker) error{
		"kill": (*brokersim.Broker).Kill, "power": (*brokersim.Broker).PowerOff, "stop": (*brokersim.Broker).Stop,
	}
	for name, end := range ends {
		for _, sync := range []string{"1", "9223372036854775807"} {
			t.Run(name+" flush="+sync, func(t *testing.T) {
				brokertest.Virtual(t, func(t *testing.T) {
					c := brokertest.Start(t, clustertest.Orders("flush.messages="+sync))
					p := clustertest.Producer(t, c)
					clustertest.Produce(t, p, clustertest.Values("v", 6)...)
					_, err := deleteBefore(t.Context(), p, 4, time.Second)
					require.NoError(t, err)
					for _, b := range c.Brokers() {
						require.NoError(t, end(b))
					}
					for _, b := range c.Brokers() {
						require.NoError(t, b.Start())
					}
					c.Must(brokersim.FullISR())
					clustertest.Produce(t, p, "more")
					require.GreaterOrEqual(t, earliest(t, p), int64(4))
					if name != "power" || sync == "1" {
						require.Equal(t, []string{"v-4", "v-5", "more"}, clustertest.Consume(t, c, 3))
					}
				})
			})
		}
	}
}

// Random faults happen while a client keeps deleting records. The partition
// never starts below an offset that a broker reported.
func TestDeleteRecords_UnderRandomFaults(t *testing.T) {
	for seed := range testmain.Seeds(1, 4) {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			brokertest.Virtual(t, func(t *testing.T) { deleteUnderRandomFaults(t, seed) })
		})
	}
}

func deleteUnderRandomFaults(t *testing.T, seed uint64) {
	c := brokertest.Start(t, brokersim.Seed(seed), clustertest.Orders("flush.messages=1", "segment.bytes=1024"))
	rng := rand.New(rand.NewPCG(seed, 7))
	p := clustertest.Producer(t, c)
	deleted, answered := int64(0), 0
	for range 25 {
		clustertest.Produce(t, p, clustertest.Values("v", 1+rng.IntN(4))...)
		b := c.Brokers()[rng.IntN(3)]
		hit := []func(){
			func() { _ = b.Kill() }, func() { _ = b.PowerOff() }, b.Pause, func() { b.Isolate() }, func() {},
		}[rng.IntN(5)]
		done := make(chan struct{})
		go func() {
			defer close(done)
			ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
			defer cancel()
			if low, err := deleteBefore(ctx, p, -1, 2*time.Second); err == nil {
				deleted = max(deleted, low)
				answered++
			}
		}()
		time.Sleep(time.Duration(rng.IntN(2000)) * time.Microsecond)
		hit()
		<-done
		if rng.IntN(3) > 0 {
			for _, b := range c.Brokers() { // all brokers die before the others are back
				if b.Process().Up() {
					require.NoError(t, b.Kill())
				}
			}
		}
		c.Heal()
		for _, b := range c.Brokers() {
			if b.Process() == brokersim.Paused {
				b.Resume()
			}
			if !b.Process().Up() {
				require.NoError(t, b.Start())
			}
		}
		c.Must(brokersim.FullISR())
		require.GreaterOrEqual(t, earliest(t, p), deleted)
		for _, r := range c.Partition("orders", 0).Replicas {
			require.GreaterOrEqual(t, r.LogStart, deleted, "broker %d", r.Broker)
		}
	}
	require.Greater(t, answered, 5)
	require.Empty(t, clustertest.UncleanElections(t, c))
}

// Deleted records stay deleted in a data directory, across clean shutdowns of the whole cluster.
func TestADirectoryRemembersWhatIsDeleted(t *testing.T) {
	dir := t.TempDir()
	for round := range int64(3) {
		ok := t.Run("", func(t *testing.T) {
			c := brokertest.Start(t, brokersim.DataDir(dir), clustertest.Orders())
			p := clustertest.Producer(t, c)
			require.Equal(t, round, earliest(t, p))
			clustertest.Produce(t, p, fmt.Sprint(2*round), fmt.Sprint(2*round+1))
			low, err := deleteBefore(t.Context(), p, round+1, 10*time.Second)
			require.NoError(t, err)
			require.Equal(t, round+1, low)
			require.Equal(t, fmt.Sprint(round+1), clustertest.Consume(t, c, 1)[0])
		})
		require.True(t, ok)
	}
}
