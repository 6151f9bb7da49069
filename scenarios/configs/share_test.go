package configs

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/metadata"
)

var oneStatePartition = []string{"share.coordinator.state.topic.num.partitions=1"}

// effectsOnShareGroups covers the configs for __share_group_state, share sessions, locks and dead letters.
var effectsOnShareGroups = []effect{
	{
		config: "share.coordinator.state.topic.num.partitions", value: "7", without: 50, with: 7,
		observe: func(t *testing.T, c *brokertest.C) any {
			newShareSession(t, c, "ann")
			topics, err := kadm.NewClient(clustertest.Client(t, c)).ListTopics(t.Context(), metadata.ShareStateTopic)
			require.NoError(t, err)
			return len(topics[metadata.ShareStateTopic].Partitions)
		},
	},
	{
		config: "share.coordinator.state.topic.replication.factor", value: "1", brokers: 2, without: 2, with: 1, brokerConfigs: oneStatePartition,
		observe: func(t *testing.T, c *brokertest.C) any {
			newShareSession(t, c, "ann")
			return len(c.Partition(metadata.ShareStateTopic, 0).Assigned)
		},
	},
	{
		config: "share.coordinator.state.topic.min.isr", value: "1", brokers: 2, without: 2, with: 1, brokerConfigs: oneStatePartition,
		observe: func(t *testing.T, c *brokertest.C) any {
			newShareSession(t, c, "ann")
			return c.Partition(metadata.ShareStateTopic, 0).MinISR
		},
	},
	{
		config: "group.share.max.share.sessions", value: "1", without: int16(0), with: kerr.ShareSessionLimitReached.Code, brokerConfigs: oneStatePartition,
		observe: func(t *testing.T, c *brokertest.C) any {
			newShareSession(t, c, "ann")
			return newShareSession(t, c, "bob").last.ErrorCode
		},
	},
	{
		config: "group.share.record.lock.duration.ms", value: "5000", without: 0, with: 1, brokerConfigs: oneStatePartition,
		observe: func(t *testing.T, c *brokertest.C) any {
			s := newShareSession(t, c, "ann")
			s.produce(1)
			require.Equal(t, 1, s.fetch())
			time.Sleep(5 * time.Second)
			return s.fetch()
		},
	},
	{
		config: "group.share.delivery.count.limit", value: "3", without: 5, with: 3, brokerConfigs: oneStatePartition,
		observe: func(t *testing.T, c *brokertest.C) any {
			s, deliveries := newShareSession(t, c, "ann"), 0
			for s.produce(1); s.fetch() > 0; deliveries++ {
				s.acknowledgeFirst(kgo.AckRelease)
			}
			return deliveries
		},
	},
	{
		config: "group.share.partition.max.record.locks", value: "100", without: 150, with: 100, brokerConfigs: oneStatePartition,
		observe: func(t *testing.T, c *brokertest.C) any {
			s := newShareSession(t, c, "ann")
			s.produce(150)
			return s.fetch()
		},
	},
	{
		config: "errors.deadletterqueue.auto.create.topics.enable", value: "true", without: int64(0), with: int64(1), brokerConfigs: oneStatePartition,
		observe: func(t *testing.T, c *brokertest.C) any {
			s := newShareSession(t, c, "ann")
			s.useDeadLetterTopic("dlq.orders")
			s.rejectOne()
			p, _ := c.Snapshot().Partition("dlq.orders", 0)
			return p.HighWatermark
		},
	},
	{
		config: "errors.deadletterqueue.group.enable", value: "true", without: int64(1), with: int64(2),
		brokerConfigs: append([]string{"errors.deadletterqueue.topic.name.prefix=o"}, oneStatePartition...),
		observe: func(t *testing.T, c *brokertest.C) any {
			s := newShareSession(t, c, "ann")
			s.useDeadLetterTopic("orders")
			s.rejectOne()
			return c.Partition("orders", 0).HighWatermark
		},
	},
	{
		config: "errors.deadletterqueue.topic.name.prefix", value: "failed.", without: int64(0), with: int64(1), brokerConfigs: oneStatePartition,
		observe: func(t *testing.T, c *brokertest.C) any {
			c.CreateTopic("failed.orders", 1, 1, "errors.deadletterqueue.group.enable=true")
			s := newShareSession(t, c, "ann")
			s.useDeadLetterTopic("failed.orders")
			s.rejectOne()
			return c.Partition("failed.orders", 0).HighWatermark
		},
	},
}

// A shareSession reads orders-0 for the share group "workers", with raw requests.
type shareSession struct {
	t      *testing.T
	c      *brokertest.C
	client *kgo.Client
	member string
	topic  [16]byte
	epoch  int32
	last   *kmsg.ShareFetchResponse
}

func newShareSession(t *testing.T, c *brokertest.C, member string) *shareSession {
	s := &shareSession{t: t, c: c, client: clustertest.Producer(t, c), member: member}
	topics, err := kadm.NewClient(s.client).ListTopics(t.Context(), "orders")
	require.NoError(t, err)
	s.topic = topics["orders"].ID
	s.fetch()
	return s
}

func (s *shareSession) produce(n int) {
	var records []*kgo.Record
	for range n {
		records = append(records, kgo.StringRecord("job"))
	}
	require.NoError(s.t, s.client.ProduceSync(s.t.Context(), records...).FirstErr())
}

// fetch returns how many records it has acquired.
func (s *shareSession) fetch() (n int) {
	s.send(1000)
	for _, t := range s.last.Topics {
		for _, a := range t.Partitions[0].AcquiredRecords {
			n += int(a.LastOffset - a.FirstOffset + 1)
		}
	}
	return n
}

func (s *shareSession) acknowledgeFirst(as kgo.AckStatus) {
	s.send(0, kmsg.ShareFetchRequestTopicPartitionAcknowledgementBatch{AcknowledgeTypes: []int8{int8(as)}})
}

func (s *shareSession) send(maxRecords int32, acks ...kmsg.ShareFetchRequestTopicPartitionAcknowledgementBatch) {
	resp, err := s.client.Broker(int(s.c.Leader("orders", 0).ID())).Request(s.t.Context(), &kmsg.ShareFetchRequest{
		GroupID: new("workers"), MemberID: &s.member, ShareSessionEpoch: s.epoch, MaxWaitMillis: 1000, MaxBytes: 1 << 20, MaxRecords: maxRecords, ShareAcquireMode: 1,
		Topics: []kmsg.ShareFetchRequestTopic{{TopicID: s.topic, Partitions: []kmsg.ShareFetchRequestTopicPartition{{AcknowledgementBatches: acks}}}},
	})
	require.NoError(s.t, err)
	s.last, s.epoch = resp.(*kmsg.ShareFetchResponse), s.epoch+1
}

// useDeadLetterTopic tries to set the group's dead-letter topic. The broker's configs may forbid its name.
func (s *shareSession) useDeadLetterTopic(name string) {
	_, err := s.client.Request(s.t.Context(), &kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: "workers",
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: "errors.deadletterqueue.topic.name", Value: &name}},
	}}})
	require.NoError(s.t, err)
}

func (s *shareSession) rejectOne() {
	s.produce(1)
	require.Equal(s.t, 1, s.fetch())
	s.acknowledgeFirst(kgo.AckReject)
	s.c.Must(brokersim.ShareStartOffset("workers", "orders", 0, 1))
}
