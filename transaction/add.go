package transaction

import (
	"slices"

	"github.com/brokersim/brokersim/metadata"
)

// Add makes partitions part of p's transaction, and begins one if none is open.
func (e Entry) Add(p metadata.Producer, partitions []Partition, v metadata.TransactionVersion, at Moment) (Step, error) {
	if e.State.Prepared() { // before all else: p may be the producer that comes after it
		return Step{}, e.refuse(metadata.ErrConcurrentTransactions)
	}
	if err := e.ownedBy(p); err != nil {
		return Step{}, err
	}
	all := slices.Concat(e.Partitions, partitions)
	slices.SortFunc(all, Partition.Compare)
	all = slices.Compact(all)
	switch {
	case e.State != Ongoing:
		e.Started, e.Last, e.ousted = at.Now, metadata.NoProducer, false
	case len(all) == len(e.Partitions):
		return e.unchanged(), nil
	}
	e.Partitions, e.Version = slices.Clone(all), v // without the room that a request's repetitions took
	return e.to(Ongoing, Asked, at), nil
}

// Verify returns an error unless p may write to the partitions that the entry Has.
func (e Entry) Verify(p metadata.Producer) error {
	if err := e.ownedBy(p); err != nil {
		return err
	}
	if e.State.Prepared() {
		return e.refuse(metadata.ErrConcurrentTransactions)
	}
	return nil
}

// Has reports whether a partition is part of the transaction.
func (e Entry) Has(p Partition) bool {
	_, ok := slices.BinarySearchFunc(e.Partitions, p, Partition.Compare)
	return ok
}
