package history

import (
	"errors"
	"fmt"
	"slices"
)

// What can be wrong with records. Each error of [Records.Broken] wraps one of these.
var (
	// ErrLost: a record was acknowledged, and committed if in a transaction, or it was read; and
	// another one has taken its offset, or a reader that has finished was not given it.
	ErrLost = errors.New("lost")
	// ErrDoubled: a record is in two places of its topic.
	ErrDoubled = errors.New("doubled")
	// ErrReordered: a record stands before one that its producer had sent earlier, or before one
	// that had been acknowledged when it was sent.
	ErrReordered = errors.New("reordered")
	// ErrPhantom: nobody sent a record that was read. Topics without any reported send have none.
	ErrPhantom = errors.New("phantom")
	// ErrDirtyRead: a record was read of a transaction that was aborted, or before its commit was
	// asked for.
	ErrDirtyRead = errors.New("dirty read")
	// ErrHalfTransaction: some records of a transaction are there, and others are not.
	ErrHalfTransaction = errors.New("half transaction")
	// ErrSkippedInput: a group has moved past a record that no committed transaction consumed.
	ErrSkippedInput = errors.New("skipped input")
	// ErrRepeatedInput: two committed transactions consumed the same record for one group.
	ErrRepeatedInput = errors.New("repeated input")
)

// Counts are the figures of a verdict. Fields may be added.
type Counts struct {
	// Records, each id once. One of a transaction is Acked when the commit is acknowledged, too.
	// What was read of an aborted or open transaction does not count as Read.
	Sent, Acked, Read int
	// Transactions, by what their producers have reported. Unknown includes those still open.
	Committed, Aborted, Unknown int
	// How often each error was found, allowed or not. Doubled counts the copies that are too many.
	Lost, Doubled, Reordered, Phantoms int
	DirtyReads, HalfTransactions       int
	SkippedInputs, RepeatedInputs      int

	_ struct{}
}

// Allow keeps kinds of errors out of Broken, such as ErrDoubled for a program that promises "at
// least once". They are still counted.
func (h *Records) Allow(kinds ...error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.allowed = append(h.allowed, kinds...)
}

// mostLines bounds how many errors of one kind are spelled out.
const mostLines = 10

// Broken returns an error of one line for every promise that was not kept. After the first few of a
// kind, one line says how many more there are. It may be called at any time: what is still under
// way breaks no promise.
func (h *Records) Broken() []error {
	h.mu.Lock()
	defer h.mu.Unlock()
	var broken, kinds []error
	found := map[error]int{}
	h.judge(func(kind error, _ *topic, format string, args ...any) {
		if slices.Contains(h.allowed, kind) {
			return
		}
		if found[kind]++; found[kind] <= mostLines {
			broken = append(broken, fmt.Errorf("%w: %s", kind, fmt.Sprintf(format, args...)))
		} else if found[kind] == mostLines+1 {
			kinds = append(kinds, kind)
		}
	})
	for _, kind := range kinds {
		broken = append(broken, fmt.Errorf("%w: and %d more", kind, found[kind]-mostLines))
	}
	return broken
}

// Count returns the figures of some topics, or of all if none is named. A transaction counts for
// the topics that it wrote to or consumed; skipped and repeated inputs for the one consumed.
func (h *Records) Count(topics ...string) Counts {
	h.mu.Lock()
	defer h.mu.Unlock()
	named := func(t *topic) bool { return len(topics) == 0 || slices.Contains(topics, t.name) }
	found := map[error]int{}
	j := h.judge(func(kind error, in *topic, _ string, _ ...any) { found[kind] += oneIf(named(in)) })
	c := Counts{
		Lost: found[ErrLost], Doubled: found[ErrDoubled], Reordered: found[ErrReordered], Phantoms: found[ErrPhantom],
		DirtyReads: found[ErrDirtyRead], HalfTransactions: found[ErrHalfTransaction],
		SkippedInputs: found[ErrSkippedInput], RepeatedInputs: found[ErrRepeatedInput],
	}
	for _, t := range h.topics {
		if !named(t) {
			continue
		}
		for _, r := range t.records {
			c.Sent += oneIf(len(r.sends) > 0)
			c.Acked += oneIf(slices.ContainsFunc(r.sends, func(s *Send) bool { return s.promised() != never }))
			c.Read += oneIf(slices.ContainsFunc(r.sightings, j.stands))
		}
	}
	for _, t := range h.transactions {
		if len(topics) == 0 || slices.ContainsFunc(t.sends, func(s *Send) bool { return named(s.record.topic) }) ||
			slices.ContainsFunc(t.inputs, func(in input) bool { return named(in.topic) }) {
			c.Committed += oneIf(t.committed != 0)
			c.Aborted += oneIf(t.aborted != 0)
			c.Unknown += oneIf(t.committed == 0 && t.aborted == 0)
		}
	}
	return c
}

func oneIf(b bool) int {
	if b {
		return 1
	}
	return 0
}
