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
)

// newest is how many events a test prints that fails or hangs. Everyday events of internal topics do not
// count: they are in the trace.
const newest = 40

// A journal keeps what a person wants to know of a cluster's events. It can be read from outside the
// cluster's bubble, and while the cluster hangs.
type journal struct {
	mu     sync.Mutex
	events []entry                    // the newest
	told   int                        // how many entries there were since the cluster was ready
	amiss  map[string]brokersim.Event // by subject: what has not been made good since
	dials  func() int                 // nil until the cluster is ready
}

// An entry is an event, and how many like it followed for other partitions of its topic. One dead broker
// would otherwise push its own death out of the journal.
type entry struct {
	brokersim.Event
	alike int
}

func (e entry) like(next brokersim.Event) bool {
	return e.Cause != 0 && e.Cause == next.Cause && e.Kind == next.Kind && e.Topic == next.Topic && e.Part != next.Part
}

func newJournal() *journal { return &journal{amiss: map[string]brokersim.Event{}} }

// ready forgets the events of a start that went well.
func (j *journal) ready(c *brokersim.Cluster) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.events, j.told, j.dials = nil, 0, c.Dials
}

// happened takes note of an event.
func (j *journal) happened(e brokersim.Event) {
	if e.Everyday() {
		return
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	if n := len(j.events); n >= 2 && j.events[n-2].like(e) && j.events[n-1].like(e) {
		j.events[n-1].alike++
	} else {
		j.events = append(j.events[max(0, n+1-newest):], entry{Event: e})
		j.told++
	}
	switch e.Kind {
	case event.BrokerStopped, event.BrokerKilled, event.BrokerPoweredOff, event.BrokerPaused, event.BrokerFailed,
		event.CoordinatorKilled, event.CoordinatorPowerOff, event.CoordinatorPaused, event.CoordinatorFailed:
		j.amiss[e.Node] = e
	case event.BrokerStarted, event.BrokerResumed, event.BrokerDecommissioned, event.CoordinatorStarted, event.CoordinatorResumed:
		delete(j.amiss, e.Node)
	case event.FaultInjected:
		j.amiss[fmt.Sprint(e.Data["fault"])] = e
	case event.FaultHealed:
		delete(j.amiss, fmt.Sprint(e.Data["fault"]))
	case event.LeaderLost:
		j.amiss[fmt.Sprint(e.Topic, "/", e.Part)] = e
	case event.LeaderElected:
		delete(j.amiss, fmt.Sprint(e.Topic, "/", e.Part))
	case event.UnderMinISR:
		j.amiss[fmt.Sprint(e.Topic, "/", e.Part, "/isr")] = e
	case event.ISRGrown: // if the ISR is still too small, the next write causes a new event
		delete(j.amiss, fmt.Sprint(e.Topic, "/", e.Part, "/isr"))
	case event.ConfigChanged:
		if e.Data["name"] == "min.insync.replicas" {
			maps.DeleteFunc(j.amiss, func(_ string, was brokersim.Event) bool {
				return was.Kind == event.UnderMinISR && (e.Topic == "" || e.Topic == was.Topic)
			})
		}
	case event.TopicDeleted:
		maps.DeleteFunc(j.amiss, func(_ string, was brokersim.Event) bool { return was.Topic == e.Topic })
	}
}

// undialled reports whether the cluster is ready and nobody has dialled through it.
func (j *journal) undialled() bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.dials != nil && j.dials() == 0
}

// underMinISR returns the newest report of a partition that still rejects writes with acks=all.
func (j *journal) underMinISR() (newest brokersim.Event, ok bool) {
	j.mu.Lock()
	defer j.mu.Unlock()
	for _, e := range j.amiss {
		if e.Kind == event.UnderMinISR && e.Seq > newest.Seq {
			newest, ok = e, true
		}
	}
	return newest, ok
}

const allWell = "every node runs, every partition has a leader, no fault is in force"

// state names the nodes that do not run, the faults that were not healed and the partitions without a leader.
func (j *journal) state() string {
	const most = 10
	j.mu.Lock()
	defer j.mu.Unlock()
	var lines []string
	if j.dials == nil {
		lines = append(lines, "the cluster is still starting")
	}
	for _, e := range slices.SortedFunc(maps.Values(j.amiss), func(a, b brokersim.Event) int { return cmp.Compare(a.Seq, b.Seq) }) {
		lines = append(lines, event.Narrate(e))
	}
	if len(lines) > most {
		lines = append(lines[:most], fmt.Sprintf("and %d more", len(lines)-most))
	}
	return cmp.Or(strings.Join(lines, "\n       "), allWell)
}

// story tells the newest events, each with the number of its cause.
func (j *journal) story() string {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.told == 0 && j.dials != nil {
		return "no event since the cluster was ready\n"
	}
	var b strings.Builder
	b.WriteString("the newest events:\n")
	if j.told > newest {
		fmt.Fprintf(&b, "  ...  %d lines before these\n", j.told-newest)
	}
	var narrator event.Narrator
	for _, e := range j.events {
		fmt.Fprintf(&b, "%5d  %s", e.Seq, narrator.Line(e.Event))
		if e.alike > 0 {
			fmt.Fprintf(&b, " (and %d more of this kind)", e.alike)
		}
		if e.Cause != 0 {
			fmt.Fprintf(&b, "  <- %d", e.Cause)
		}
		b.WriteByte('\n')
	}
	return b.String()
}
