package answers

import (
	"encoding/binary"
	"reflect"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/partition/batchtest"
)

const (
	thisProducer  = 1 << 40 // placeholder for the producer id in the last InitProducerID response
	otherProducer = 1 << 41 // a producer id that was never assigned
)

// setProducerID replaces the placeholder thisProducer with id, in a request and in its batches.
func setProducerID(v reflect.Value, id int64) {
	const idInBatch = 43
	switch {
	case v.Kind() == reflect.Int64 && v.Int() == thisProducer:
		v.SetInt(id)
	case v.Type() == reflect.TypeFor[[]byte]():
		if b := v.Bytes(); len(b) >= idInBatch+8 && binary.BigEndian.Uint64(b[idInBatch:]) == thisProducer {
			binary.BigEndian.PutUint64(b[idInBatch:], uint64(id))
			batchtest.FixLengthAndCRC(b)
		}
	case v.Kind() == reflect.Slice:
		for i := range v.Len() {
			setProducerID(v.Index(i), id)
		}
	case v.Kind() == reflect.Struct:
		for i := range v.NumField() {
			setProducerID(v.Field(i), id)
		}
	}
}

// withOtherProducerID gives a request a producer id that does not belong to its transactional id.
func withOtherProducerID(req kmsg.Request) kmsg.Request {
	setProducerID(reflect.ValueOf(req).Elem(), otherProducer)
	return req
}

// A protocol holds the request versions by which a broker distinguishes transaction version 1 (TV1) from TV2.
type protocol struct{ produce, offsets, end int16 }

var (
	tv1 = protocol{produce: 11, offsets: 4, end: 4}
	tv2 = protocol{produce: 12, offsets: 5, end: 5}
)

// A transactionalID builds the requests of a producer that writes to partition 0 of the topic with the same name. The
// cases pass the producer epoch explicitly.
type transactionalID string

// oneSegment turns off time-based segment rolling. The records have timestamps from the year 2000 and Kafka's markers
// have the current time, so each marker would otherwise begin a new segment.
const oneSegment = "segment.ms=9000000000000"

// starts returns the requests that create the topic and obtain epoch 0, followed by then.
func (tid transactionalID) starts(then ...kmsg.Request) []kmsg.Request {
	return append(append(topic(string(tid), oneSegment), tid.init()), then...)
}

func (tid transactionalID) init() *kmsg.InitProducerIDRequest { return tid.initWithTimeout(600_000) }

func (tid transactionalID) initWithTimeout(ms int32) *kmsg.InitProducerIDRequest {
	req := kmsg.NewPtrInitProducerIDRequest()
	req.Version, req.TransactionalID, req.TransactionTimeoutMillis = 5, new(string(tid)), ms
	return req
}

// initAs asks for the epoch after the one that the producer has (KIP-360).
func (tid transactionalID) initAs(id int64, epoch int16) *kmsg.InitProducerIDRequest {
	req := tid.init()
	req.ProducerID, req.ProducerEpoch = id, epoch
	return req
}

// add returns an AddPartitionsToTxn request for x's partition and for partition 0 of the further topics.
func (tid transactionalID) add(epoch int16, further ...string) *kmsg.AddPartitionsToTxnRequest {
	req := kmsg.NewPtrAddPartitionsToTxnRequest()
	req.Version, req.TransactionalID, req.ProducerID, req.ProducerEpoch = 3, string(tid), thisProducer, epoch
	for _, name := range append(further, string(tid)) {
		req.Topics = append(req.Topics, kmsg.AddPartitionsToTxnRequestTopic{Topic: name, Partitions: []int32{0}})
	}
	return req
}

// verify returns the request with which a partition's leader checks that x's partition was added to the transaction.
func (tid transactionalID) verify(epoch int16) *kmsg.AddPartitionsToTxnRequest {
	return &kmsg.AddPartitionsToTxnRequest{Version: 5, Transactions: []kmsg.AddPartitionsToTxnRequestTransaction{{
		TransactionalID: string(tid), ProducerID: thisProducer, ProducerEpoch: epoch, VerifyOnly: true,
		Topics: []kmsg.AddPartitionsToTxnRequestTransactionTopic{{Topic: string(tid), Partitions: []int32{0}}},
	}}}
}

// write produces one record in a transaction.
func (tid transactionalID) write(p protocol, epoch int16, sequence int32) *kmsg.ProduceRequest {
	return tid.sends(p.produce, string(tid), inTransaction(epoch, sequence).Bytes())
}

// sends produces any batch under the transactional id.
func (tid transactionalID) sends(v int16, topic string, batch []byte) *kmsg.ProduceRequest {
	req := version(v, produceRequest(topic, batch))
	req.TransactionID = new(string(tid))
	return req
}

func inTransaction(epoch int16, sequence int32) batchtest.Spec {
	return batchtest.Spec{Transactional: true, Producer: &batchtest.Producer{ID: thisProducer, Epoch: epoch, Sequence: sequence}, Records: batchtest.Values("a")}
}

func (tid transactionalID) addOffsets(epoch int16, group string) *kmsg.AddOffsetsToTxnRequest {
	return &kmsg.AddOffsetsToTxnRequest{Version: 4, TransactionalID: string(tid), ProducerID: thisProducer, ProducerEpoch: epoch, Group: group}
}

// offset commits an offset of its partition for offsetsGroup.
func (tid transactionalID) offset(p protocol, epoch int16, offset int64, with ...func(*kmsg.TxnOffsetCommitRequest)) *kmsg.TxnOffsetCommitRequest {
	req := kmsg.NewPtrTxnOffsetCommitRequest()
	req.Version, req.TransactionalID, req.ProducerID, req.ProducerEpoch, req.Group = p.offsets, string(tid), thisProducer, epoch, offsetsGroup
	req.Topics = []kmsg.TxnOffsetCommitRequestTopic{{Topic: string(tid), Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Offset: offset, LeaderEpoch: -1}}}}
	for _, change := range with {
		change(req)
	}
	return req
}

func (tid transactionalID) abort(p protocol, epoch int16) *kmsg.EndTxnRequest {
	return &kmsg.EndTxnRequest{Version: p.end, TransactionalID: string(tid), ProducerID: thisProducer, ProducerEpoch: epoch}
}

func (tid transactionalID) commit(p protocol, epoch int16) *kmsg.EndTxnRequest {
	req := tid.abort(p, epoch)
	req.Commit = true
	return req
}

func (tid transactionalID) describe() *kmsg.DescribeTransactionsRequest {
	return &kmsg.DescribeTransactionsRequest{TransactionalIDs: []string{string(tid)}}
}

// producers describes the producers of its partition.
func (tid transactionalID) producers() *kmsg.DescribeProducersRequest {
	return describeProducers(string(tid), 0)
}
