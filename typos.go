package brokersim

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/brokersim/brokersim/internal/base/nearest"
)

// A typoFlag lets a condition notify Wait that a name is probably mistyped. It is stored in the snapshot because a
// Cond returns only text. That way it also works inside conditions that users write.
type typoFlag struct{ raised atomic.Bool }

// flagTypo raises the snapshot's typoFlag unless hint is empty, and returns hint.
func (s Snapshot) flagTypo(hint string) string {
	if hint != "" && s.typoFlag != nil {
		s.typoFlag.raised.Store(true)
	}
	return hint
}

// partitionHint returns a suffix for a message about a missing partition: the topic's last partition, or a similar
// topic name.
func (s Snapshot) partitionHint(topic string) string {
	for _, p := range slices.Backward(s.Partitions) {
		if p.Topic == topic {
			return s.flagTypo(fmt.Sprintf(": the last partition is %s-%d", topic, p.Partition))
		}
	}
	return s.topicHint(topic)
}

func (s Snapshot) topicHint(topic string) string {
	names := mapSlice(s.Partitions, func(p PartitionState) string { return p.Topic })
	return s.flagTypo(nearest.Hint(topic, slices.Compact(names)))
}

func (s Snapshot) groupHint(id string) string {
	return s.flagTypo(nearest.Hint(id, mapSlice(s.Groups, func(g GroupState) string { return g.ID })))
}

// otherGroups names the cluster's groups if they are few. It flags no typo, because the missing group may still come.
func (s Snapshot) otherGroups() string {
	const few = 3
	if len(s.Groups) == 0 || len(s.Groups) > few {
		return ""
	}
	return "; the cluster has only " + strings.Join(mapSlice(s.Groups, func(g GroupState) string { return strconv.Quote(g.ID) }), ", ")
}

func (s Snapshot) transactionHint(id string) string {
	return s.flagTypo(nearest.Hint(id, mapSlice(s.Transactions, func(t TransactionState) string { return t.ID })))
}

func (s Snapshot) noBrokerHint(id int32) string {
	return s.flagTypo(fmt.Sprintf("there is no broker %d, only %v", id, mapSlice(s.Brokers, func(b BrokerState) int32 { return b.ID })))
}

// withBrokerHint wraps cond. If cond does not hold and one of the brokers does not exist, the message says so too.
func (cond Cond) withBrokerHint(brokers ...int32) Cond {
	return func(s Snapshot) (bool, string) {
		ok, why := cond(s)
		for _, id := range brokers {
			if _, exists := s.Broker(id); !ok && !exists {
				return false, why + "; " + s.noBrokerHint(id)
			}
		}
		return ok, why
	}
}

func mapSlice[Row, Cell any](rows []Row, of func(Row) Cell) []Cell {
	cells := make([]Cell, len(rows))
	for i, row := range rows {
		cells[i] = of(row)
	}
	return cells
}
