package broker

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/event"
)

// wideRequest has a record for each partition of orders, the last one first.
func wideRequest(acks int16) *kmsg.ProduceRequest {
	req := produceRequest(9, "orders", [16]byte{}, widePartitions-1, acks, singleBatch("x"))
	req.TimeoutMillis = 60_000
	for p := int32(widePartitions - 2); p >= 0; p-- {
		req.Topics[0].Partitions = append(req.Topics[0].Partitions, kmsg.ProduceRequestTopicPartition{Partition: p, Records: singleBatch("x")})
	}
	return req
}

func TestWideProduce_ResponseKeepsRequestOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, 2)
		c.createTopic("orders", slices.Repeat([][]int32{{1, 2}}, widePartitions))
		req := wideRequest(-1)
		asked := &req.Topics[0].Partitions
		*asked = append(*asked, []kmsg.ProduceRequestTopicPartition{{Partition: -3, Records: singleBatch("x")}, {Partition: 7, Records: singleBatch("again")}}...)
		began := time.Now()
		results := mustRequest[*kmsg.ProduceResponse](t, c.client(1), req).Topics[0].Partitions
		require.Less(t, time.Since(began), 100*time.Millisecond, "the follower goes on when the request ends")
		for i, a := range results[:widePartitions] {
			require.Equal(t, []any{(*asked)[i].Partition, int16(0), int64(0)}, []any{a.Partition, a.ErrorCode, a.BaseOffset})
		}
		require.Equal(t, kerr.UnknownTopicOrPartition.Code, results[widePartitions].ErrorCode)
		require.EqualValues(t, 1, results[widePartitions+1].BaseOffset)
	})
}

// The leader's disk is so slow that each request takes several times replica.lag.time.max.ms.
func TestFollowersWaitForAWideRequestButStayInSync(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, 2)
		c.createTopic("orders", slices.Repeat([][]int32{{1, 2}}, widePartitions))
		client, follower := c.client(1), c.replica(c.brokers[2].Broker, "orders", 0).Log()
		mustRequest[*kmsg.ProduceResponse](t, client, wideRequest(-1))
		defer c.cluster.brokers[1].faults.SlowBy(30*time.Millisecond, 0)()
		for acks, early := range map[int16]int64{-1: 0, 1: 1} {
			time.Sleep(2 * time.Second)
			before, responded := follower.LogEndOffset(), make(chan error, 1)
			go func() {
				_, err := client.Do(t.Context(), wideRequest(acks))
				responded <- err
			}()
			time.Sleep(200 * time.Millisecond)
			require.Equal(t, before+early, follower.LogEndOffset(), "acks=%d", acks)
			time.Sleep(400 * time.Millisecond)
			require.Equal(t, before+1, follower.LogEndOffset(), "acks=%d", acks)
			require.Empty(t, responded)
			require.NoError(t, <-responded)
		}
		require.NotContains(t, c.kinds(), event.ISRShrunk)
	})
}

func TestAFollowerThatIsBehindWaitsForNoWideRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, 2, "replica.lag.time.max.ms=20000", "broker.session.timeout.ms=10000")
		topic := c.createTopic("orders", [][]int32{{1, 2}})
		c.brokers[2].powerOff() // the test sends its fetches instead
		produceOne(t, c.client(1), produceRequest(9, "orders", [16]byte{}, 0, 1, singleBatch("x")))
		c.brokers[1].fetches.BeginWideAppend()
		defer c.brokers[1].fetches.EndWideAppend()
		for room, waits := range map[int32]time.Duration{1: 0, 1 << 20: 300 * time.Millisecond} {
			req := asFollower(fetchRequest(18, topic, 0), c.brokers[2])
			req.MaxWaitMillis, req.MaxBytes, req.SessionEpoch = 300, room, 0
			req.SessionID, req.SessionEpoch = mustRequest[*kmsg.FetchResponse](t, c.peer(1), req).SessionID, 1
			began := time.Now()
			require.NotEmpty(t, onlyFetchPartition(t, mustRequest[*kmsg.FetchResponse](t, c.peer(1), req)).RecordBatches)
			require.Equal(t, waits, time.Since(began), "after an answer with room for %d bytes", room)
		}
	})
}
