// Package suspects finds the record that a failed Go story is probably about, and the likely cause.
//
// The search does not know what a story checks. So each rule looks for one way in which a record can go wrong, and the message of the
// failure limits the rules and the records. A rule names a cause only for events that show it.
//
//   - records.go collects the events of each record, and marks.go recognizes a record in other texts.
//   - producers.go, consumers.go, duplicates.go and stalls.go have the rules.
//   - message.go reads the failure, and case.go prepares the result.
package suspects

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/brokersim/brokersim/internal/base/wording"
	"github.com/brokersim/brokersim/internal/search/explanation"
	"github.com/brokersim/brokersim/internal/search/sequence"
	"github.com/brokersim/brokersim/internal/search/traffic"
)

// A Failure is what is known of a story's failure.
type Failure struct {
	Text  string
	Stuck bool // the programs had not worked for a while
	// Unrelated is true if it is not about records, as for a panic.
	Unrelated bool
}

// An inquiry has what the rules read.
type inquiry struct {
	Failure
	symptom symptom
	events  traffic.Events
	records []*record
	usual   map[reader][]target
	groups  map[string]string // by program; one without a group has its own name
	reads   traffic.Events    // for each reader, the newest sign that it reads its topic
	traced  map[int]bool      // the orders of the events that have some record
	early   map[route]bool    // see commitsEarly

	faults, ends, life, work, starts, transactions traffic.Events
	commits                                        map[traffic.Range]traffic.Events // those that have taken effect, by partition
}

// A finding is the result of a rule that fits.
type finding struct {
	kind, headline, cause string
	facts                 []string
	other                 *record // that the record has overtaken
	group                 string  // whose fetches matter; "" for all
}

// A rule applies if the failure has one of its symptoms.
type rule struct {
	symptoms []symptom
	check    func(*inquiry, *record) *finding
}

var (
	ofLoss       = []symptom{unclear, missing}
	ofRepetition = []symptom{unclear, repeated}
	ofAll        = []symptom{unclear, missing, repeated, reordered}
)

// rules has those with the strongest evidence first.
var rules = []rule{
	{[]symptom{reordered}, (*inquiry).overtakingWrite},
	{ofLoss, forEachReader((*inquiry).stall)},
	{ofLoss, (*inquiry).removedWrite},
	{ofLoss, forEachReader((*inquiry).skip)},
	{ofLoss, (*inquiry).commitWithoutWork},
	{ofLoss, (*inquiry).unstoredWrite},
	{ofRepetition, (*inquiry).abortedRead},
	{ofRepetition, (*inquiry).repeatedWrite},
	{ofRepetition, (*inquiry).repeatedWork},
	{ofAll, (*inquiry).onlyNamed},
	{ofLoss, (*inquiry).lastCommit},
}

// forEachReader applies a check to each group that reads the record's topic, because one group's progress says nothing about another's.
func forEachReader(check func(q *inquiry, r *record, reading traffic.Event) *finding) func(*inquiry, *record) *finding {
	return func(q *inquiry, r *record) *finding {
		for _, reading := range q.reads.Where(func(e traffic.Event) bool { return e.Topic == r.Topic }) {
			if f := check(q, r, reading); f != nil {
				f.group = q.groups[reading.Program()]
				return f
			}
		}
		return nil
	}
}

func (q *inquiry) readerOf(e traffic.Event) reader { return reader{q.groups[e.Program()], e.Topic} }

// ofReader returns the events of the group that has caused another, in its topic.
func (q *inquiry) ofReader(events traffic.Events, like traffic.Event) traffic.Events {
	return events.Where(func(e traffic.Event) bool { return q.readerOf(e) == q.readerOf(like) })
}

// Find returns the case of a failed story. It has no record if no rule fits.
func Find(h traffic.Snapshot, f Failure) sequence.Case {
	c := sequence.Case{Feeder: "test", Run: withFailedCalls(h.Events())}
	c.Kind, c.Headline = explanation.Unknown, "The story failed, and no record stands out"
	if h.Incomplete {
		c.Headline = "The story failed"
		c.Facts = []string{fmt.Sprintf("The run has more than %d records or messages of one kind, so its history is incomplete. Use fewer records.", traffic.MaxEvents)}
	}
	if f.Unrelated || h.Incomplete {
		return c
	}
	f.Text = noise.ReplaceAllString(f.Text, " ")
	q := newInquiry(c.Run, f)
	candidates := q.candidates()
	for _, rule := range rules {
		if !slices.Contains(rule.symptoms, q.symptom) {
			continue
		}
		for _, r := range candidates {
			if found := rule.check(q, r); found != nil {
				q.fill(&c, r, found, rule)
				return c
			}
		}
	}
	return c
}

func newInquiry(events traffic.Events, f Failure) *inquiry {
	q := &inquiry{
		Failure: f, symptom: symptomIn(f.Text), events: events, records: recordsIn(events), commits: map[traffic.Range]traffic.Events{},
		faults: events.Of(traffic.FaultInjected), ends: events.Of(traffic.FaultInjected, traffic.Ended), work: events.Of(workKinds...),
		starts: events.Of(traffic.Began).Effective(), transactions: events.Of(traffic.TransactionEnded).Effective(),
	}
	q.life = events.Of(traffic.Started, traffic.Ended, traffic.Joined, traffic.Left)
	q.groups, q.traced = map[string]string{}, map[int]bool{}
	q.early = map[route]bool{}
	for _, r := range q.records {
		for _, e := range r.traces {
			q.traced[e.Order] = true
		}
	}
	for _, e := range q.life {
		q.groups[e.Program()] = cmp.Or(q.groups[e.Program()], e.Program())
		if e.Is(traffic.Joined) {
			q.groups[e.Program()] = "group " + e.Text
		}
	}
	for _, e := range events.Of(traffic.Began, traffic.Fetched) {
		q.reads = append(slices.DeleteFunc(q.reads, func(old traffic.Event) bool { return q.readerOf(old) == q.readerOf(e) }), e)
	}
	q.usual = usualTargets(q.records, q.groups)
	for _, e := range events.Of(traffic.CommitSent).Effective() {
		if !e.Write.InTransaction || next(q.transactions, e).Text == traffic.CommitsAll {
			q.commits[partitionOf(e)] = append(q.commits[partitionOf(e)], e)
		}
	}
	return q
}

// next returns the first of the events that follows e in its process.
func next(events traffic.Events, e traffic.Event) traffic.Event {
	for _, later := range events.After(e) {
		if later.Process == e.Process {
			return later
		}
	}
	return traffic.Event{}
}

func (q *inquiry) onlyNamed(r *record) *finding {
	if !r.named {
		return nil
	}
	kind := map[symptom]string{repeated: traffic.Duplicate, reordered: traffic.OutOfOrder}[q.symptom]
	f := &finding{kind: cmp.Or(kind, explanation.Unknown)}
	f.headline = fmt.Sprintf("The failure names %s, which the programs fetched %s", r.name(), wording.Times(len(r.fetches.Effective())))
	if q.symptom == reordered {
		f.other = q.otherNamed(r)
	}
	return f
}

func (q *inquiry) otherNamed(r *record) *record {
	for _, other := range q.records {
		if other.named && other != r && other.Topic == r.Topic {
			return other
		}
	}
	return nil
}
