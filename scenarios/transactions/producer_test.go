package transactions

import (
	"maps"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition/batchtest"
	"github.com/brokersim/brokersim/wire"
)

// A producer is a raw transactional producer. Each method sends its request once, and returns the error in the response.
type producer struct {
	s *scenario
	v metadata.TransactionVersion
	metadata.Producer
	next map[string]int32 // sequence numbers, by topic
}

// producer returns a producer that has initialized the transactional id.
func (s *scenario) producer(v metadata.TransactionVersion) *producer {
	p := &producer{s: s, v: v, Producer: metadata.NoProducer}
	s.NoError(p.init())
	return p
}

// clone returns a copy of p in its current state. Scenarios use it to send delayed duplicates of p's requests.
func (p *producer) clone() *producer { return &producer{p.s, p.v, p.Producer, maps.Clone(p.next)} }

// version returns the version of a request for p's protocol, given the first version that implies TV2.
func (p *producer) version(first int16) int16 { return first - int16(tv2-p.v) }

func (p *producer) setIdentity(id int64, epoch int16) {
	p.Producer, p.next = metadata.Producer{ID: id, Epoch: epoch}, map[string]int32{}
}

func (p *producer) initRequest() *kmsg.InitProducerIDRequest {
	return &kmsg.InitProducerIDRequest{
		Version: 5, TransactionalID: new(id), TransactionTimeoutMillis: int32(timeout.Milliseconds()), ProducerID: p.ID, ProducerEpoch: p.Epoch,
	}
}

func (p *producer) init() error {
	resp, err := ask[*kmsg.InitProducerIDResponse](p.s, metadata.TransactionsTopic, p.initRequest())
	if err != nil {
		return err
	}
	if resp.ErrorCode == 0 {
		p.setIdentity(resp.ProducerID, resp.ProducerEpoch)
	}
	return wire.Err(resp.ErrorCode)
}

func (p *producer) add(topic string) error {
	resp, err := ask[*kmsg.AddPartitionsToTxnResponse](p.s, metadata.TransactionsTopic, &kmsg.AddPartitionsToTxnRequest{
		Version: 3, TransactionalID: id, ProducerID: p.ID, ProducerEpoch: p.Epoch, Topics: []kmsg.AddPartitionsToTxnRequestTopic{{Topic: topic, Partitions: []int32{0}}},
	})
	if err != nil {
		return err
	}
	return wire.Err(resp.Topics[0].Partitions[0].ErrorCode)
}

// writes produces a value to each topic. With TV1 it first adds the partition to the transaction.
func (p *producer) writes(value string, topics ...string) {
	for _, topic := range topics {
		if p.v < tv2 {
			p.s.NoError(p.add(topic))
		}
		p.s.NoError(p.produce(topic, value))
	}
}

func (p *producer) batch(topic, value string) batchtest.Spec {
	return batchtest.Spec{
		Transactional: true, Producer: &batchtest.Producer{ID: p.ID, Epoch: p.Epoch, Sequence: p.next[topic]},
		Records: []batchtest.Record{{Value: []byte(value), Timestamp: time.Now().UnixMilli()}},
	}
}

func (p *producer) produce(topic, value string) error {
	return p.send(new(id), topic, p.batch(topic, value))
}

func (p *producer) send(id *string, topic string, batch batchtest.Spec) error {
	resp, err := ask[*kmsg.ProduceResponse](p.s, topic, &kmsg.ProduceRequest{
		Version: p.version(12), TransactionID: id, Acks: -1, TimeoutMillis: 10_000,
		Topics: []kmsg.ProduceRequestTopic{{Topic: topic, Partitions: []kmsg.ProduceRequestTopicPartition{{Records: batch.Bytes()}}}},
	})
	if err == nil {
		err = wire.Err(resp.Topics[0].Partitions[0].ErrorCode)
	}
	if err == nil {
		p.next[topic]++
	}
	return err
}

func (p *producer) end(commit bool) error {
	resp, err := ask[*kmsg.EndTxnResponse](p.s, metadata.TransactionsTopic, &kmsg.EndTxnRequest{
		Version: p.version(5), TransactionalID: id, ProducerID: p.ID, ProducerEpoch: p.Epoch, Commit: commit,
	})
	if err != nil {
		return err
	}
	if resp.ErrorCode == 0 && p.v == tv2 {
		p.setIdentity(resp.ProducerID, resp.ProducerEpoch)
	}
	return wire.Err(resp.ErrorCode)
}

// A member identifies a member of the group. noMember is used for commits from outside the group.
type member struct {
	id         string
	generation int32
}

var noMember = member{generation: -1}

// commitOffset commits the group's offset in "a", within the transaction.
func (p *producer) commitOffset(m member, offset int64) error {
	if p.v < tv2 {
		resp, err := ask[*kmsg.AddOffsetsToTxnResponse](p.s, metadata.TransactionsTopic, &kmsg.AddOffsetsToTxnRequest{
			Version: 3, TransactionalID: id, ProducerID: p.ID, ProducerEpoch: p.Epoch, Group: group,
		})
		if err == nil {
			err = wire.Err(resp.ErrorCode)
		}
		if err != nil {
			return err
		}
	}
	resp, err := ask[*kmsg.TxnOffsetCommitResponse](p.s, metadata.OffsetsTopic, &kmsg.TxnOffsetCommitRequest{
		Version: p.version(5), TransactionalID: id, ProducerID: p.ID, ProducerEpoch: p.Epoch, Group: group, MemberID: m.id, Generation: m.generation,
		Topics: []kmsg.TxnOffsetCommitRequestTopic{{Topic: "a", Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Offset: offset}}}},
	})
	if err != nil {
		return err
	}
	return wire.Err(resp.Topics[0].Partitions[0].ErrorCode)
}

// sendMarker sends a transaction marker, as a transaction coordinator would.
func (s *scenario) sendMarker(topic string, m metadata.Marker) error {
	resp, err := ask[*kmsg.WriteTxnMarkersResponse](s, topic, &kmsg.WriteTxnMarkersRequest{Version: 2, Markers: []kmsg.WriteTxnMarkersRequestMarker{{
		ProducerID: m.ID, ProducerEpoch: m.Epoch, Committed: m.Commit, CoordinatorEpoch: m.CoordinatorEpoch, TransactionVersion: int8(m.Version),
		Topics: []kmsg.WriteTxnMarkersRequestMarkerTopic{{Topic: topic, Partitions: []int32{0}}},
	}}})
	s.NoError(err)
	return wire.Err(resp.Markers[0].Topics[0].Partitions[0].ErrorCode)
}
