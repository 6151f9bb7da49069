package brokertest

import (
	"cmp"
	"slices"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/internal/check/invariant"
	"github.com/brokersim/brokersim/metadata"
)

// UnrulyTransactions declares that the test breaks transactions on purpose, in ways that Kafka also allows: it sets
// transaction.partition.verification.enable=false, writes markers itself, or lets a delayed message of the older
// protocol arrive during the next transaction. Hanging transactions, and markers that contradict the transaction
// coordinator's decision, are then not reported. It may be called at any time before the test ends.
func (c *C) UnrulyTransactions() { c.unrulyTransactions.Store(true) }

// transactionViolations returns an error for each violated transaction rule. views must have been built from the
// two snapshots.
//
// An unclean election may lose a marker or a decision, so the rules do not apply after one. Records that an earlier
// cluster wrote to the same DataDir are not checked, because it is unknown whether that cluster had such an
// election.
func (c *C) transactionViolations(first, second brokersim.Snapshot, views []invariant.View) []error {
	if _, used := second.Partition(metadata.TransactionsTopic, 0); !used || c.unrulyTransactions.Load() {
		return nil
	}
	decisions := c.decisions()
	unclean := c.eventTracker.summary().unclean // read last, to include elections during the reads above
	for tp := range unclean {
		if tp.Topic == metadata.TransactionsTopic {
			return nil
		}
	}
	checkable := func(tp brokersim.TopicPartition, offset int64) bool {
		return !unclean[tp] && offset >= c.initialLogEnds[tp]
	}

	open := slices.DeleteFunc(openInBoth(first, second), func(o invariant.OpenTransaction) bool {
		return !checkable(brokersim.TopicPartition(o.In), o.FirstOffset)
	})
	all, _ := brokersim.TransactionsServed()(second)
	violations := invariant.CheckOpen(open, transactions(second.Transactions), all)
	for _, v := range views {
		if len(v.Replicas) == 0 {
			continue
		}
		tp := brokersim.TopicPartition{Topic: v.Topic, Partition: v.Partition}
		batches := slices.MaxFunc(v.Replicas, func(a, b invariant.Replica) int { return cmp.Compare(a.HW, b.HW) }).Batches
		if i := slices.IndexFunc(batches, func(b invariant.Batch) bool { return checkable(tp, b.Base) }); i >= 0 {
			if err := decisions.Check(metadata.TopicPartition(tp), batches[i:]); err != nil {
				violations = append(violations, err)
			}
		}
	}
	return violations
}

// openInBoth returns the transactions that the same leader has open in both snapshots. The second snapshot read its
// transactional ids between those two observations.
func openInBoth(first, second brokersim.Snapshot) (open []invariant.OpenTransaction) {
	for _, p := range second.Partitions {
		before, _ := first.Partition(p.Topic, p.Partition)
		earlier, _ := before.Replica(p.Leader)
		if !earlier.Leads || earlier.LeaderEpoch != p.LeaderEpoch {
			continue
		}
		leader, _ := p.Replica(p.Leader)
		for _, o := range leader.Open {
			if slices.Contains(earlier.Open, o) {
				open = append(open, invariant.OpenTransaction{
					In:       metadata.TopicPartition{Topic: p.Topic, Partition: p.Partition},
					Producer: metadata.Producer{ID: o.ProducerID, Epoch: o.Epoch}, FirstOffset: o.FirstOffset,
				})
			}
		}
	}
	return open
}

// decisions reads __transaction_state wherever it has a leader. It reads to the log end, because a
// leader that has just been elected does not know yet how much is committed.
func (c *C) decisions() invariant.Decisions {
	decisions := invariant.Decisions{}
	for _, p := range c.Snapshot().Partitions {
		r, _ := p.Replica(p.Leader)
		if p.Topic != metadata.TransactionsTopic || !r.Leads || r.LeaderEpoch != p.LeaderEpoch {
			continue
		}
		// If the broker is paused or has gone down meanwhile, its decisions are unknown and the check skips them.
		host := c.Cluster.Broker(r.Broker)
		if host == nil {
			continue // decommissioned meanwhile
		}
		if states, err := host.TransactionLog(p.Partition, max(r.LogStart, r.LEO-maxComparedRecords), r.LEO); err == nil {
			decisions.Add(transactions(states))
		}
	}
	return decisions
}

func transactions(states []brokersim.TransactionState) (all []invariant.Transaction) {
	for _, s := range states {
		t := invariant.Transaction{ID: s.ID, State: s.State, Producer: metadata.Producer{ID: s.ProducerID, Epoch: s.Epoch}}
		for _, p := range s.Partitions {
			t.Partitions = append(t.Partitions, metadata.TopicPartition(p))
		}
		all = append(all, t)
	}
	return all
}

// logEnds returns the leader's log end offset for each partition that is not empty.
func logEnds(s brokersim.Snapshot) map[brokersim.TopicPartition]int64 {
	ends := map[brokersim.TopicPartition]int64{}
	for _, p := range s.Partitions {
		if leader, _ := p.Replica(p.Leader); leader.LEO > 0 {
			ends[brokersim.TopicPartition{Topic: p.Topic, Partition: p.Partition}] = leader.LEO
		}
	}
	return ends
}
