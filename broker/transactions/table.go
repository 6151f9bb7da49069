package transactions

import (
	"slices"
	"strings"

	"github.com/brokersim/brokersim/broker/shards"
	"github.com/brokersim/brokersim/partition/record"
	"github.com/brokersim/brokersim/transaction"
)

// A table is the state that results from the records of a partition of __transaction_state.
type table struct {
	// entries holds the committed entry of each transactional id.
	entries map[string]transaction.Entry
	// uncommitted holds the steps that are appended and not known to be committed, oldest first.
	uncommitted []appended
	// waiters has a channel for each id that a request waits for. The id's next change closes it.
	waiters map[string]chan struct{}
}

// appended is a step with the offset of its record.
type appended struct {
	transaction.Step
	offset int64
}

// format is the record format of __transaction_state. A step that is loaded from the log has the cause Unchanged.
var format = shards.Format[table, transaction.Step]{
	NoOp:   transaction.UnknownEntry("").Key(),
	Encode: func(s transaction.Step) record.KeyValue { return record.KeyValue{Key: s.Key(), Value: s.Value()} },
	Decode: func(kv record.KeyValue) (transaction.Step, bool, error) {
		e, err := transaction.Read(kv.Key, kv.Value)
		return transaction.Step{Entry: e}, err == nil, err
	},
	Finishes: func(s transaction.Step) bool { return s.State.Prepared() || s.State.Complete() },
	Apply: func(t *table, s transaction.Step, offset int64) {
		if s.Cause == transaction.Unchanged {
			t.put(s.Entry)
			return
		}
		t.uncommitted = append(t.uncommitted, appended{s, offset})
		t.wake(s.ID)
	},
}

func (t *table) put(e transaction.Entry) {
	switch {
	case e.State == transaction.Dead:
		delete(t.entries, e.ID)
	case t.entries == nil:
		t.entries = map[string]transaction.Entry{e.ID: e}
	default:
		t.entries[e.ID] = e
	}
}

// committed returns the entry of an id that can no longer be lost.
func (t *table) committed(id string) transaction.Entry {
	if e, ok := t.entries[id]; ok {
		return e
	}
	return transaction.UnknownEntry(id)
}

// newest returns the id's latest entry, from which the next step is decided, and the offset of the entry's record.
// If the record is already committed, the offset is -1.
func (t *table) newest(id string) (e transaction.Entry, offset int64) {
	for i := len(t.uncommitted) - 1; i >= 0; i-- {
		if a := &t.uncommitted[i]; a.ID == id {
			return a.Entry, a.offset
		}
	}
	return t.committed(id), -1
}

// commit moves the uncommitted steps up to an offset into entries, in order, and calls each for every one of them.
func (t *table) commit(offset int64, each func(before transaction.Entry, s transaction.Step)) {
	n := 0
	for ; n < len(t.uncommitted) && t.uncommitted[n].offset <= offset; n++ {
		s := t.uncommitted[n].Step
		before := t.committed(s.ID)
		t.put(s.Entry)
		t.wake(s.ID)
		each(before, s)
	}
	t.uncommitted = slices.Delete(t.uncommitted, 0, n)
}

// entriesWhere returns the committed entries that satisfy a condition, by id.
func (t *table) entriesWhere(cond func(transaction.Entry) bool) (entries []transaction.Entry) {
	for _, e := range t.entries {
		if cond(e) {
			entries = append(entries, e)
		}
	}
	slices.SortFunc(entries, func(a, b transaction.Entry) int { return strings.Compare(a.ID, b.ID) })
	return entries
}

// changed returns a channel that is closed when the next step of an id is appended or committed.
func (t *table) changed(id string) <-chan struct{} {
	if t.waiters == nil {
		t.waiters = map[string]chan struct{}{}
	}
	if t.waiters[id] == nil {
		t.waiters[id] = make(chan struct{})
	}
	return t.waiters[id]
}

func (t *table) wake(id string) {
	if c := t.waiters[id]; c != nil {
		close(c)
		delete(t.waiters, id)
	}
}
