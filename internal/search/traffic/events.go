package traffic

import (
	"cmp"
	"slices"
	"time"
)

// This file has the events of a run. No verdict depends on them; they explain a failure.

// An Event is a step with its details.
type Event struct {
	Step
	Range
	Key, Value string // the beginning of a record, a call or a line of output
	Producer   int64  // the producer id of a stored record or a marker
	Epoch      int32  // of the leader that has stored a record
	Status     int    // of an HTTP response
	Fault      Fault
	Stack      []Frame // where the process was, the innermost call first
	Automatic  bool    // no line of the user has waited for this commit

	Dropped bool   // a fault has kept the message from its receiver
	Error   string // with which a broker has rejected a commit or the end of a transaction, or a server a call

	Record    string // the name of its record, if an explanation follows two
	Uncertain bool   // it may belong to another record than the one that an explanation follows
}

// A Range is some offsets of a partition. To is excluded.
type Range struct {
	Topic     string
	Partition int32
	From, To  int64
}

// SamePartition reports whether both ranges lie in one partition.
func (r Range) SamePartition(other Range) bool {
	return r.Topic == other.Topic && r.Partition == other.Partition
}

// Covers reports whether the range has the first offset of another.
func (r Range) Covers(other Range) bool {
	return r.SamePartition(other) && r.From <= other.From && other.From < r.To
}

// A Fault has the details of a FaultInjected, whose Process is that of the target, or else that of the trigger.
type Fault struct {
	Target, Trigger string
	Params          string // the words that follow the target in a schedule
	For             time.Duration
}

// A Frame is one call of a stack.
type Frame struct {
	Function, File string
	Line           int
	Users          bool // it is not in a library
}

// The texts of some steps.
const (
	WithError       = "with an error"    // Ended
	WithSuccess     = "with status 0"    // Ended
	AtLatest        = "latest"           // Began
	ReadUncommitted = "read_uncommitted" // Fetched
	Aborts          = "aborts"           // TransactionEnded and MarkerStored
	CommitsAll      = "commits"          // likewise
	InShareGroup    = "share group"      // CommitSent
)

// The limits of the events.
const (
	MaxEvents     = 10_000 // of each kind
	MaxEventBytes = 1024   // of a key, a value or a call
)

// Log adds an event.
func (h *History) Log(e Event) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if e.Kind == FaultInjected {
		h.noteLocked(e.Kind, nil, e.Text)
	}
	h.logLocked(e)
}

func (h *History) logLocked(e Event) {
	if h.eventCounts[e.Kind] == MaxEvents {
		h.incomplete = h.incomplete || e.Kind != Printed
		return
	}
	h.eventCounts[e.Kind]++
	e.Step = h.stamp(e.Step)
	h.events = append(h.events, e)
}

// Head returns as much of a key, a value or a call as an event keeps.
func Head(b []byte) string { return string(b[:min(len(b), MaxEventBytes)]) }

// A Message stands for the steps that one message of a process has added.
type Message struct {
	process     *Process
	after, last int // orders
}

// Follow returns the message that note adds to the history.
func (h *History) Follow(p *Process, note func()) Message {
	p.noting.Lock()
	defer p.noting.Unlock()
	order := func() int {
		h.mu.Lock()
		defer h.mu.Unlock()
		return h.order
	}
	after := order()
	note()
	return Message{p, after, order()}
}

// An amendment is what has become known of a message after it was noted.
type amendment struct {
	Message
	change func(*Event)
}

func (h *History) amendLocked(m Message, change func(*Event)) {
	if m.last > m.after && len(h.amendments) < MaxEvents {
		h.amendments = append(h.amendments, amendment{m, change})
	}
}

// Release notes that a fault has held a message until now, or has dropped it.
func (h *History) Release(m Message, dropped bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	now := h.stamp(Step{})
	h.amendLocked(m, func(e *Event) {
		e.Dropped = dropped
		e.Order, e.At = now.Order, now.At
	})
}

// SetStack notes where the process was when it sent a commit. nil means that its client has sent it by itself.
func (h *History) SetStack(m Message, stack []Frame) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.amendLocked(m, func(e *Event) { e.Stack, e.Automatic = stack, stack == nil })
}

// Events is a list of events in their order.
type Events []Event

