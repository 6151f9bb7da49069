package transaction

import (
	"slices"

	"github.com/brokersim/brokersim/metadata"
)

// Add makes partitions part of p's transaction, and begins one if none is open.
func (e Entry) Add(p metadata.Producer, partitions []Partition, v metadata.TransactionVersion, at StepContext) (Step, error) {
	if e.State.Prepared() { // This check comes first, because p may be the producer of the next transaction.
		return Step{}, e.stateError(metadata.ErrConcurrentTransactions)
	}
	if err := e.ownedBy(p); err != nil {
		return Step{}, err
	}
	all := slices.Concat(e.Partitions, partitions)
	slices.SortFunc(all, Partition.Compare)
	all = slices.Compact(all)
	switch {
	case e.State != Ongoing:
		e.Started, e.Last, e.takenOver = at.Now, metadata.NoProducer, false
	case len(all) == len(e.Partitions):
		return e.unchangedStep(), nil
	}
	e.Partitions, e.Version = slices.Clone(all), v // Clone drops the capacity that duplicates in the request used.
	return e.transitionTo(Ongoing, ProducerRequested, at), nil
}

// Verify returns an error unless p may write to the transaction's partitions; see Has.
func (e Entry) Verify(p metadata.Producer) error {
	if err := e.ownedBy(p); err != nil {
		return err
	}
	if e.State.Prepared() {
		return e.stateError(metadata.ErrConcurrentTransactions)
	}
	return nil
}

// Has reports whether a partition is part of the transaction.
func (e Entry) Has(p Partition) bool {
	_, ok := slices.BinarySearchFunc(e.Partitions, p, Partition.Compare)
	return ok
}
