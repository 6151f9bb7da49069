package broker

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
)

func TestFetchErrors(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, 2)
		topic := c.createTopic("orders", [][]int32{{1, 2}, {2, 1}})
		client := c.client(1)
		mustProduce(t, client, "orders", "a", "b")
		epoch := c.brokers[1].Image().TopicByName("orders").Partitions[0].LeaderEpoch
		ghost := &metadata.Topic{Name: "ghosts", ID: metadata.UUID{9}}
		for name, x := range map[string]struct {
			topic     *metadata.Topic
			version   int16
			partition int32
			offset    int64
			epoch     int32
			code      int16
		}{
			"no such topic":         {ghost, 12, 0, 0, -1, kerr.UnknownTopicOrPartition.Code},
			"no such id":            {ghost, 13, 0, 0, -1, kerr.UnknownTopicID.Code},
			"no such partition":     {topic, 12, 2, 0, -1, kerr.UnknownTopicOrPartition.Code},
			"no such partition v13": {topic, 13, 2, 0, -1, kerr.UnknownTopicOrPartition.Code},
			"negative partition":    {topic, 13, -1, 0, -1, kerr.UnknownTopicOrPartition.Code},
			"a follower":            {topic, 13, 1, 0, -1, kerr.NotLeaderForPartition.Code},
			"beyond the end":        {topic, 13, 0, 3, -1, kerr.OffsetOutOfRange.Code},
			"before the start":      {topic, 13, 0, -1, -1, kerr.OffsetOutOfRange.Code},
			"an old epoch":          {topic, 13, 0, 0, epoch - 1, kerr.FencedLeaderEpoch.Code},
			"a new epoch":           {topic, 13, 0, 0, epoch + 1, kerr.UnknownLeaderEpoch.Code},
			"the epoch":             {topic, 13, 0, 0, epoch, 0},
		} {
			if x.epoch < -1 || name == "an old epoch" && epoch == 0 {
				continue // epoch 0 has no older epoch
			}
			req := fetchRequest(x.version, x.topic, x.partition)
			req.MaxWaitMillis = 5000
			req.Topics[0].Partitions[0].FetchOffset = x.offset
			req.Topics[0].Partitions[0].CurrentLeaderEpoch = x.epoch
			begin := time.Now()
			a := onlyFetchPartition(t, mustRequest[*kmsg.FetchResponse](t, client, req))
			require.Equal(t, x.code, a.ErrorCode, "%s: %v", name, kerr.ErrorForCode(a.ErrorCode))
			require.LessOrEqual(t, time.Since(begin), errorOnlyDelay, "an error does not wait for records")
			require.NotNil(t, a.RecordBatches)
		}
	})
}

// KIP-320 within Fetch: the leader detects that the fetcher's log diverges from its own.
func TestFetchDiverges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, 1)
		topic := c.createTopic("orders", [][]int32{{1}})
		mustProduce(t, c.client(1), "orders", "a", "b")
		epoch := c.brokers[1].Image().TopicByName("orders").Partitions[0].LeaderEpoch
		req := fetchRequest(12, topic, 0)
		req.MaxWaitMillis = 5000
		p := &req.Topics[0].Partitions[0]
		p.FetchOffset, p.LastFetchedEpoch = 2, epoch+1
		require.Equal(t, kerr.OffsetOutOfRange.Code, onlyFetchPartition(t, mustRequest[*kmsg.FetchResponse](t, c.client(1), req)).ErrorCode,
			"the leader does not know where a newer epoch ends")
		p.FetchOffset, p.LastFetchedEpoch = 3, epoch
		a := onlyFetchPartition(t, mustRequest[*kmsg.FetchResponse](t, c.client(1), req))
		require.Zero(t, a.ErrorCode)
		require.Equal(t, epoch, a.DivergingEpoch.Epoch)
		require.EqualValues(t, 2, a.DivergingEpoch.EndOffset)
		require.Empty(t, a.RecordBatches)
	})
}

// Some clients retry a failed fetch immediately until their metadata changes. Virtual time stands still while they
// are busy, so an error response must take some time, or the metadata would never change.
func TestFetch_ErrorResponseAdvancesVirtualTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, 1)
		topic := c.createTopic("orders", [][]int32{{1}})
		mustProduce(t, c.client(1), "orders", "a")
		begin := time.Now()
		for time.Since(begin) < 20*time.Millisecond {
			req := fetchRequest(12, topic, 0)
			req.Topics[0].Partitions[0].FetchOffset = 7
			require.Equal(t, kerr.OffsetOutOfRange.Code, onlyFetchPartition(t, mustRequest[*kmsg.FetchResponse](t, c.client(1), req)).ErrorCode)
		}
	})
}

