package simulation

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/metadata"
)

// Transactions is the transactional workload of a plan, with the cluster settings for it.
type Transactions struct {
	Version metadata.TransactionVersion // at the beginning
	// Change is when the cluster switches to the other transaction.version; 0 means never.
	Change          time.Duration
	StatePartitions int
	Timeout, Scan   time.Duration // the transaction timeout, and the interval of the scan for timed-out transactions
	Session         time.Duration // of the copiers' group
	Cooperative     bool
	Programs        []Program
}

// A Program is a transactional application: a sequence of processes with the same transactional id.
type Program struct {
	ID string
	// Copies says that it consumes the topic "entries" in a group, and writes each record to the topic
	// "copies". Other programs write random records.
	Copies bool
	Burst  int           // records of a transaction, at most
	Rest   time.Duration // about how long it waits between two steps
	Lives  time.Duration // about how long until the next process starts
}

// The topics that transactions write to.
const (
	entriesTopic  = "entries"  // also has records outside of transactions
	copiesTopic   = "copies"   // has each record of entriesTopic once, in the same partition
	balancesTopic = "balances" // is compacted
	recentTopic   = "recent"   // has a retention that can be shorter than a transaction
)

// copiersGroup is the group that consumes entriesTopic.
const copiersGroup = "copiers"

// WithTransactions adds random transactional programs to a plan, generated from the same seed. They
// replace all producers and readers but one of each.
func (p Plan) WithTransactions() Plan {
	r := rand.New(rand.NewPCG(p.Seed, 8))
	t := &Transactions{
		Version: pickRandom(r, metadata.TV1, metadata.TV2), Change: pickRandom(r, 0, 0, randomDuration(r, time.Second, p.Length).Round(time.Millisecond)),
		StatePartitions: 1 + r.IntN(3), Timeout: millis(r, 700, 5000), Scan: millis(r, 100, 1000),
		Session: millis(r, 600, 3000), Cooperative: r.IntN(2) == 0,
	}
	for _, role := range []string{"writer", "copier"} {
		for i := range 1 + r.IntN(3) {
			t.Programs = append(t.Programs, Program{
				ID: fmt.Sprint(role, i), Copies: role == "copier", Burst: 2 + r.IntN(8), Rest: millis(r, 15, 150), Lives: millis(r, 1500, 15_000),
			})
		}
	}
	topic := func(name string, partitions int32) Topic {
		return Topic{Name: name, Partitions: partitions, RF: pickRandom(r, 2, 3, 3), MinISR: 2, Segment: 1 << (12 + r.IntN(2)), Transactional: true}
	}
	shared, compacted, aging := 1+r.Int32N(3), topic(balancesTopic, 1), topic(recentTopic, 1)
	compacted.Keys, compacted.Tombstone = 1+r.IntN(10), millis(r, 100, 20_000)
	if slices.Contains(p.Faults, "rot") || slices.Contains(p.Faults, "power off") && !p.Synced {
		compacted.Tombstone = time.Hour // a replica that loses a marker must still find it at its leader
	}
	aging.Retention = millis(r, 300, 4000)
	p.Topics = append(slices.Clip(p.Topics), topic(entriesTopic, shared), topic(copiesTopic, shared), compacted, aging)
	p.Transactions, p.Producers, p.Readers, p.Guest = t, p.Producers[:1], 1, false
	p.OffsetsPartitions = 1 + r.IntN(2)
	p.Faults = slices.Clip(p.Faults)
	for _, f := range transactionFaults {
		if r.IntN(2) == 0 {
			p.Faults = append(p.Faults, f.name)
		}
	}
	p.Faults = append(p.Faults, pickRandom(r, groupFaults...).name)
	return p
}

const versionFeature = "transaction.version"

func (t *Transactions) options() []brokersim.Option {
	return []brokersim.Option{
		brokersim.Feature(versionFeature, int(t.Version)),
		brokersim.BrokerConfig(fmt.Sprint("transaction.state.log.num.partitions=", t.StatePartitions),
			millisConfig("transaction.abort.timed.out.transaction.cleanup.interval.ms", t.Scan)),
	}
}

// onlyTV2 reports whether no client ever speaks TV1.
func (t *Transactions) onlyTV2() bool { return t.Version == metadata.TV2 && t.Change == 0 }

// transactionPartitions returns the partitions that transactions write to.
func (p Plan) transactionPartitions() []metadata.TopicPartition {
	return p.partitionsOf(func(t Topic) bool { return t.Transactional })
}
