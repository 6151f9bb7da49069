package broker

import (
	"fmt"
	"hash/crc32"

	"github.com/brokersim/brokersim/broker/transactions"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition/record"
	"github.com/brokersim/brokersim/replication"
	"github.com/brokersim/brokersim/transaction"
	"github.com/brokersim/brokersim/wire"
)

// This file is for those who look at a broker from outside its protocol: the cluster's snapshots,
// and the checks that tests end with.

// A ReplicaStatus is what one replica knows at one moment.
type ReplicaStatus = replication.Status

// A FollowerStatus is what a leader knows of one follower.
type FollowerStatus = replication.FollowerStatus

// A TransactionsStatus is what the leader of a partition of __transaction_state knows of its ids.
type TransactionsStatus = transactions.Status

// A TransactionEntry is one state of a transactional id.
type TransactionEntry = transaction.Entry

// Leading is the role of a leader.
const Leading = replication.Leading

// A Batch describes one stored batch.
type Batch struct {
	BaseOffset, LastOffset int64
	LeaderEpoch            int32
	Bytes                  int
	Sum                    uint32 // CRC-32C of all its bytes: equal batches have equal sums

	ProducerID                    int64
	ProducerEpoch                 int16
	Transactional, Marker, Commit bool
}

// Batches describes the stored batches that hold records in [from, to), whether they are committed
// or not. The first may begin before from; to must not lie inside a batch.
func (b *Broker) Batches(tp metadata.TopicIDPartition, from, to int64) (batches []Batch, err error) {
	err = b.scan(tp, from, to, func(batch record.Batch) { batches = append(batches, describe(batch)) })
	return batches, err
}

// TransactionLog returns the states that a partition of __transaction_state stores in [from, to), behind
// the last record that is missing there.
func (b *Broker) TransactionLog(tp metadata.TopicIDPartition, from, to int64) (entries []TransactionEntry, err error) {
	next := from
	err = b.scan(tp, from, to, func(batch record.Batch) {
		for kv, err := range record.KeyValues(batch) {
			if err != nil || kv.Offset != next {
				entries = nil
			}
			next = kv.Offset + 1
			// The record with which each leader begins is no state.
			if e, err := transaction.Read(kv.Key, kv.Value); err == nil && e.State != transaction.Dead {
				entries = append(entries, e)
			}
		}
	})
	return entries, err
}

// scan shows visit each stored batch that holds records in [from, to). Its bytes are used again.
func (b *Broker) scan(tp metadata.TopicIDPartition, from, to int64, visit func(record.Batch)) error {
	r := b.replicas.replica(tp)
	if r == nil {
		return fmt.Errorf("%w: broker %d hosts no replica of partition %d", metadata.ErrReplicaNotAvailable, b.cfg.ID, tp.Partition)
	}
	const atOnce = 1 << 20
	var buf []byte
	for from < to {
		var err error
		if buf, err = r.Log().Read(buf[:0], from, to, atOnce, true); err != nil {
			return err
		}
		next := from
		for batch := range record.Batches(buf) {
			visit(batch)
			next = batch.NextOffset()
		}
		if next == from { // nothing more below to
			break
		}
		from = next
	}
	return nil
}

func describe(b record.Batch) Batch {
	m, marker := b.Marker()
	return Batch{
		BaseOffset: b.BaseOffset(), LastOffset: b.LastOffset(), LeaderEpoch: b.LeaderEpoch(),
		Bytes: len(b), Sum: crc32.Checksum(b, castagnoli),
		ProducerID: b.ProducerID(), ProducerEpoch: b.ProducerEpoch(), Transactional: b.Transactional(), Marker: marker, Commit: m.Commit,
	}
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// ErrorResponse returns an answer to a request that has code in every item that the request names,
// and nothing else. Both are frames without their length. It returns nil if the request cannot be
// read.
func ErrorResponse(request []byte, code int16) []byte {
	return wire.ErrorAnswerFrame(request, code)
}