// KIP-951 for fetches: from version 16 on, an error comes with the leader's address.
func TestG22_FetchNamesTheLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, 3)
		topic := c.createTopic("orders", [][]int32{{1, 2}, {1, 3}})
		for version := int16(12); version <= 18; version++ {
			resp := mustRequest[*kmsg.FetchResponse](t, c.client(2), fetchRequest(version, topic, 0, 1))
			for _, a := range resp.Topics[0].Partitions {
				require.Equal(t, kerr.NotLeaderForPartition.Code, a.ErrorCode)
				if version < 16 {
					require.EqualValues(t, -1, a.CurrentLeader.LeaderID)
					require.Empty(t, resp.Brokers)
					continue
				}
				require.EqualValues(t, 1, a.CurrentLeader.LeaderID)
				require.Equal(t, []kmsg.FetchResponseBroker{{NodeID: 1, Host: "broker-1", Port: 9092, Rack: kmsg.StringPtr("rack-1")}}, resp.Brokers)
			}
		}
	})
}

// A session goes on after its topic was deleted, and after another topic has taken its name.
func TestFetchOfARecreatedTopic(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, 1)
		old := c.createTopic("orders", [][]int32{{1}})
		client := c.client(1)
		open := func(version int16) *kmsg.FetchRequest {
			req := fetchRequest(version, old, 0)
			req.SessionEpoch = 0
			resp := mustRequest[*kmsg.FetchResponse](t, client, req)
			req.SessionID, req.SessionEpoch, req.Topics = resp.SessionID, 1, nil
			return req
		}
		ids, names := open(13), open(12)
		drop := kmsg.NewPtrDeleteTopicsRequest()
		drop.Version, drop.TopicNames, drop.TimeoutMillis = 5, []string{"orders"}, 5000
		require.Zero(t, mustRequest[*kmsg.DeleteTopicsResponse](t, client, drop).Topics[0].ErrorCode)

		next := func(req *kmsg.FetchRequest, code int16) kmsg.FetchResponseTopicPartition {
			t.Helper()
			req.MaxWaitMillis = 1000
			begin := time.Now()
			a := onlyFetchPartition(t, mustRequest[*kmsg.FetchResponse](t, client, req))
			require.Equal(t, code, a.ErrorCode, "%v", kerr.ErrorForCode(a.ErrorCode))
			require.LessOrEqual(t, time.Since(begin), errorOnlyDelay, "an error does not wait for records")
			req.SessionEpoch++
			return a
		}
		next(ids, kerr.UnknownTopicID.Code)
		next(names, kerr.UnknownTopicOrPartition.Code)
		c.createTopic("orders", [][]int32{{1}})
		mustProduce(t, client, "orders", "new")
		next(ids, kerr.InconsistentTopicID.Code)
		values, _ := valuesOf(t, next(names, 0).RecordBatches)
		require.Equal(t, []string{"new"}, values)
	})
}

// A consumer that is waiting when its leader loses the leadership gets the error immediately.
func TestFetchNoticesALostLeadership(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, 2)
		topic := c.createTopic("orders", [][]int32{{2, 1}})
		c.brokers[2].kill()
		c.await(c.brokers[1], "broker 1 leads", func(im *metadata.Image) bool { return im.TopicByName("orders").Partitions[0].Leader == 1 })
		c.brokers[2].start()
		c.await(c.brokers[1], "broker 2 is back", func(im *metadata.Image) bool { return len(im.TopicByName("orders").Partitions[0].ISR) == 2 })

		req := fetchRequest(18, topic, 0)
		req.MaxWaitMillis = 60000
		defer runAfter(time.Second, func() {
			elect := kmsg.NewPtrElectLeadersRequest()
			elect.Version = 2
			resp := mustRequest[*kmsg.ElectLeadersResponse](t, c.client(1), elect)
			require.Zero(t, resp.ErrorCode)
		})()
		begin := time.Now()
		resp := mustRequest[*kmsg.FetchResponse](t, c.client(1), req)
		a := onlyFetchPartition(t, resp)
		require.Equal(t, kerr.NotLeaderForPartition.Code, a.ErrorCode)
		require.EqualValues(t, 2, a.CurrentLeader.LeaderID)
		require.Less(t, time.Since(begin), 2*time.Second)
	})
}
