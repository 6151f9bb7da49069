package invariant

import (
	"fmt"
	"slices"

	"github.com/brokersim/brokersim/metadata"
)

// A Transaction is one state of a transactional id.
type Transaction struct {
	ID         string
	State      string // under Kafka's name
	Producer   metadata.Producer
	Partitions []metadata.TopicPartition // that will get a marker
}

// An OpenTransaction transaction has records in a leader's log, and no marker.
type OpenTransaction struct {
	In          metadata.TopicPartition
	Producer    metadata.Producer
	FirstOffset int64
}

// CheckOpen returns an error for each hanging transaction: one that no marker will ever end. The transactions in
// open must have been open both before and after ids was read. all is true if ids is complete, because every
// transaction coordinator was available.
func CheckOpen(open []OpenTransaction, ids []Transaction, all bool) (broken []error) {
	byProducer := map[int64]Transaction{}
	for _, t := range ids {
		byProducer[t.Producer.ID] = t
	}
	for _, o := range open {
		var why string
		switch t, known := byProducer[o.Producer.ID]; {
		case known && !slices.Contains(t.Partitions, o.In):
			why = fmt.Sprintf("transactional id %q is %s without this partition", t.ID, t.State)
		case !known && all:
			why = "no transactional id has that producer"
		default:
			continue
		}
		broken = append(broken, fmt.Errorf("%v: the transaction of %v hangs from offset %d on: %s", o.In, o.Producer, o.FirstOffset, why))
	}
	return broken
}

// Decisions holds the commit and abort decisions of the transaction coordinators, in order, for each producer epoch
// and partition.
//
// Transactions have no number in a log. With transaction version 2 the producer epoch identifies one. With version
// 1 an epoch has many transactions, each partition takes part in only some of them, and a marker may be duplicated.
// So each partition is compared with __transaction_state, not with other partitions.
type Decisions map[producerPartition][]decision

// A producerPartition is the key for one producer, in one epoch, in one partition.
type producerPartition struct {
	metadata.Producer
	metadata.TopicPartition
}

type decision struct {
	id            string
	commit, abort bool // which markers are allowed; both while the transaction is Ongoing
}

func (d decision) allows(marker Batch) bool {
	return marker.Commit && d.commit || !marker.Commit && d.abort
}

// Add records the decisions in the states of one __transaction_state partition. The states must be contiguous up to
// the newest one, and must have been read after the batches that will be checked.
func (d Decisions) Add(states []Transaction) {
	first, last := map[string]Transaction{}, map[string]Transaction{}
	note := func(t Transaction, commit, abort bool) {
		// Skip the epoch in which the states begin, because its earlier transactions may be missing.
		if f := first[t.ID]; t.State != "Ongoing" || t.Producer == f.Producer && f.State != "Empty" {
			return
		}
		for _, p := range t.Partitions {
			at := producerPartition{t.Producer, p}
			d[at] = append(d[at], decision{t.ID, commit, abort})
		}
	}
	for _, t := range states {
		if _, seen := first[t.ID]; !seen {
			first[t.ID] = t
		}
		if commit, abort := t.State == "PrepareCommit", t.State == "PrepareAbort"; commit || abort {
			note(last[t.ID], commit, abort) // the previous state has the producer epoch of the records
		}
		last[t.ID] = t
	}
	for _, t := range last {
		note(t, true, true)
	}
}

// Check returns an error if a partition has committed records that were to be aborted, or the reverse. Each marker
// that ends records must match its own decision, later than the decision of the previous marker. Decisions may be
// skipped, because a transaction need not write to a partition that it has added, and retention or compaction may
// have removed what it wrote.
func (d Decisions) Check(in metadata.TopicPartition, batches []Batch) error {
	open := map[int64]metadata.Producer{}
	used := map[metadata.Producer]int{}
	for _, b := range batches {
		if b.Transactional && !b.Marker {
			open[b.Producer.ID] = b.Producer
		}
		p, ends := open[b.Producer.ID]
		if !b.Marker || !ends {
			continue
		}
		delete(open, p.ID)
		all := d[producerPartition{p, in}]
		if i := slices.IndexFunc(all[used[p]:], func(d decision) bool { return d.allows(b) }); i >= 0 {
			used[p] += i + 1
		} else if slices.ContainsFunc(all, func(d decision) bool { return !d.allows(b) }) {
			return fmt.Errorf("%v: a transaction of %q, %v, has a marker that contradicts the transaction coordinator's decision, at offset %d or before", in, all[0].id, p, b.Base)
		}
	}
	return nil
}
