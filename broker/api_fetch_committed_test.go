package broker

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/broker/internal/fetch"
	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition/record"
	"github.com/brokersim/brokersim/replication"
)

// An openTxnPartition is orders-0 on brokers 1 and 2 of three. It has a plain record, a record of producer 7's open
// transaction at offset 1, and another plain record. No transaction coordinator knows the transaction.
type openTxnPartition struct {
	*testCluster
	topic *metadata.Topic
	log   *replication.Replica
	ms    int64 // timestamp of the transactional record, which is the largest
}

var txnProducer = metadata.Producer{ID: 7, Epoch: 2}

func newOpenTxnPartition(t *testing.T) openTxnPartition {
	c := startCluster(t, 3)
	h := openTxnPartition{testCluster: c, topic: c.createTopic("orders", [][]int32{{1, 2}}), ms: time.Now().UnixMilli() + 1000}
	h.log = c.replica(c.brokers[1].Broker, "orders", 0)
	records := []record.KeyValue{{Value: make([]byte, 2000)}} // large enough to be shared instead of copied
	for _, b := range []record.Batch{record.BatchOf(records, h.ms-1), record.TransactionalBatchOf(records, h.ms, txnProducer), record.BatchOf(records, h.ms-1)} {
		a, err := h.log.AppendTransactional(t.Context(), replication.AnyEpoch, b, replication.SkipVerification, -1, time.Now())
		require.NoError(t, err)
		require.NoError(t, h.log.AwaitCommitted(t.Context(), a))
	}
	return h
}

func (p openTxnPartition) abort() {
	if _, err := p.log.AppendMarker(p.t.Context(), replication.AnyEpoch, metadata.Marker{Producer: txnProducer}, time.Now()); err != nil {
		p.t.Error(err)
	}
}

func (p openTxnPartition) committedFrom(offset int64) *kmsg.FetchRequest {
	req := fetchRequest(13, p.topic, 0)
	req.IsolationLevel, req.Topics[0].Partitions[0].FetchOffset = fetch.ReadCommitted, offset
	return req
}

// idleSession returns the next request of a session that has read all that is stable.
func (p openTxnPartition) idleSession(t *testing.T) *kmsg.FetchRequest {
	req := p.committedFrom(1)
	req.SessionEpoch = newSessionEpoch
	req.SessionID = mustRequest[*kmsg.FetchResponse](t, p.client(1), req).SessionID
	req.SessionEpoch, req.Topics = 1, nil
	return req
}

func baseOffsets(a kmsg.FetchResponseTopicPartition) (offsets []int64) {
	for b := range record.Batches(a.RecordBatches) {
		offsets = append(offsets, b.BaseOffset())
	}
	return offsets
}

func TestReadCommittedEndsAtTheLastStableOffset(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newOpenTxnPartition(t)
		fetch := func(req *kmsg.FetchRequest) []int64 {
			a := onlyFetchPartition(t, mustRequest[*kmsg.FetchResponse](t, h.client(1), req))
			require.Equal(t, []int64{3, 1}, []int64{a.HighWatermark, a.LastStableOffset})
			return baseOffsets(a)
		}
		for _, strict := range []bool{true, false} {
			h.brokers[1].configs.Load().Strict = strict
			require.Equal(t, []int64{0}, fetch(h.committedFrom(0)))
			require.Empty(t, fetch(h.committedFrom(2)))
		}
		req := h.idleSession(t)
		req.IsolationLevel = 0
		require.Equal(t, []int64{1, 2}, fetch(req), "a session may change its isolation level")

		defer guard.ReadStable.Remove()()
		require.Equal(t, []int64{0, 1, 2}, fetch(h.committedFrom(0)), "without the guard")
	})
}

func TestAMarkerWakesReadCommitted(t *testing.T) {
	for _, inSession := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			h := newOpenTxnPartition(t)
			req := h.committedFrom(1)
			if inSession {
				req = h.idleSession(t)
			}
			req.MaxWaitMillis = 5000
			began := time.Now()
			defer runAfter(100*time.Millisecond, h.abort)()
			a := onlyFetchPartition(t, mustRequest[*kmsg.FetchResponse](t, h.client(1), req))
			require.Equal(t, 100*time.Millisecond, time.Since(began))
			require.Equal(t, []int64{1, 2, 3}, baseOffsets(a))
			require.EqualValues(t, 4, a.LastStableOffset)
			want := []kmsg.FetchResponseTopicPartitionAbortedTransaction{{ProducerID: txnProducer.ID, FirstOffset: 1}}
			require.Equal(t, want, a.AbortedTransactions)

			h.brokers[1].kill()
			next := h.replica(h.brokers[2].Broker, "orders", 0)
			h.eventually("the follower leads", func() bool { _, _, err := next.EndOffset(-1); return err == nil })
			require.Equal(t, want, onlyFetchPartition(t, mustRequest[*kmsg.FetchResponse](t, h.client(2), h.committedFrom(0))).AbortedTransactions)
		})
	}
}

func TestListOffsetsWithReadCommitted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newOpenTxnPartition(t)
		offsets := func(isolation int8) (found []int64) {
			for _, timestamp := range []int64{earliestTimestamp, latestTimestamp, maxTimestamp, h.ms, 0} {
				req := &kmsg.ListOffsetsRequest{Version: 7, ReplicaID: -1, IsolationLevel: isolation, Topics: []kmsg.ListOffsetsRequestTopic{{
					Topic: "orders", Partitions: []kmsg.ListOffsetsRequestTopicPartition{{CurrentLeaderEpoch: -1, Timestamp: timestamp}},
				}}}
				a := mustRequest[*kmsg.ListOffsetsResponse](t, h.client(1), req).Topics[0].Partitions[0]
				require.Zero(t, a.ErrorCode)
				found = append(found, a.Offset)
			}
			return found
		}
		require.Equal(t, []int64{0, 3, 1, 1, 0}, offsets(0))
		require.Equal(t, []int64{0, 1, -1, -1, 0}, offsets(fetch.ReadCommitted))
		_, err := h.log.DeleteRecords(t.Context(), 2)
		require.NoError(t, err)
		require.Equal(t, []int64{2, 2, -1, -1, -1}, offsets(fetch.ReadCommitted), "the last stable offset is not below the log start")
	})
}

func TestEveryReplicaDescribesItsProducers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newOpenTxnPartition(t)
		req := &kmsg.DescribeProducersRequest{Topics: []kmsg.DescribeProducersRequestTopic{
			{Topic: "orders", Partitions: []int32{0, 0, 1}}, {Topic: "none", Partitions: []int32{0}}, {Topic: "no name", Partitions: []int32{0}},
		}}
		want := []kmsg.DescribeProducersResponseTopicPartition{
			{ActiveProducers: []activeProducer{{ProducerID: 7, ProducerEpoch: 2, LastSequence: -1, LastTimestamp: h.ms, CoordinatorEpoch: -1, CurrentTxnStartOffset: 1}}},
			{Partition: 1, ErrorCode: kerr.UnknownTopicOrPartition.Code},
			{ErrorCode: kerr.UnknownTopicOrPartition.Code},
			{ErrorCode: kerr.InvalidTopicException.Code},
		}
		for id := int32(1); id <= 3; id++ {
			if id == 3 {
				want[0].ActiveProducers, want[0].ErrorCode = nil, kerr.NotLeaderForPartition.Code
			}
			topics := h.brokers[id].describeProducers(req).(*kmsg.DescribeProducersResponse).Topics
			require.Equal(t, want, slices.Concat(topics[0].Partitions, topics[1].Partitions, topics[2].Partitions))
		}
	})
}
