package simulation

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/metadata"
)

// Transactions are the transactional programs of a plan, and what the cluster is like for them.
type Transactions struct {
	Version metadata.TransactionVersion // at the beginning
	// Change is when the cluster is told to take the other protocol; 0: never.
	Change          time.Duration
	StatePartitions int
	Timeout, Scan   time.Duration // of every transaction, and between two searches for those that are past it
	Session         time.Duration // of the copiers' group
	Cooperative     bool
	Programs        []Program
}

// A Program has one transactional id, under which one process follows another.
type Program struct {
	ID string
	// Copies says that it consumes entries in a group, and writes each to copies. Other programs
	// write what they like.
	Copies bool
	Burst  int           // records of a transaction, at most
	Rest   time.Duration // about how long it waits between two steps
	Lives  time.Duration // about how long until the next process starts
}

// The topics that transactions write to.
const (
	entries  = "entries"  // also has records outside of transactions
	copies   = "copies"   // has each record of entries once, in the same partition
	balances = "balances" // is compacted
	recent   = "recent"   // forgets records sooner than a transaction may last
)

// copiers is the group that consumes entries.
const copiers = "copiers"

// WithTransactions adds transactional programs to a plan, drawn from the same seed. They take the
// place of all producers and readers but one of each.
func (p Plan) WithTransactions() Plan {
	r := rand.New(rand.NewPCG(p.Seed, 8))
	t := &Transactions{
		Version: pick(r, metadata.TV1, metadata.TV2), Change: pick(r, 0, 0, between(r, time.Second, p.Length).Round(time.Millisecond)),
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
		return Topic{Name: name, Partitions: partitions, RF: pick(r, 2, 3, 3), MinISR: 2, Segment: 1 << (12 + r.IntN(2)), Transactional: true}
	}
	shared, compacted, aging := 1+r.Int32N(3), topic(balances, 1), topic(recent, 1)
	compacted.Keys, compacted.Tombstone = 1+r.IntN(10), millis(r, 100, 20_000)
	if slices.Contains(p.Faults, "rot") || slices.Contains(p.Faults, "power off") && !p.Synced {
		compacted.Tombstone = time.Hour // a replica that loses a marker must still find it at its leader
	}
	aging.Retention = millis(r, 300, 4000)
	p.Topics = append(slices.Clip(p.Topics), topic(entries, shared), topic(copies, shared), compacted, aging)
	p.Transactions, p.Producers, p.Readers, p.Guest = t, p.Producers[:1], 1, false
	p.OffsetsPartitions = 1 + r.IntN(2)
	p.Faults = slices.Clip(p.Faults)
	for _, f := range transactionMenu {
		if r.IntN(2) == 0 {
			p.Faults = append(p.Faults, f.name)
		}
	}
	p.Faults = append(p.Faults, pick(r, groupMenu...).name)
	return p
}

const versionFeature = "transaction.version"

func (t *Transactions) options() []brokersim.Option {
	return []brokersim.Option{
		brokersim.Feature(versionFeature, int(t.Version)),
		brokersim.BrokerConfig(fmt.Sprint("transaction.state.log.num.partitions=", t.StatePartitions),
			ms("transaction.abort.timed.out.transaction.cleanup.interval.ms", t.Scan)),
	}
}

// onlyTV2 reports whether no client ever speaks TV1.
func (t *Transactions) onlyTV2() bool { return t.Version == metadata.TV2 && t.Change == 0 }

// transactionPlaces returns the partitions that transactions write to.
func (p Plan) transactionPlaces() []metadata.TopicPartition {
	return p.placesOf(func(t Topic) bool { return t.Transactional })
}
