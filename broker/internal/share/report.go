package share

import (
	"fmt"
	"slices"

	"github.com/brokersim/brokersim/broker/internal/sharepartition"
	"github.com/brokersim/brokersim/broker/internal/sharestate"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/check/sharecheck"
	"github.com/brokersim/brokersim/internal/observe/trace"
	"github.com/brokersim/brokersim/wire"
)

type data = map[string]any

var stepKinds = [...]sharecheck.Kind{
	sharepartition.Delivered:     sharecheck.Delivered,
	sharepartition.Renewed:       sharecheck.Renewed,
	sharepartition.Accepted:      sharecheck.Accepted,
	sharepartition.Released:      sharecheck.Released,
	sharepartition.Rejected:      sharecheck.Rejected,
	sharepartition.Gap:           sharecheck.Rejected,
	sharepartition.LockExpired:   sharecheck.Unlocked,
	sharepartition.SessionClosed: sharecheck.Unlocked,
	sharepartition.Skipped:       sharecheck.Skipped,
	sharepartition.DeadLettered:  sharecheck.DeadLettered,
}

// A notice is an event about records, which may cover several transitions.
type notice struct {
	kind        event.Kind
	why, member string
}

// reportLocked passes transitions to the observer, and emits an event for each kind of failure among them.
func (p *partition) reportLocked(transitions []sharepartition.Transition, step sharecheck.Step) {
	var notices []notice
	var ranges [][]sharepartition.Range
	step.Limit, step.Deadline = p.settings.DeliveryLimit, step.Time.Add(p.settings.LockDuration)
	for _, t := range transitions {
		step.Kind, step.First, step.Last, step.Member, step.Deliveries = stepKinds[t.Cause], t.First, t.Last, t.Member, t.Deliveries
		p.observeLocked(step)
		n, ok := noticeOf(t)
		if !ok {
			continue
		}
		i := slices.Index(notices, n)
		if i < 0 {
			i, notices, ranges = len(notices), append(notices, n), append(ranges, nil)
		}
		ranges[i] = append(ranges[i], t.Range)
	}
	p.traceLocksLocked()
	for i, n := range notices {
		d := recordsData(ranges[i])
		d["why"], d["member"] = n.why, n.member
		for _, w := range p.watchers {
			if w.session.member == n.member && w.session.link != "" {
				d["link"] = w.session.link
			}
		}
		p.emit(n.kind, d)
	}
}

// noticeOf returns the event for a transition. The everyday ones have none.
func noticeOf(t sharepartition.Transition) (n notice, ok bool) {
	switch gaveUp := t.State != sharepartition.Available; {
	case t.Cause == sharepartition.Rejected:
		return notice{event.ShareArchived, "rejected by a member", t.Member}, true
	case gaveUp && (t.Cause == sharepartition.Released || t.Cause == sharepartition.LockExpired || t.Cause == sharepartition.SessionClosed):
		return notice{event.ShareArchived, fmt.Sprintf("delivery %d has failed, which was the last", t.Deliveries), t.Member}, true
	case t.Cause == sharepartition.LockExpired:
		return notice{event.ShareReleased, "the lock has expired", t.Member}, true
	case t.Cause == sharepartition.SessionClosed:
		return notice{event.ShareReleased, "the share session has ended", t.Member}, true
	}
	return n, false
}

// recordsData returns the data of an event about ascending ranges.
func recordsData(ranges []sharepartition.Range) data {
	var n int64
	for _, r := range ranges {
		n += r.Len()
	}
	return data{"records": n, "first": ranges[0].First, "last": ranges[len(ranges)-1].Last}
}

func (p *partition) emit(kind event.Kind, d data, because ...event.Key) {
	d["group"] = p.key.Group
	p.server.cfg.Events.Emit(event.Event{Kind: kind, Node: p.server.cfg.Node, Topic: p.replica.Topic(), Part: p.key.Partition, Because: because, Data: d})
}

func (p *partition) observeLocked(step sharecheck.Step) {
	if report := p.server.cfg.Observer.ShareStep; report != nil {
		step.ID = sharecheck.ID{Group: p.key.Group, Topic: p.replica.Topic(), TopicID: p.key.Topic, Partition: p.key.Partition, StateEpoch: p.stateEpoch}
		step.LeaderEpoch = p.leaderEpoch
		report(step)
	}
}

