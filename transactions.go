package brokersim

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/brokersim/brokersim/metadata"
)

// TransactionState is the committed state of a transactional id and of its newest transaction, as the
// id's broker knows it, which Kafka calls the transaction coordinator.
type TransactionState struct {
	ID         string
	State      string // Empty, Ongoing, PrepareCommit, PrepareAbort, CompleteCommit or CompleteAbort
	ProducerID int64
	Epoch      int16
	Partitions []TopicPartition // by topic and number; none once the transaction is complete
	Started    time.Time        // when its first partition was added; zero while Empty
	Timeout    time.Duration    // the producer's transaction.timeout.ms
	Broker     int32            // the id's broker, which FindCoordinator names
}

// Open reports whether a transaction is begun, and some partition may still lack its marker.
func (t TransactionState) Open() bool {
	return t.State == "Ongoing" || t.State == "PrepareCommit" || t.State == "PrepareAbort"
}

// An OpenTransaction has records in a replica's log, and no marker yet.
type OpenTransaction struct {
	ProducerID  int64
	Epoch       int16
	FirstOffset int64
}

// Transaction returns a transactional id of the snapshot. An id is missing while no broker serves it.
func (s Snapshot) Transaction(id string) (TransactionState, bool) {
	i, ok := slices.BinarySearchFunc(s.Transactions, id, func(t TransactionState, id string) int { return cmp.Compare(t.ID, id) })
	if !ok {
		return TransactionState{}, false
	}
	return s.Transactions[i], true
}

// TransactionBroker returns the broker of a transactional id: the leader of its partition of
// __transaction_state. It is nil while nobody leads that, and before any producer has used an id.
func (c *Cluster) TransactionBroker(id string) *Broker {
	t := c.decided().TopicByName(metadata.TransactionsTopic)
	if t == nil {
		return nil
	}
	return c.Broker(t.Partitions[metadata.GroupPartition(id, len(t.Partitions))].Leader)
}

// TransactionEnded holds when a producer has taken the transactional id, and every transaction that
// was begun with it has its marker in all its partitions. A producer is told of a commit before that.
// For the cluster a transaction begins with its first record or offset.
func TransactionEnded(id string) Cond {
	return func(s Snapshot) (bool, string) {
		t, ok := s.Transaction(id)
		if !ok {
			return false, fmt.Sprintf("a broker that knows transactional id %q%s", id, s.transactionHint(id))
		}
		return !t.Open(), fmt.Sprintf("the transaction of %q to end: it is %s in %v", id, t.State, t.Partitions)
	}
}

// TransactionsServed holds when every transactional id has a broker that knows its state, so that
// none is missing in the snapshot.
func TransactionsServed() Cond {
	return func(s Snapshot) (bool, string) {
		i := slices.Index(s.idsServed, false)
		return i < 0, fmt.Sprintf("a broker to serve the ids of %s-%d", metadata.TransactionsTopic, i)
	}
}

// LastStable holds when the leader's last stable offset has reached offset, so that a read_committed
// consumer gets that far. The marker that ends a transaction takes an offset, too.
func LastStable(topic string, partition int32, offset int64) Cond {
	return func(s Snapshot) (bool, string) {
		return onPartition(topic, partition, func(p PartitionState) (bool, string) {
			why := fmt.Sprintf("the last stable offset of %s-%d to reach %d: it is %d", topic, partition, offset, p.LastStable)
			if leader, _ := p.Replica(p.Leader); len(leader.Open) > 0 {
				why += ", held by " + s.whose(leader.Open[0])
			}
			return p.LastStable >= offset, why
		})(s)
	}
}

// whose names an open transaction by its transactional id, or else by its producer.
func (s Snapshot) whose(open OpenTransaction) string {
	for _, t := range s.Transactions {
		if t.ProducerID == open.ProducerID {
			return fmt.Sprintf("the transaction of %q", t.ID)
		}
	}
	return fmt.Sprintf("a transaction of producer %d", open.ProducerID)
}
