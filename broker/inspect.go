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

// This file lets callers inspect a broker from outside its protocol. The cluster's snapshots and the checks at the
// end of a test use it.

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
	err = b.scan(tp, from, to, func(batch record.Batch) { batches = append(batches, describeBatch(batch)) })
	return batches, err
}

// TransactionLog returns the transaction states that a partition of __transaction_state stores in [from, to). If
// records are missing in that range, it returns only the states after the last gap.
func (b *Broker) TransactionLog(tp metadata.TopicIDPartition, from, to int64) (entries []TransactionEntry, err error) {
	next := from
	err = b.scan(tp, from, to, func(batch record.Batch) {
		for kv, err := range record.KeyValues(batch) {
			if err != nil || kv.Offset != next {
				entries = nil
			}
			next = kv.Offset + 1
			// Skip the record that each new leader writes first, which is not a transaction state.
			if e, err := transaction.Read(kv.Key, kv.Value); err == nil && e.State != transaction.Dead {
				entries = append(entries, e)
			}
		}
	})
	return entries, err
}

// scan calls visit for each stored batch that holds records in [from, to). The batch's memory is reused after visit
// returns.
func (b *Broker) scan(tp metadata.TopicIDPartition, from, to int64, visit func(record.Batch)) error {
	r := b.replicas.Replica(tp)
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
		if next == from { // no more batches below the offset to
			break
		}
		from = next
	}
	return nil
}

func describeBatch(b record.Batch) Batch {
	m, marker := b.Marker()
	return Batch{
		BaseOffset: b.BaseOffset(), LastOffset: b.LastOffset(), LeaderEpoch: b.LeaderEpoch(),
		Bytes: len(b), Sum: crc32.Checksum(b, castagnoli),
		ProducerID: b.ProducerID(), ProducerEpoch: b.ProducerEpoch(), Transactional: b.Transactional(), Marker: marker, Commit: m.Commit,
	}
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// ErrorResponse returns a response that has code in every item of the request, and no other content. Request and
// response are frames without their length prefix. It returns nil if the request cannot be decoded.
func ErrorResponse(request []byte, code int16) []byte {
	return wire.ErrorResponseFrame(request, code)
}
