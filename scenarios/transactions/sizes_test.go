package transactions

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition/record"
	"github.com/brokersim/brokersim/wire"
)

// limitBatches sets max.message.bytes of a topic.
func (s *scenario) limitBatches(topic string, bytes int) {
	resp, err := ask[*kmsg.IncrementalAlterConfigsResponse](s, topic, &kmsg.IncrementalAlterConfigsRequest{
		Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
			ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: topic,
			Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: "max.message.bytes", Value: new(fmt.Sprint(bytes))}},
		}},
	})
	s.NoError(err)
	s.Zero(resp.Resources[0].ErrorCode)
	s.settle()
}

// register has the transaction coordinator record an id.
func (s *scenario) register(id string) {
	resp, err := ask[*kmsg.InitProducerIDResponse](s, metadata.TransactionsTopic, &kmsg.InitProducerIDRequest{
		Version: 5, TransactionalID: &id, TransactionTimeoutMillis: 1000, ProducerID: -1, ProducerEpoch: -1,
	})
	s.NoError(err)
	s.Zero(resp.ErrorCode)
}

// list returns the transactional ids that match a pattern.
func (s *scenario) list(pattern string) (ids []string, code int16) {
	resp, err := ask[*kmsg.ListTransactionsResponse](s, metadata.TransactionsTopic, &kmsg.ListTransactionsRequest{
		Version: 2, DurationFilterMillis: -1, TransactionalIDPattern: &pattern,
	})
	s.NoError(err)
	for _, tx := range resp.TransactionStates {
		ids = append(ids, tx.TransactionalID)
	}
	return ids, resp.ErrorCode
}

// The Prepare record is longer than the record that adds a partition. Under the smallest limit that admits the
// partition, the Prepare record must still fit.
func TestAddPartition_RejectedUnlessThePrepareRecordFits(t *testing.T) {
	inBothVersions(t, func(s *scenario, v metadata.TransactionVersion) {
		p := s.producer(v)
		add := func() error {
			if v < tv2 {
				return p.add("a")
			}
			return p.produce("a", "1")
		}
		limit := 130
		for s.limitBatches(metadata.TransactionsTopic, limit); errors.Is(add(), metadata.ErrMessageTooLarge); s.limitBatches(metadata.TransactionsTopic, limit) {
			s.Equal("Empty", s.describe().State)
			limit++
		}
		s.Equal("Ongoing", s.describe().State)
		s.NoError(p.end(commit))
		s.settle()
		s.Equal("CompleteCommit", s.describe().State)
		s.Contains(event.Narrate(s.last(event.ClientRefused)), "max.message.bytes")

		resp, err := ask[*kmsg.FetchResponse](s, metadata.TransactionsTopic, &kmsg.FetchRequest{
			Version: 4, ReplicaID: -1, MaxBytes: 1 << 20,
			Topics: []kmsg.FetchRequestTopic{{Topic: metadata.TransactionsTopic, Partitions: []kmsg.FetchRequestTopicPartition{{PartitionMaxBytes: 1 << 20}}}},
		})
		s.NoError(err)
		s.NotEmpty(resp.Topics[0].Partitions[0].RecordBatches)
		for b := range record.Batches(resp.Topics[0].Partitions[0].RecordBatches) {
			s.LessOrEqual(len(b), limit)
		}
	})
}

func TestOpenTransaction_EndsAfterTheLimitIsLowered(t *testing.T) {
	for name, c := range map[string]struct {
		end  func(*scenario, *producer)
		read string
	}{
		"commit":  {func(s *scenario, p *producer) { s.NoError(p.end(commit)) }, "1"},
		"abort":   {func(s *scenario, p *producer) { s.NoError(p.end(abort)) }, ""},
		"timeout": {func(*scenario, *producer) { time.Sleep(overdue) }, ""},
		"timeout at the next transaction coordinator": {func(s *scenario, _ *producer) {
			s.kill(1)
			time.Sleep(overdue)
		}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			inBothVersions(t, func(s *scenario, v metadata.TransactionVersion) {
				p := s.producer(v)
				p.writes("1", "a")
				s.limitBatches(metadata.TransactionsTopic, 1)
				c.end(s, p)
				s.False(s.hasOpenTransaction("a"))
				s.Contains(s.describe().State, "Complete")
				s.Equal(c.read, s.read("a"))
			})
		})
	}
}

