package history

import (
	"errors"
	"fmt"
	"slices"
)

// These are the kinds of violations. Each error of [Records.Broken] wraps one of them, and is a
// [*RecordError] if the position of its record is known.
var (
	// ErrLost means that a record was acknowledged or read, but later another record took its offset, or a finished
	// reader did not get it. A transactional record counts as acknowledged only once it is committed.
	ErrLost = errors.New("lost")
	// ErrDoubled means that a record is duplicated: it is at two positions in its topic.
	ErrDoubled = errors.New("doubled")
	// ErrReordered means that a record precedes one that its producer had sent earlier, or one that had been
	// acknowledged before it was sent.
	ErrReordered = errors.New("reordered")
	// ErrPhantom means that a record was read that no producer sent. It is not reported for topics without any
	// reported send.
	ErrPhantom = errors.New("phantom")
	// ErrDirtyRead means that a record was read although its transaction was aborted, or before the commit was
	// requested.
	ErrDirtyRead = errors.New("dirty read")
	// ErrHalfTransaction means that a transaction was not atomic: some of its records are visible and others are
	// missing.
	ErrHalfTransaction = errors.New("half transaction")
	// ErrSkippedInput means that a group has moved past a record that no committed transaction consumed.
	ErrSkippedInput = errors.New("skipped input")
	// ErrRepeatedInput means that two committed transactions consumed the same record for one group.
	ErrRepeatedInput = errors.New("repeated input")
)

// Counts are the totals of a checked history. Fields may be added.
type Counts struct {
	// These count records, each id once. A transactional record is Acked only when its commit is acknowledged too.
	// Records of aborted or open transactions do not count as Read.
	Sent, Acked, Read int
	// Transactions, by what their producers have reported. Unknown includes those still open.
	Committed, Aborted, Unknown int
	// These count the violations of each kind, including allowed ones. Doubled counts the surplus copies.
	Lost, Doubled, Reordered, Phantoms int
	DirtyReads, HalfTransactions       int
	SkippedInputs, RepeatedInputs      int

	_ struct{}
}

// Allow excludes kinds of errors from Broken, such as ErrDoubled for a program with at-least-once delivery. Count
// still includes them.
func (rs *Records) Allow(kinds ...error) {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	rs.allowed = append(rs.allowed, kinds...)
}

// maxErrorsPerKind limits how many errors of one kind Broken returns individually.
const maxErrorsPerKind = 10

// Broken checks the history and returns a one-line error for every violation. After the first few of a kind, one
// error says how many more there are. It may be called at any time: operations in progress do not count as
// violations.
func (rs *Records) Broken() []error {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	var broken, kinds []error
	found := map[error]int{}
	rs.check(func(kind error, at place, format string, args ...any) {
		if slices.Contains(rs.allowed, kind) {
			return
		}
		if found[kind]++; found[kind] <= maxErrorsPerKind {
			broken = append(broken, at.locate(fmt.Errorf("%w: %s", kind, fmt.Sprintf(format, args...))))
		} else if found[kind] == maxErrorsPerKind+1 {
			kinds = append(kinds, kind)
		}
	})
	for _, kind := range kinds {
		broken = append(broken, fmt.Errorf("%w: and %d more", kind, found[kind]-maxErrorsPerKind))
	}
	return broken
}

// Count returns the totals for the given topics, or for all topics if none is given. A transaction counts for the
// topics that it wrote to or consumed. Skipped and repeated inputs count for the consumed topic.
func (rs *Records) Count(topics ...string) Counts {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	named := func(topic string) bool { return len(topics) == 0 || slices.Contains(topics, topic) }
	found := map[error]int{}
	j := rs.check(func(kind error, at place, _ string, _ ...any) { found[kind] += oneIf(named(at.topic)) })
	c := Counts{
		Lost: found[ErrLost], Doubled: found[ErrDoubled], Reordered: found[ErrReordered], Phantoms: found[ErrPhantom],
		DirtyReads: found[ErrDirtyRead], HalfTransactions: found[ErrHalfTransaction],
		SkippedInputs: found[ErrSkippedInput], RepeatedInputs: found[ErrRepeatedInput],
	}
	for _, t := range rs.topics {
		if !named(t.name) {
			continue
		}
		for _, r := range t.records {
			c.Sent += oneIf(len(r.sends) > 0)
			c.Acked += oneIf(slices.ContainsFunc(r.sends, func(s *Send) bool { return s.guaranteedAt() != never }))
			c.Read += oneIf(slices.ContainsFunc(r.sightings, j.isValid))
		}
	}
	for _, t := range rs.transactions {
		if len(topics) == 0 || slices.ContainsFunc(t.sends, func(s *Send) bool { return named(s.record.topic.name) }) ||
			slices.ContainsFunc(t.inputs, func(in input) bool { return named(in.topic.name) }) {
			c.Committed += oneIf(t.committed != 0)
			c.Aborted += oneIf(t.aborted != 0)
			c.Unknown += oneIf(t.committed == 0 && t.aborted == 0)
		}
	}
	return c
}

// Lost returns the sorted ids of all records of a topic that are lost in the sense of [ErrLost], even if that is allowed.
func (rs *Records) Lost(topic string) (ids []string) {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	for r := range rs.check(func(error, place, string, ...any) {}).lost {
		if r.topic.name == topic {
			ids = append(ids, r.id)
		}
	}
	slices.Sort(ids)
	return ids
}

func oneIf(b bool) int {
	if b {
		return 1
	}
	return 0
}
