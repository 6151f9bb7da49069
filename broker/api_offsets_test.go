package broker

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestListOffsetsInEveryVersion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, 2)
		c.createTopic("orders", [][]int32{{1}, {1}})
		sent := time.Now().UnixMilli()
		mustProduce(t, c.client(1), "orders", "a", "b")
		epoch := c.brokers[1].Image().TopicByName("orders").Partitions[0].LeaderEpoch
		list := func(version int16, broker int32, topic string, partition int32, timestamp int64, current int32) kmsg.ListOffsetsResponseTopicPartition {
			req := kmsg.NewPtrListOffsetsRequest()
			req.Version = version
			p := kmsg.NewListOffsetsRequestTopicPartition()
			p.Partition, p.Timestamp, p.CurrentLeaderEpoch = partition, timestamp, current
			req.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: topic, Partitions: []kmsg.ListOffsetsRequestTopicPartition{p}}}
			resp := mustRequest[*kmsg.ListOffsetsResponse](t, c.client(broker), req)
			require.Equal(t, topic, resp.Topics[0].Topic)
			require.Equal(t, partition, resp.Topics[0].Partitions[0].Partition)
			return resp.Topics[0].Partitions[0]
		}
		unsupported := kerr.UnsupportedVersion.Code
		for version := int16(1); version <= 11; version++ {
			for timestamp, want := range map[int64]struct {
				offset int64
				code   int16
				from   int16
			}{-1: {2, 0, 0}, -2: {0, 0, 0}, -4: {0, 0, 8}, -5: {-1, 0, 9}, -6: {-1, 0, 11}, -9: {-1, unsupported, 0},
				-3: {0, 0, 7}, 1000: {0, 0, 0}, sent: {0, 0, 0}, sent + 1: {-1, 0, 0}} {
				a := list(version, 1, "orders", 0, timestamp, -1)
				if version < want.from {
					want.offset, want.code = -1, unsupported
				}
				require.Equal(t, []any{want.code, want.offset}, []any{a.ErrorCode, a.Offset}, "version %d, timestamp %d", version, timestamp)
				if want.offset == 0 && (timestamp == -3 || timestamp > 0) {
					require.Equal(t, sent, a.Timestamp)
				} else {
					require.EqualValues(t, -1, a.Timestamp)
				}
				if version >= 4 && want.offset >= 0 {
					require.Equal(t, epoch, a.LeaderEpoch)
				}
			}
			require.Equal(t, kerr.UnknownTopicOrPartition.Code, list(version, 1, "ghosts", 0, -1, -1).ErrorCode)
			require.Equal(t, kerr.UnknownTopicOrPartition.Code, list(version, 1, "orders", 2, -1, -1).ErrorCode)
			require.Equal(t, kerr.NotLeaderForPartition.Code, list(version, 2, "orders", 0, -1, -1).ErrorCode)
			if version >= 4 {
				require.Equal(t, kerr.UnknownLeaderEpoch.Code, list(version, 1, "orders", 0, -1, epoch+1).ErrorCode)
			}
		}
	})
}

func TestListOffsetsRejectsDuplicates(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, 1)
		c.createTopic("orders", [][]int32{{1}, {1}})
		p, q := kmsg.NewListOffsetsRequestTopicPartition(), kmsg.NewListOffsetsRequestTopicPartition()
		p.Timestamp, q.Timestamp, q.Partition = -1, -1, 1
		req := kmsg.NewPtrListOffsetsRequest()
		req.Version = 7
		req.Topics = []kmsg.ListOffsetsRequestTopic{
			{Topic: "orders", Partitions: []kmsg.ListOffsetsRequestTopicPartition{p, q}},
			{Topic: "orders", Partitions: []kmsg.ListOffsetsRequestTopicPartition{p}},
		}
		resp := mustRequest[*kmsg.ListOffsetsResponse](t, c.client(1), req)
		require.Equal(t, kerr.InvalidRequest.Code, resp.Topics[0].Partitions[0].ErrorCode)
		require.Zero(t, resp.Topics[0].Partitions[1].ErrorCode)
		require.Len(t, resp.Topics, 1, "it is answered once")
	})
}

func TestOffsetForLeaderEpochInEveryVersion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, 2)
		c.createTopic("orders", [][]int32{{1}})
		mustProduce(t, c.client(1), "orders", "a", "b")
		epoch := c.brokers[1].Image().TopicByName("orders").Partitions[0].LeaderEpoch
		for version := int16(2); version <= 4; version++ {
			for _, x := range []struct {
				broker           int32
				topic            string
				current, of, got int32
				end              int64
				code             int16
			}{
				{1, "orders", -1, epoch, epoch, 2, 0},
				{1, "orders", epoch, epoch, epoch, 2, 0},
				{1, "orders", -1, epoch + 5, -1, -1, 0},
				{1, "orders", epoch + 1, epoch, -1, -1, kerr.UnknownLeaderEpoch.Code},
				{2, "orders", -1, epoch, -1, -1, kerr.NotLeaderForPartition.Code},
				{1, "ghosts", -1, epoch, -1, -1, kerr.UnknownTopicOrPartition.Code},
			} {
				req := kmsg.NewPtrOffsetForLeaderEpochRequest()
				req.Version = version
				p := kmsg.NewOffsetForLeaderEpochRequestTopicPartition()
				p.CurrentLeaderEpoch, p.LeaderEpoch = x.current, x.of
				req.Topics = []kmsg.OffsetForLeaderEpochRequestTopic{{Topic: x.topic, Partitions: []kmsg.OffsetForLeaderEpochRequestTopicPartition{p}}}
				a := mustRequest[*kmsg.OffsetForLeaderEpochResponse](t, c.client(x.broker), req).Topics[0].Partitions[0]
				require.Equal(t, []any{x.code, x.got, x.end}, []any{a.ErrorCode, a.LeaderEpoch, a.EndOffset}, "%+v", x)
			}
		}
	})
}