// observeConfirmed reports the accepts among acknowledgements that are about to get a successful response.
func (p *partition) observeConfirmed(acks []sharepartition.Ack) {
	if p.server.cfg.Observer.ShareStep == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, a := range acks {
		for run := range a.Runs() {
			if run.Types[0] == sharepartition.AckAccept {
				p.observeLocked(sharecheck.Step{Kind: sharecheck.Confirmed, First: run.First, Last: run.Last})
			}
		}
	}
}

// maxTracedRanges is how many ranges of records in flight the viewer gets.
const maxTracedRanges = 32

// traceLocksLocked reports to the viewer's recorder, if there is one, how many records each member holds.
func (p *partition) traceLocksLocked() {
	s := p.server
	if !s.cfg.Observer.Trace.On() {
		return
	}
	e := trace.Entry{Kind: trace.Locked, Broker: s.cfg.ID, Topic: p.replica.Topic(), Partition: p.key.Partition, Group: p.key.Group, Epoch: p.leaderEpoch}
	if p.records != nil {
		e.Locks, e.Next = p.records.Held(), p.storedStart.Load()
		for r, member := range p.records.InFlight {
			e.InFlight = append(e.InFlight, trace.Delivery{First: r.First, Last: r.Last, State: r.State.String(), Count: r.Deliveries, Member: member})
			if len(e.InFlight) == maxTracedRanges {
				break
			}
		}
	}
	s.cfg.Observer.Trace.Add(e)
}

// traceResponse reports to the viewer's recorder, if there is one, which records a member gets, and where its
// acknowledgements have left the start offset.
func (s *Server) traceResponse(r *wire.Request, results []result, acks []acknowledgement) {
	if !s.cfg.Observer.Trace.On() {
		return
	}
	client := trace.ClientName(r.Conn.RemoteAddr(), r.ClientID)
	entry := func(kind trace.Kind, p *partition) trace.Entry {
		return trace.Entry{Kind: kind, Broker: s.cfg.ID, Client: client, Topic: p.replica.Topic(), Partition: p.key.Partition}
	}
	for _, a := range acks {
		if a.err != nil || a.partition == nil {
			continue
		}
		e := entry(trace.Settled, a.partition)
		e.Group, e.Next = a.partition.key.Group, a.partition.storedStart.Load()
		s.cfg.Observer.Trace.Add(e)
	}
	for _, res := range results {
		for _, a := range res.acquired {
			e := entry(trace.Fetched, res.partition)
			e.First, e.Next, e.Count, e.HighWatermark = a.First, a.Last+1, a.Len(), res.partition.replica.HighWatermark()
			s.cfg.Observer.Trace.Add(e)
		}
	}
}

// A Status is what a broker knows of share partitions at one moment.
type Status struct {
	// Stored has the state of the share partitions for which this broker is the share coordinator.
	Stored map[sharestate.Key]sharestate.Stored
	// Shards has the leader epoch of each partition of __share_group_state that this broker has loaded.
	Shards map[int32]int32
	// Led has the share partitions that this broker leads and that are in use.
	Led map[sharestate.Key]InFlight
}

// InFlight is what only the leader of a share partition knows.
type InFlight struct {
	LeaderEpoch, StateEpoch int32
	End                     int64            // the offset after the last record that was fetched
	Locked                  map[string]int64 // how many records each member holds
}

// Status returns the state of this broker's share partitions. It does not block, even if the broker is paused.
func (s *Server) Status() (status Status) {
	status.Stored, status.Shards = s.Coordinator.Entries()
	status.Led = map[sharestate.Key]InFlight{}
	s.mu.Lock()
	defer s.mu.Unlock()
	for key, p := range s.partitions {
		p.mu.Lock()
		if p.records != nil {
			status.Led[key] = InFlight{p.leaderEpoch, p.stateEpoch, p.records.End(), p.records.Held()}
		}
		p.mu.Unlock()
	}
	return status
}
