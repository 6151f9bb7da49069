package brokersim

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/brokersim/brokersim/metadata"
)

// TransactionState is the committed state of a transactional id and of its newest transaction, as its transaction
// coordinator knows it.
type TransactionState struct {
	ID         string
	State      string // Empty, Ongoing, PrepareCommit, PrepareAbort, CompleteCommit or CompleteAbort
	ProducerID int64
	Epoch      int16
	Partitions []TopicPartition // by topic and number; none once the transaction is complete
	Started    time.Time        // when its first partition was added; zero while Empty
	Timeout    time.Duration    // the producer's transaction.timeout.ms
	Broker     int32            // the transaction coordinator, as returned by FindCoordinator
}

// Open reports whether a transaction has begun and some partition may still lack its commit or abort marker.
func (t TransactionState) Open() bool {
	return t.State == "Ongoing" || t.State == "PrepareCommit" || t.State == "PrepareAbort"
}

// An OpenTransaction has records in a replica's log, and no marker yet.
type OpenTransaction struct {
	ProducerID  int64
	Epoch       int16
	FirstOffset int64
}

// Transaction returns the state of a transactional id. An id is missing while its transaction coordinator is
// unavailable.
func (s Snapshot) Transaction(id string) (TransactionState, bool) {
	i, ok := slices.BinarySearchFunc(s.Transactions, id, func(t TransactionState, id string) int { return cmp.Compare(t.ID, id) })
	if !ok {
		return TransactionState{}, false
	}
	return s.Transactions[i], true
}

// TransactionBroker is another name for [Cluster.TransactionCoordinator].
func (c *Cluster) TransactionBroker(id string) *Broker { return c.TransactionCoordinator(id) }

// TransactionCoordinator returns the transaction coordinator of a transactional id: the broker that leads the id's
// partition of __transaction_state. It returns nil while that partition has no leader, and until the first
// transactional producer has caused the topic to be created.
func (c *Cluster) TransactionCoordinator(id string) *Broker {
	return c.leaderForKey(metadata.TransactionsTopic, id)
}

// TransactionEnded holds when a producer has initialized the transactional id, and every transaction begun with it
// has its marker in all its partitions. A commit is acknowledged to the producer before that. For the cluster, a
// transaction begins with its first record or offset commit.
func TransactionEnded(id string) Cond {
	return func(s Snapshot) (bool, string) {
		t, ok := s.Transaction(id)
		if !ok {
			return false, fmt.Sprintf("a transaction coordinator that knows transactional id %q%s", id, s.transactionHint(id))
		}
		return !t.Open(), fmt.Sprintf("the transaction of %q to end: it is %s in %v", id, t.State, t.Partitions)
	}
}

// TransactionsServed holds when every partition of __transaction_state has been loaded by its transaction
// coordinator, so that no transactional id is missing from the snapshot.
func TransactionsServed() Cond {
	return func(s Snapshot) (bool, string) {
		i := slices.Index(s.transactionsServed, false)
		return i < 0, fmt.Sprintf("a transaction coordinator to load %s-%d", metadata.TransactionsTopic, i)
	}
}

// LastStable holds when the leader's last stable offset has reached offset, so that a read_committed
// consumer gets that far. The marker that ends a transaction takes an offset, too.
func LastStable(topic string, partition int32, offset int64) Cond {
	return func(s Snapshot) (bool, string) {
		return onPartition(topic, partition, func(p PartitionState) (bool, string) {
			why := fmt.Sprintf("the last stable offset of %s-%d to reach %d: it is %d", topic, partition, offset, p.LastStable)
			if leader, _ := p.Replica(p.Leader); len(leader.Open) > 0 {
				why += ", held by " + s.describeOpen(leader.Open[0])
			}
			return p.LastStable >= offset, why
		})(s)
	}
}

// describeOpen names an open transaction by its transactional id, or else by its producer id.
func (s Snapshot) describeOpen(open OpenTransaction) string {
	for _, t := range s.Transactions {
		if t.ProducerID == open.ProducerID {
			return fmt.Sprintf("the transaction of %q", t.ID)
		}
	}
	return fmt.Sprintf("a transaction of producer %d", open.ProducerID)
}