// Events returns the events and the steps of the run.
func (s Snapshot) Events() Events {
	all := slices.Clone(s.events)
	for _, step := range s.Steps {
		if step.Kind != FaultInjected { // an event has its details
			all = append(all, Event{Step: step})
		}
	}
	return s.amended(all)
}

// EventsOf returns the steps of a record, except for its commit. The run's events have all commits.
func (s Snapshot) EventsOf(r Record) (events Events) {
	for _, step := range r.Steps {
		if step.Kind != CommitSent {
			events = append(events, Event{Step: step, Range: *cmp.Or(step.place, new(s.RangeOf(r)))})
		}
	}
	return s.amended(events)
}

// RangeOf returns the place of a record in the input. A request has none.
func (s Snapshot) RangeOf(r Record) Range {
	if r.Request {
		return Range{Partition: -1, From: -1}
	}
	return Range{s.config.Input, r.Partition, r.Offset, r.Offset + 1}
}

func (s Snapshot) amended(events Events) Events {
	events.Sort()
	changed := slices.Clone(events)
	for _, a := range s.amendments {
		first, _ := slices.BinarySearchFunc(events, a.after+1, func(e Event, order int) int { return e.Order - order })
		for i := first; i < len(events) && events[i].Order <= a.last; i++ {
			if events[i].Process == a.process && events[i].isMessage() {
				a.change(&changed[i])
			}
		}
	}
	changed.Sort()
	return changed
}

func (e Event) isMessage() bool {
	return !e.Is(Started, Ended, FaultInjected, ExpiredDead, ExpiredAlive, Printed, Requested, Accepted, Refused, Effect)
}

// Sort puts the events in their order.
func (es Events) Sort() {
	slices.SortStableFunc(es, func(a, b Event) int { return cmp.Or(a.At.Compare(b.At), a.Order-b.Order) })
}

// Is reports whether the step has one of the kinds.
func (s Step) Is(kinds ...StepKind) bool { return slices.Contains(kinds, s.Kind) }

// Happened is false for the zero Step, which stands for none.
func (s Step) Happened() bool { return s.Kind != 0 }

// Program returns the name of the step's program, or "".
func (s Step) Program() string {
	if s.Process == nil {
		return ""
	}
	return s.Process.Name
}

// Where returns the events for which keep is true.
func (es Events) Where(keep func(Event) bool) (kept Events) {
	for _, e := range es {
		if keep(e) {
			kept = append(kept, e)
		}
	}
	return kept
}

// Of returns the events of some kinds.
func (es Events) Of(kinds ...StepKind) Events {
	return es.Where(func(e Event) bool { return e.Is(kinds...) })
}

// By returns the events of a process.
func (es Events) By(p *Process) Events { return es.Where(func(e Event) bool { return e.Process == p }) }

// With returns the events that have one of the texts.
func (es Events) With(texts ...string) Events {
	return es.Where(func(e Event) bool { return slices.Contains(texts, e.Text) })
}

// Effective leaves out the messages that were dropped or rejected.
func (es Events) Effective() Events {
	return es.Where(func(e Event) bool { return !e.Dropped && e.Error == "" })
}

// After returns the events that follow another.
func (es Events) After(other Event) Events { return es[es.indexOf(other.Order+1):] }

// Before returns the events that precede another, or all if that has not happened.
func (es Events) Before(other Event) Events {
	if !other.Happened() {
		return es
	}
	return slices.Clip(es[:es.indexOf(other.Order)])
}

func (es Events) indexOf(order int) int {
	i, _ := slices.BinarySearchFunc(es, order, func(e Event, order int) int { return e.Order - order })
	return i
}

// First returns the first event, or the zero Event.
func (es Events) First() Event {
	if len(es) == 0 {
		return Event{}
	}
	return es[0]
}

// Last returns the last event, or the zero Event.
func (es Events) Last() Event { return es[max(0, len(es)-1):].First() }

// EndOf says how a process has ended before its run did, as in "crashed". It returns "" if it has not.
func (es Events) EndOf(p *Process) string {
	own := es.Of(FaultInjected, Ended).By(p)
	faults := own.Where(func(e Event) bool { return e.Fault.Target == e.Program() })
	switch {
	case len(faults.With("crash")) > 0:
		return "crashed"
	case len(faults.With("restart")) > 0:
		return "ended after SIGTERM"
	case len(own.Of(Ended)) > 0:
		return "ended"
	}
	return ""
}
