package compaction

import (
	"cmp"
	"slices"

	"github.com/brokersim/brokersim/partition/record"
	"github.com/brokersim/brokersim/partition/segment"
)

// transactions is a filter's state of the log's transactions, by producer id.
type transactions struct {
	aborts map[int64][]segment.AbortedTransaction // oldest first
	open   map[int64]bool                         // true if a batch has been kept since the producer's last marker
}

func newTransactions(aborted []segment.AbortedTransaction) transactions {
	t := transactions{aborts: map[int64][]segment.AbortedTransaction{}, open: map[int64]bool{}}
	for _, a := range aborted {
		t.aborts[a.ProducerID] = append(t.aborts[a.ProducerID], a)
	}
	return t
}

// aborted reports whether b has the records of an aborted transaction.
func (t transactions) aborted(b record.Batch) bool {
	if !b.Transactional() || b.Control() {
		return false
	}
	list := t.aborts[b.ProducerID()]
	i, _ := slices.BinarySearchFunc(list, b.BaseOffset(), func(a segment.AbortedTransaction, offset int64) int { return cmp.Compare(a.Marker, offset) })
	return i < len(list) && list[i].FirstOffset <= b.BaseOffset()
}

// markerObsolete reports whether a control batch is a marker, or the bare header of one, whose transaction has no
// batches left. Segments are replaced in offset order, so no crash can bring back a batch without its marker.
func (t transactions) markerObsolete(control record.Batch) bool {
	_, marker := control.Marker()
	return (marker || control.Count() == 0) && !t.open[control.ProducerID()]
}

// observe updates the state for the next batch. stays is true if any part of the batch is kept.
func (t transactions) observe(b record.Batch, stays bool) {
	if _, marker := b.Marker(); marker {
		delete(t.open, b.ProducerID())
	} else if stays && b.Transactional() && !b.Control() {
		t.open[b.ProducerID()] = true
	}
}
