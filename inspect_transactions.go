package brokersim

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/brokersim/brokersim/broker"
	"github.com/brokersim/brokersim/metadata"
)

// transactions returns, by broker, what the running brokers know of transactional ids.
func (c *Cluster) transactions() map[int32][]broker.TransactionsStatus {
	all := map[int32][]broker.TransactionsStatus{}
	for _, b := range c.brokers() {
		if run, ok := b.process.Current(); ok {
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
	run, tp, err := b.checkReadable(metadata.TransactionsTopic, partition)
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
