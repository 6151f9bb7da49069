package broker

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/broker/internal/fetch"
	"github.com/brokersim/brokersim/metadata"
)

// The values that the tests expect of package fetch.
const (
	newSessionEpoch   int32 = 0
	noSessionEpoch    int32 = -1
	maxClientSessions       = 1000
	sessionIdleMax          = 2 * time.Minute
	errorOnlyDelay          = time.Millisecond
)

// fetchRequest returns a fetch without a session that does not wait. It names the topic by id from
// version 13 on. Each partition is fetched from offset 0.
func fetchRequest(version int16, topic *metadata.Topic, partitions ...int32) *kmsg.FetchRequest {
	req := kmsg.NewPtrFetchRequest()
	req.Version, req.MaxBytes, req.MinBytes = version, 50<<20, 1
	t := kmsg.NewFetchRequestTopic()
	if version >= 13 {
		t.TopicID = topic.ID
	} else {
		t.Topic = topic.Name
	}
	for _, n := range partitions {
		p := kmsg.NewFetchRequestTopicPartition()
		p.Partition, p.PartitionMaxBytes = n, 1<<20
		t.Partitions = append(t.Partitions, p)
	}
	req.Topics = append(req.Topics, t)
	return req
}

// onlyFetchPartition returns the only partition of a response.
func onlyFetchPartition(t *testing.T, resp *kmsg.FetchResponse) kmsg.FetchResponseTopicPartition {
	t.Helper()
	require.Zero(t, resp.ErrorCode)
	require.Len(t, resp.Topics, 1)
	require.Len(t, resp.Topics[0].Partitions, 1)
	return resp.Topics[0].Partitions[0]
}

func TestFetchInEveryVersion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, 2)
		topic := c.createTopic("orders", [][]int32{{1, 2}})
		client := c.client(1)
		mustProduce(t, client, "orders", "a", "b", "c")
		for version := int16(4); version <= 18; version++ {
			req := fetchRequest(version, topic, 0)
			req.Topics[0].Partitions[0].FetchOffset = 1
			resp := mustRequest[*kmsg.FetchResponse](t, client, req)
			a := onlyFetchPartition(t, resp)
			require.Zero(t, a.ErrorCode, "version %d", version)
			require.Equal(t, []int64{3, 3}, []int64{a.HighWatermark, a.LastStableOffset})
			require.EqualValues(t, -1, a.PreferredReadReplica)
			require.Nil(t, a.AbortedTransactions, "as in Kafka, without read_committed")
			require.Zero(t, resp.SessionID, "no session was asked for")
			values, next := valuesOf(t, a.RecordBatches)
			require.Equal(t, []string{"b", "c"}, values)
			require.EqualValues(t, 3, next)
			if version >= 13 {
				require.Equal(t, [16]byte(topic.ID), resp.Topics[0].TopicID)
			} else {
				require.Equal(t, "orders", resp.Topics[0].Topic)
			}

			req.Topics[0].Partitions[0].FetchOffset, req.IsolationLevel = 3, fetch.ReadCommitted
			a = onlyFetchPartition(t, mustRequest[*kmsg.FetchResponse](t, client, req))
			require.Empty(t, a.RecordBatches)
			require.NotNil(t, a.RecordBatches, "null would fail some clients")
			require.NotNil(t, a.AbortedTransactions)
		}
	})
}

// A batch that is larger than every limit comes alone, and whole. Its first offset may be lower
// than the one that was asked for.
func TestG15_AtLeastOneBatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, 1)
		topic := c.createTopic("orders", [][]int32{{1}, {1}})
		client := c.client(1)
		big := batchOf([]string{strings.Repeat("x", 1000), strings.Repeat("y", 1000)})
		for partition := range int32(2) {
			for range 3 {
				require.Zero(t, produceOne(t, client, produceRequest(9, "orders", [16]byte{}, partition, -1, big)).ErrorCode)
			}
		}
		for _, limits := range [][2]int32{{1, 1 << 20}, {1 << 20, 1}, {1, 1}, {0, 0}, {-5, -5}, {2500, 2500}} {
			req := fetchRequest(12, topic, 0, 1)
			req.MaxBytes = limits[0]
			for i := range req.Topics[0].Partitions {
				req.Topics[0].Partitions[i].PartitionMaxBytes = limits[1]
				req.Topics[0].Partitions[i].FetchOffset = 3
			}
			resp := mustRequest[*kmsg.FetchResponse](t, client, req)
			first, second := resp.Topics[0].Partitions[0], resp.Topics[0].Partitions[1]
			values, next := valuesOf(t, first.RecordBatches)
			require.Len(t, values, 2, "limits %v", limits)
			require.EqualValues(t, 4, next)
			require.Empty(t, second.RecordBatches, "limits %v: one batch is enough", limits)
			require.EqualValues(t, 6, second.HighWatermark, "but the partition is there")
		}
	})
}

func TestFetchKeepsItsLimits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, 1)
		topic := c.createTopic("orders", [][]int32{{1}, {1}, {1}})
		client := c.client(1)
		size := len(singleBatch(strings.Repeat("x", 900)))
		for partition := range int32(3) {
			for range 10 {
				produceOne(t, client, produceRequest(9, "orders", [16]byte{}, partition, 1, singleBatch(strings.Repeat("x", 900))))
			}
		}
		req := fetchRequest(12, topic, 0, 1, 2)
		req.MaxBytes = int32(5*size + 10)
		for i := range req.Topics[0].Partitions {
			req.Topics[0].Partitions[i].PartitionMaxBytes = int32(3*size + 10)
		}
		var got []int
		for _, p := range mustRequest[*kmsg.FetchResponse](t, client, req).Topics[0].Partitions {
			got = append(got, len(p.RecordBatches)/size)
		}
		require.Equal(t, []int{3, 2, 0}, got)
	})
}

func TestFetchWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, 1)
		topic := c.createTopic("orders", [][]int32{{1}, {1}})
		req := fetchRequest(12, topic, 0, 1)
		req.MaxWaitMillis = 700
		begin := time.Now()
		resp := mustRequest[*kmsg.FetchResponse](t, c.client(1), req)
		require.Equal(t, 700*time.Millisecond, time.Since(begin), "nothing came")
		require.Len(t, resp.Topics[0].Partitions, 2)

		begin = time.Now()
		defer runAfter(300*time.Millisecond, func() {
			produceOne(t, c.client(1), produceRequest(9, "orders", [16]byte{}, 1, 1, singleBatch("x")))
		})()
		resp = mustRequest[*kmsg.FetchResponse](t, c.client(1), req)
		require.Equal(t, 300*time.Millisecond, time.Since(begin))
		values, _ := valuesOf(t, resp.Topics[0].Partitions[1].RecordBatches)
		require.Equal(t, []string{"x"}, values)

		begin = time.Now()
		req.MinBytes = 0
		mustRequest[*kmsg.FetchResponse](t, c.client(1), req)
		require.Zero(t, time.Since(begin), "nothing is wanted")
	})
}

func TestFetchGathersMinBytes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, 1)
		topic := c.createTopic("orders", [][]int32{{1}, {1}})
		client := c.client(1)
		size := len(singleBatch("x"))
		go func() {
			for i := range 20 {
				time.Sleep(20 * time.Millisecond)
				produceOne(t, client, produceRequest(9, "orders", [16]byte{}, int32(i%2), 1, singleBatch("x")))
			}
		}()
		req := fetchRequest(12, topic, 0, 1)
		req.MaxWaitMillis, req.MinBytes = 10000, int32(10*size)
		begin := time.Now()
		resp := mustRequest[*kmsg.FetchResponse](t, c.client(1), req)
		require.InDelta(t, 200, time.Since(begin).Milliseconds(), 10)
		for _, p := range resp.Topics[0].Partitions {
			values, next := valuesOf(t, p.RecordBatches)
			require.Len(t, values, 5)
			require.EqualValues(t, 5, next)
		}
		req.MinBytes = int32(1000 * size)
		resp = mustRequest[*kmsg.FetchResponse](t, c.client(1), req)
		values, _ := valuesOf(t, resp.Topics[0].Partitions[0].RecordBatches)
		require.Len(t, values, 10, "the available records are returned after MaxWait")
		time.Sleep(time.Second)
	})
}

// A response that has no room for the next batch is sent immediately.
func TestFetchDoesNotWaitWhenFull(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, 1)
		topic := c.createTopic("orders", [][]int32{{1}, {1}})
		client := c.client(1)
		size := len(singleBatch(strings.Repeat("x", 900)))
		for partition := range int32(2) {
			for range 2 {
				produceOne(t, client, produceRequest(9, "orders", [16]byte{}, partition, 1, singleBatch(strings.Repeat("x", 900))))
			}
		}
		for batches, partitions := range map[int][]int32{1: {0}, 3: {0, 1}} {
			req := fetchRequest(12, topic, partitions...)
			req.MaxWaitMillis, req.MaxBytes, req.MinBytes = 10000, int32(batches*size+100), int32(batches*size+100)
			begin, got := time.Now(), 0
			for _, p := range mustRequest[*kmsg.FetchResponse](t, client, req).Topics[0].Partitions {
				got += len(p.RecordBatches) / size
			}
			require.Equal(t, batches, got)
			require.Zero(t, time.Since(begin))
		}
	})
}

// A waiting fetch ends when its client disconnects.
func TestFetchEndsWithItsConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, 1)
		topic := c.createTopic("orders", [][]int32{{1}})
		conn, err := c.net.Host("clients").DialContext(context.Background(), "tcp", "broker-1:9092")
		require.NoError(t, err)
		req := fetchRequest(12, topic, 0)
		req.SessionEpoch, req.MaxWaitMillis = 0, 200000
		_, err = conn.Write(appendFrame(1, req))
		require.NoError(t, err)
		synctest.Wait()
		busy := func() (n int) {
			for _, s := range c.brokers[1].fetches.Sessions() {
				if s.InUse && s.Follower < 0 {
					n++
				}
			}
			return n
		}
		require.Equal(t, 1, busy())
		conn.Close()
		synctest.Wait()
		require.Zero(t, busy())
	})
}

func TestFetchThatNeverWaitsLetsVirtualTimePass(t *testing.T) {
	for name, x := range map[string]struct{ maxWait, minBytes int32 }{"no wait": {0, 1}, "no bytes": {500, 0}} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := startCluster(t, 1)
				req, client := fetchRequest(13, c.createTopic("orders", [][]int32{{1}}), 0), c.client(1)
				req.MaxWaitMillis, req.MinBytes = x.maxWait, x.minBytes
				fetch := func(n int) time.Duration {
					begin := time.Now()
					for range n {
						require.Zero(t, onlyFetchPartition(t, mustRequest[*kmsg.FetchResponse](t, client, req)).ErrorCode)
					}
					return time.Since(begin)
				}
				require.Zero(t, fetch(100))
				require.Equal(t, time.Second, fetch(10))
				time.Sleep(time.Millisecond)
				require.Zero(t, fetch(100), "a consumer that sleeps is not delayed")
			})
		})
	}
}
