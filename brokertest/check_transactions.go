package brokertest

import (
	"cmp"
	"slices"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/internal/invariant"
	"github.com/brokersim/brokersim/metadata"
)

// UnrulyTransactions says that the test breaks transactions on purpose, as one can on Kafka: it sets
// transaction.partition.verification.enable=false, writes markers itself, or lets one of the older
// protocol arrive in the next transaction. That a transaction hangs, or ends otherwise than was decided,
// is then not reported. It may be called at any time before the test ends.
func (c *C) UnrulyTransactions() { c.unrulyTransactions.Store(true) }

// brokenTransactions returns an error for every rule of transactions that is broken. The views were made
// of the two snapshots.
//
// An unclean election may lose a marker or a decision, and then no rule holds. Whether an earlier
// cluster in the same DataDir had one is not known, so what that wrote is not judged.
func (c *C) brokenTransactions(first, second brokersim.Snapshot, views []invariant.View) []error {
	if _, used := second.Partition(metadata.TransactionsTopic, 0); !used || c.unrulyTransactions.Load() {
		return nil
	}
	decisions := c.decisions()
	unclean := c.chronicle.soFar().unclean // after every look
	for tp := range unclean {
		if tp.Topic == metadata.TransactionsTopic {
			return nil
		}
	}
	judged := func(tp brokersim.TopicPartition, offset int64) bool { return !unclean[tp] && offset >= c.inherited[tp] }

	open := slices.DeleteFunc(openInBoth(first, second), func(o invariant.Open) bool {
		return !judged(brokersim.TopicPartition(o.In), o.FirstOffset)
	})
	all, _ := brokersim.TransactionsServed()(second)
	wrong := invariant.CheckOpen(open, transactions(second.Transactions), all)
	for _, v := range views {
		if len(v.Replicas) == 0 {
			continue
		}
		tp := brokersim.TopicPartition{Topic: v.Topic, Partition: v.Partition}
		batches := slices.MaxFunc(v.Replicas, func(a, b invariant.Replica) int { return cmp.Compare(a.HW, b.HW) }).Batches
		if i := slices.IndexFunc(batches, func(b invariant.Batch) bool { return judged(tp, b.Base) }); i >= 0 {
			if err := decisions.Check(metadata.TopicPartition(tp), batches[i:]); err != nil {
				wrong = append(wrong, err)
			}
		}
	}
	return wrong
}

// openInBoth returns the transactions that one and the same leader has open in both snapshots. The
// transactional ids of the second one were looked at in between.
func openInBoth(first, second brokersim.Snapshot) (open []invariant.Open) {
	for _, p := range second.Partitions {
		before, _ := first.Partition(p.Topic, p.Partition)
		earlier, _ := before.Replica(p.Leader)
		if !earlier.Leads || earlier.LeaderEpoch != p.LeaderEpoch {
			continue
		}
		leader, _ := p.Replica(p.Leader)
		for _, o := range leader.Open {
			if slices.Contains(earlier.Open, o) {
				open = append(open, invariant.Open{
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
		// Of a broker that is paused or has gone down meanwhile, no decision is known and none contradicted.
		host := c.Cluster.Broker(r.Broker)
		if host == nil {
			continue // decommissioned meanwhile
		}
		if states, err := host.TransactionLog(p.Partition, max(r.LogStart, r.LEO-mostRecords), r.LEO); err == nil {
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

// logEnds returns where the logs end that are not empty.
func logEnds(s brokersim.Snapshot) map[brokersim.TopicPartition]int64 {
	ends := map[brokersim.TopicPartition]int64{}
	for _, p := range s.Partitions {
		if leader, _ := p.Replica(p.Leader); leader.LEO > 0 {
			ends[brokersim.TopicPartition{Topic: p.Topic, Partition: p.Partition}] = leader.LEO
		}
	}
	return ends
}
