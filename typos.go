package brokersim

import (
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/brokersim/brokersim/internal/nearest"
)

// A suspicion is how a condition tells Wait that what it misses is probably mistyped. It travels in the
// snapshot, since a Cond returns only text, and so it also passes through the conditions that users write.
type suspicion struct{ raised atomic.Bool }

// suspect raises the suspicion unless hint is empty, and returns hint.
func (s Snapshot) suspect(hint string) string {
	if hint != "" && s.suspicion != nil {
		s.suspicion.raised.Store(true)
	}
	return hint
}

// partitionHint ends a message about a partition of the topic that does not exist.
func (s Snapshot) partitionHint(topic string) string {
	for _, p := range slices.Backward(s.Partitions) {
		if p.Topic == topic {
			return s.suspect(fmt.Sprintf(": the last partition is %s-%d", topic, p.Partition))
		}
	}
	return s.topicHint(topic)
}

func (s Snapshot) topicHint(topic string) string {
	names := column(s.Partitions, func(p PartitionState) string { return p.Topic })
	return s.suspect(nearest.Hint(topic, slices.Compact(names)))
}

func (s Snapshot) groupHint(id string) string {
	return s.suspect(nearest.Hint(id, column(s.Groups, func(g GroupState) string { return g.ID })))
}

func (s Snapshot) transactionHint(id string) string {
	return s.suspect(nearest.Hint(id, column(s.Transactions, func(t TransactionState) string { return t.ID })))
}

func (s Snapshot) noBroker(id int32) string {
	return s.suspect(fmt.Sprintf("there is no broker %d, only %v", id, column(s.Brokers, func(b BrokerState) int32 { return b.ID })))
}

// needing returns the same condition, which while it does not hold also says if one of the brokers does not exist.
func (cond Cond) needing(brokers ...int32) Cond {
	return func(s Snapshot) (bool, string) {
		ok, why := cond(s)
		for _, id := range brokers {
			if _, exists := s.Broker(id); !ok && !exists {
				return false, why + "; " + s.noBroker(id)
			}
		}
		return ok, why
	}
}

func column[Row, Cell any](rows []Row, of func(Row) Cell) []Cell {
	cells := make([]Cell, len(rows))
	for i, row := range rows {
		cells[i] = of(row)
	}
	return cells
}
