package brokersim

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/brokersim/brokersim/broker"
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

// transactions returns, by broker, what the running brokers know of transactional ids.
func (c *Cluster) transactions() map[int32][]broker.TransactionsStatus {
	all := map[int32][]broker.TransactionsStatus{}
	for _, b := range c.brokers() {
		if run, ok := runningBroker(b); ok {
			all[b.id] = run.Transactions()
		}
	}
	return all
}

// addTransactions adds the transactional ids to s. Like addGroups, it uses only the leader of each partition in the
// current leader epoch.
func (s *Snapshot) addTransactions(im *metadata.Image, known map[int32][]broker.TransactionsStatus) {
	topic := im.TopicByName(metadata.TransactionsTopic)
	if topic == nil {
		return
	}
	s.transactionsServed = make([]bool, len(topic.Partitions))
	for id, shards := range known {
		for _, shard := range shards {
			p, ok := im.Partition(metadata.TopicIDPartition{Topic: topic.ID, Partition: shard.Partition})
			if !ok || p.Leader != id || p.LeaderEpoch != shard.LeaderEpoch {
				continue
			}
			s.transactionsServed[shard.Partition] = true
			for _, e := range shard.Entries {
				s.Transactions = append(s.Transactions, transactionState(e, id))
			}
		}
	}
	slices.SortFunc(s.Transactions, func(a, b TransactionState) int { return cmp.Compare(a.ID, b.ID) })
}

func transactionState(e broker.TransactionEntry, on int32) TransactionState {
	t := TransactionState{
		ID: e.ID, State: e.State.String(), ProducerID: e.Producer.ID, Epoch: e.Producer.Epoch,
		Started: e.Started, Timeout: e.Timeout, Broker: on,
	}
	for _, p := range e.Partitions {
		t.Partitions = append(t.Partitions, TopicPartition(p.TopicPartition))
	}
	return t
}

// TransactionLog returns the states that transactional ids have been in, oldest first. It reads them from the
// offset range [from, to) of this broker's replica of a __transaction_state partition. If compaction has left gaps,
// it starts after the last gap, so that no transition is missing. It reads the log directly, like [Broker.Batches].
func (b *Broker) TransactionLog(partition int32, from, to int64) ([]TransactionState, error) {
	run, tp, err := checkReadable(b, metadata.TransactionsTopic, partition)
	if err != nil {
		return nil, err
	}
	entries, err := run.TransactionLog(tp, from, to)
	if err != nil {
		return nil, fmt.Errorf("read %s-%d on %v: %w", metadata.TransactionsTopic, partition, b.process, err)
	}
	states := make([]TransactionState, len(entries))
	for i, e := range entries {
		states[i] = transactionState(e, b.id)
	}
	return states, nil
}