func TestTransactionalIDs_ExpireUnderAnyLimit(t *testing.T) {
	runScenario(t, func(s *scenario) {
		for i := range 20 {
			s.register(strings.Repeat("x", 1+20*i))
		}
		s.limitBatches(metadata.TransactionsTopic, 300) // the longest ids exceed it by themselves
		time.Sleep(11 * time.Second)
		ids, _ := s.list("")
		s.Empty(ids)
	}, brokersim.BrokerConfig("transactional.id.expiration.ms=5000", "transaction.remove.expired.transaction.cleanup.interval.ms=5000"))
}

func TestOffsets_DeletedUnderAnyLimit(t *testing.T) {
	runScenario(t, func(s *scenario) {
		req := &kmsg.OffsetCommitRequest{Version: 7, Group: group, Generation: -1}
		for _, topic := range []string{"a", "b", "alone"} {
			req.Topics = append(req.Topics, kmsg.OffsetCommitRequestTopic{Topic: topic, Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: 1}}})
		}
		committed, err := ask[*kmsg.OffsetCommitResponse](s, metadata.OffsetsTopic, req)
		s.NoError(err)
		s.Zero(committed.Topics[0].Partitions[0].ErrorCode)
		s.limitBatches(metadata.OffsetsTopic, 70)

		deleted, err := ask[*kmsg.DeleteGroupsResponse](s, metadata.OffsetsTopic, &kmsg.DeleteGroupsRequest{Groups: []string{group}})
		s.NoError(err)
		s.NoError(wire.Err(deleted.Groups[0].ErrorCode))
	})
}

// A WriteTxnMarkers request repeats the topic's name for each partition, so it is the largest request of this test.
func TestMarkers_SplitBySocketRequestMaxBytes(t *testing.T) {
	long := strings.Repeat("t", 200)
	runScenario(t, func(s *scenario) {
		s.c.CreateTopic(long, 30, 1)
		s.intercept(1, 2, kmsg.DescribeACLs, brokersim.Delay(1)) // requests on this link are encoded
		p := s.producer(tv1)
		topic := kmsg.AddPartitionsToTxnRequestTopic{Topic: long}
		for i := range int32(30) {
			topic.Partitions = append(topic.Partitions, i)
		}
		resp, err := ask[*kmsg.AddPartitionsToTxnResponse](s, metadata.TransactionsTopic, &kmsg.AddPartitionsToTxnRequest{
			Version: 3, TransactionalID: id, ProducerID: p.ID, ProducerEpoch: p.Epoch, Topics: []kmsg.AddPartitionsToTxnRequestTopic{topic},
		})
		s.NoError(err)
		s.Zero(resp.Topics[0].Partitions[0].ErrorCode)
		s.NoError(p.end(commit))
		s.settle()
		s.Equal("CompleteCommit", s.describe().State)
		for _, i := range topic.Partitions {
			s.EqualValues(1, s.c.Partition(long, i).HighWatermark, "one marker in partition %d", i)
		}
	}, brokersim.BrokerConfig("socket.request.max.bytes=1500"))
}

func TestListTransactions_LimitsItsPattern(t *testing.T) {
	runScenario(t, func(s *scenario) {
		s.register("shop-1")
		s.register("shop-12")
		for _, pattern := range []string{`shop-\d`, `[a-z]{1,1000}-.{0,1}`, "shop-1|" + strings.Repeat("x", 1017)} {
			ids, code := s.list(pattern)
			s.Zero(code, pattern)
			s.Equal([]string{"shop-1"}, ids)
		}
		for _, pattern := range []string{strings.Repeat("x", 1025), "a{1000}b{1000}c{49}", "((abc){30}){30}", "(?:abc){1000,}", "("} {
			_, code := s.list(pattern)
			s.Equal(kerr.InvalidRegularExpression.Code, code, pattern)
		}
		s.Contains(event.Narrate(s.last(event.ClientRefused)), "it has 1025 bytes, and 1024 are allowed")
	})
}
