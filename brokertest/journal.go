package brokertest

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/observe/payload"
)

// maxJournalEntries is how many events a failed or hanging test prints. Routine events of internal topics are left
// out; they are only in the trace.
const maxJournalEntries = 40

// A journal keeps a cluster's recent events and current problems for failure reports. It can be read from outside
// the cluster's synctest bubble, and while the cluster hangs.
type journal struct {
	mu       sync.Mutex
	events   []entry                    // the newest
	total    int                        // how many entries there were since the cluster was ready
	problems map[string]brokersim.Event // the event of each unresolved problem, by node, fault or partition
	dials    func() int                 // nil until the cluster is ready
	hints    []string                   // what may have caused a failure, with the remedy
}

// An entry is an event, with a count of the similar events that followed for other partitions of its topic. Without
// this folding, the elections after a broker's death would push the death itself out of the journal.
type entry struct {
	brokersim.Event
	similar int
}

func (e entry) isSimilar(next brokersim.Event) bool {
	return e.Cause != 0 && e.Cause == next.Cause && e.Kind == next.Kind && e.Topic == next.Topic && e.Part != next.Part
}

func newJournal() *journal { return &journal{problems: map[string]brokersim.Event{}} }

// ready discards the events of a successful startup.
func (j *journal) ready(c *brokersim.Cluster) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.events, j.total, j.dials = nil, 0, c.Dials
}

// record adds an event to the journal and updates the unresolved problems.
func (j *journal) record(e brokersim.Event) {
	if e.Everyday() {
		return
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	if n := len(j.events); n >= 2 && j.events[n-2].isSimilar(e) && j.events[n-1].isSimilar(e) {
		j.events[n-1].similar++
	} else {
		j.events = append(j.events[max(0, n+1-maxJournalEntries):], entry{Event: e})
		j.total++
	}
	switch e.Kind {
	case event.BrokerStopped, event.BrokerKilled, event.BrokerPoweredOff, event.BrokerPaused, event.BrokerFailed,
		event.CoordinatorKilled, event.CoordinatorPowerOff, event.CoordinatorPaused, event.CoordinatorFailed:
		j.problems[e.Node] = e
	case event.BrokerStarted, event.BrokerResumed, event.BrokerDecommissioned, event.CoordinatorStarted, event.CoordinatorResumed:
		delete(j.problems, e.Node)
	case event.FaultInjected:
		j.problems[fmt.Sprint(payload.Of[payload.Fault](e.Data).ID)] = e
	case event.FaultHealed:
		delete(j.problems, fmt.Sprint(payload.Of[payload.Fault](e.Data).ID))
	case event.LeaderLost:
		j.problems[fmt.Sprint(e.Topic, "/", e.Part)] = e
	case event.LeaderElected:
		delete(j.problems, fmt.Sprint(e.Topic, "/", e.Part))
	case event.UnderMinISR:
		j.problems[fmt.Sprint(e.Topic, "/", e.Part, "/isr")] = e
	case event.ISRGrown: // if the ISR is still too small, the next write causes a new event
		delete(j.problems, fmt.Sprint(e.Topic, "/", e.Part, "/isr"))
	case event.ConfigChanged:
		if payload.Of[payload.ConfigChange](e.Data).Name == "min.insync.replicas" {
			maps.DeleteFunc(j.problems, func(_ string, was brokersim.Event) bool {
				return was.Kind == event.UnderMinISR && (e.Topic == "" || e.Topic == was.Topic)
			})
		}
	case event.TopicDeleted:
		maps.DeleteFunc(j.problems, func(_ string, was brokersim.Event) bool { return was.Topic == e.Topic })
	}
}

func (j *journal) addHint(sentence string) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.hints = append(j.hints, sentence)
}

func (j *journal) allHints() []string {
	j.mu.Lock()
	defer j.mu.Unlock()
	return slices.Clone(j.hints)
}

// neverDialed reports whether the cluster is ready and no client has called its Dial.
func (j *journal) neverDialed() bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.dials != nil && j.dials() == 0
}

// underMinISR returns the newest report of a partition that still rejects writes with acks=all.
func (j *journal) underMinISR() (newest brokersim.Event, ok bool) {
	j.mu.Lock()
	defer j.mu.Unlock()
	for _, e := range j.problems {
		if e.Kind == event.UnderMinISR && e.Seq > newest.Seq {
			newest, ok = e, true
		}
	}
	return newest, ok
}

const healthyState = "every node runs, every partition has a leader, no fault is in force"

// state names the nodes that do not run, the faults that were not healed and the partitions without a leader.
func (j *journal) state() string {
	const most = 10
	j.mu.Lock()
	defer j.mu.Unlock()
	var lines []string
	if j.dials == nil {
		lines = append(lines, "the cluster is still starting")
	}
	for _, e := range slices.SortedFunc(maps.Values(j.problems), func(a, b brokersim.Event) int { return cmp.Compare(a.Seq, b.Seq) }) {
		lines = append(lines, event.Narrate(e))
	}
	if len(lines) > most {
		lines = append(lines[:most], fmt.Sprintf("and %d more", len(lines)-most))
	}
	return cmp.Or(strings.Join(lines, "\n       "), healthyState)
}

// recentEvents formats the newest events, each with the sequence number of its cause.
func (j *journal) recentEvents() string {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.total == 0 && j.dials != nil {
		return "no event since the cluster was ready\n"
	}
	var b strings.Builder
	b.WriteString("the newest events:\n")
	if j.total > maxJournalEntries {
		fmt.Fprintf(&b, "  ...  earlier lines omitted: %d\n", j.total-maxJournalEntries)
	}
	var narrator event.Narrator
	for _, e := range j.events {
		fmt.Fprintf(&b, "%5d  %s", e.Seq, narrator.Line(e.Event))
		if e.similar > 0 {
			fmt.Fprintf(&b, " (and %d more of this kind)", e.similar)
		}
		if e.Cause != 0 {
			fmt.Fprintf(&b, "  <- %d", e.Cause)
		}
		b.WriteByte('\n')
	}
	return b.String()
}
