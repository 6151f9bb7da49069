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

// takeTransactions adds the transactional ids to s. As for groups, it believes only the leader of each
// partition, and only in the current leader epoch.
func (s *Snapshot) takeTransactions(im *metadata.Image, known map[int32][]broker.TransactionsStatus) {
	topic := im.TopicByName(metadata.TransactionsTopic)
	if topic == nil {
		return
	}
	s.idsServed = make([]bool, len(topic.Partitions))
	for id, shards := range known {
		for _, shard := range shards {
			p, ok := im.Partition(metadata.TopicIDPartition{Topic: topic.ID, Partition: shard.Partition})
			if !ok || p.Leader != id || p.LeaderEpoch != shard.LeaderEpoch {
				continue
			}
			s.idsServed[shard.Partition] = true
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

// TransactionLog returns the states that transactional ids have been in, oldest first, as this broker's
// replica of a partition of __transaction_state stores them in [from, to). If compaction has left gaps
// it begins behind the last one, so that no step is missing between two states. It reads as
// [Broker.Batches] does.
func (b *Broker) TransactionLog(partition int32, from, to int64) ([]TransactionState, error) {
	run, tp, err := b.readable(metadata.TransactionsTopic, partition)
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
