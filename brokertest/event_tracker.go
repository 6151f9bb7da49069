package brokertest

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/check/invariant"
	"github.com/brokersim/brokersim/internal/observe/payload"
)

// An eventTracker receives every event of a cluster and keeps what the checks need. The cluster itself retains only
// the newest events.
type eventTracker struct {
	mu           sync.Mutex
	eventSummary eventSummary
	rules        invariant.History
}

// An eventSummary is what the checks need to know about earlier events.
type eventSummary struct {
	unclean    map[brokersim.TopicPartition]bool // partitions that have had an unclean election
	created    map[string]time.Time              // creation time of each topic
	extended   map[string]time.Time              // when each topic last got more partitions
	deleted    map[string]bool
	formed     map[string]time.Time    // when each group's newest generation was formed
	ended      map[string][]sessionEnd // the ended member sessions of each group
	violations []error                 // rules that the events themselves break
}

// A sessionEnd records when the cluster removed a member from its group.
type sessionEnd struct {
	member string
	at     time.Time
}

func newEventTracker() *eventTracker {
	return &eventTracker{eventSummary: eventSummary{
		unclean: map[brokersim.TopicPartition]bool{}, created: map[string]time.Time{}, deleted: map[string]bool{},
		extended: map[string]time.Time{}, formed: map[string]time.Time{}, ended: map[string][]sessionEnd{},
	}}
}

// summary returns a copy of the summary of all events so far.
func (t *eventTracker) summary() eventSummary {
	t.mu.Lock()
	defer t.mu.Unlock()
	p := t.eventSummary
	p.unclean, p.created, p.deleted = maps.Clone(p.unclean), maps.Clone(p.created), maps.Clone(p.deleted)
	p.formed, p.ended, p.violations = maps.Clone(p.formed), maps.Clone(p.ended), slices.Clone(p.violations)
	p.extended = maps.Clone(p.extended)
	return p
}

// record checks an event and adds it to the summary.
func (t *eventTracker) record(e brokersim.Event) {
	t.mu.Lock()
	defer t.mu.Unlock()
	p := &t.eventSummary
	var err error
	switch e.Kind {
	case event.LeaderElected:
		election := payload.Of[payload.Election](e.Data)
		err = t.rules.Elected(e.Topic, e.Part, election.Epoch, election.Leader)
		if election.Unclean {
			p.unclean[brokersim.TopicPartition{Topic: e.Topic, Partition: e.Part}] = true
		}
	case event.TopicCreated:
		p.created[e.Topic] = e.Time
	case event.TopicExtended:
		p.extended[e.Topic] = e.Time
	case event.TopicDeleted:
		p.deleted[e.Topic] = true
		t.rules.TopicDeleted(e.Topic)
		maps.DeleteFunc(p.unclean, func(tp brokersim.TopicPartition, _ bool) bool { return tp.Topic == e.Topic })
	case event.GroupGeneration, event.GroupTarget:
		g := payload.Of[payload.Group](e.Data)
		err = t.rules.Formed(g.ID, g.Generation)
		p.formed[g.ID] = e.Time
	case event.GroupMemberLeft, event.GroupMemberExpired:
		g := payload.Of[payload.Group](e.Data)
		p.ended[g.ID] = append(p.ended[g.ID], sessionEnd{g.Member, e.Time})
	case event.GroupMemberReplaced:
		g := payload.Of[payload.Group](e.Data)
		p.ended[g.ID] = append(p.ended[g.ID], sessionEnd{g.Old, e.Time})
	case event.GroupDeleted, event.GroupConverted:
		if generationsRestart(e) {
			t.rules.GroupDeleted(payload.Of[payload.Group](e.Data).ID)
		}
	}
	if err != nil {
		p.violations = append(p.violations, err)
	}
}

// generationsRestart reports whether a group that was deleted or converted counts its generations anew. As in Kafka, an
// empty group that changes its type does.
func generationsRestart(e brokersim.Event) bool {
	return e.Kind == event.GroupDeleted || payload.Of[payload.Group](e.Data).Members == 0
}
