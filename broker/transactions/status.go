package transactions

import "github.com/brokersim/brokersim/transaction"

// A Status is a snapshot of the committed entries in a partition of __transaction_state that this broker leads.
type Status struct {
	Partition   int32
	LeaderEpoch int32
	Entries     []transaction.Entry // by id
}

// Committed returns the status of each partition whose ids this broker serves. It does not wait.
func (t *Transactions) Committed() (all []Status) {
	ready, _ := t.shards.Ready()
	for _, s := range ready {
		all = append(all, Status{s.Partition, s.Epoch, s.allEntries()})
	}
	return all
}

func (s *shard) allEntries() []transaction.Entry {
	return s.entriesWhere(func(transaction.Entry) bool { return true })
}

// entriesWhere returns the committed entries that satisfy a condition, by id.
func (s *shard) entriesWhere(cond func(transaction.Entry) bool) (entries []transaction.Entry) {
	s.View(func(t *table) { entries = t.entriesWhere(cond) })
	return entries
}
