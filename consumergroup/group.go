package consumergroup

import (
	"cmp"
	"time"

	"github.com/brokersim/brokersim/internal/base/guard"
)

// A Group is the state machine of one group on the active coordinator. Its methods take an event and the
// current time, and return a Decision. As in Kafka, a change takes effect in memory immediately, but no
// response reflects it before it is committed. While a proposal is in flight, requests wait. A Group is not
// safe for concurrent use.
type Group struct {
	core
	committed *Metadata // the committed group metadata; nil if the group does not exist
	offset    int64     // metadata offset of the newest committed record

	lastReachable time.Time  // when the group coordinator was last known to be reachable, in real time
	held          []Response // responses that wait for the proposal to be committed
	proposed      []Record
	queue         []Request // requests that arrived since the proposal
	moved         bool      // the group coordinator changed while a proposal was in flight
}

// Rebuild creates a group from its committed metadata, on a coordinator that has just become active:
// the same generation, a full session for every member, and no waiting requests. committed is nil
// for a group that does not exist yet.
func Rebuild(id string, config Config, committed *Metadata, offset int64, now time.Time) (*Group, Decision) {
	g := &Group{core: core{id: id, config: config}, committed: committed, offset: offset}
	g.restart(now)
	return g, g.decide(now)
}

// Observe gives the group the current state of the cluster. Call it before the first event, and whenever the state has
// changed. The group reacts with its next event.
func (g *Group) Observe(c Cluster) {
	c.Topics = cmp.Or(c.Topics, g.cluster.Topics)
	if s := g.server(); s != nil && c.RightsVersion != g.cluster.RightsVersion {
		s.topicsVersion = -1
	}
	g.cluster = c
}

// Handle processes a request. The response may be part of a later decision.
func (g *Group) Handle(r Request, now time.Time) Decision {
	g.lastReachable = now
	if g.proposed != nil {
		g.queue = append(g.queue, r)
		return Decision{}
	}
	g.now = g.time.toGroupTime(now)
	g.handle(r)
	return g.decide(now)
}

func (g *Group) handle(r Request) {
	g.followTopics()
	switch r := r.(type) {
	case MemberHeartbeat:
		g.respond(r.Token, g.memberHeartbeat(r), nil)
	case EnsureEmpty:
		g.respond(r.Token, g.ensureEmpty(r.Type), nil)
	default:
		g.current.handleClassic(r)
	}
}

// Tick handles the deadlines that have passed.
func (g *Group) Tick(now time.Time) Decision { return g.decide(now) }

// Freeze pauses the group's clock as of since, which must not be in the future. Call it when the group
// coordinator is unreachable or fenced, because the members' requests cannot arrive then.
func (g *Group) Freeze(since time.Time) {
	if since.Before(g.lastReachable) {
		since = g.lastReachable
	}
	if guard.PauseSessionExpiry.Holds() {
		g.time.stop(brokerUnreachable, since)
	}
}

// Thaw resumes the group's clock after Freeze.
func (g *Group) Thaw(now time.Time) Decision {
	g.lastReachable = now
	g.time.start(brokerUnreachable, now)
	return g.decide(now)
}

// Facts returns the committed group metadata, or nil if the group does not exist, and the metadata offset of
// the newest record.
func (g *Group) Facts() (*Metadata, int64) { return g.committed, g.offset }

// decide handles due timeouts and returns the decision for the current event. If changes were recorded, the
// decision proposes them and the responses are held back; otherwise it contains the responses.
func (g *Group) decide(now time.Time) (d Decision) {
	if g.proposed != nil {
		return Decision{}
	}
	g.now = g.time.toGroupTime(now)
	g.followTopics()
	if g.time.reasons == 0 && (g.server() == nil || g.cluster.Image != nil) { // Rebuild precedes Observe.
		g.expire()
	}
	if len(g.batch) > 0 {
		g.propose(now)
		d.Propose = g.proposed
		if !guard.RespondAfterCommit.Holds() {
			g.out, g.held = g.held, nil
		}
	}
	d.Answers, g.out = g.out, nil
	for i := range d.Answers {
		d.Answers[i].Offset = g.offset
	}
	d.Next = g.time.toRealTime(g.current.nextDeadline())
	return d
}

// expire handles the timeouts that are due, the earliest first.
func (g *Group) expire() {
	for {
		due := g.current.nextDeadline()
		if due.IsZero() || g.now.Before(due) {
			return
		}
		g.current.expireAt(due)
	}
}

// server returns the state of a consumer group or a share group, and nil for a classic group.
func (g *Group) server() *serverGroup {
	if p, ok := g.current.(serverProtocol); ok {
		return p.server()
	}
	return nil
}

// followTopics lets a server-side group react to changed topics. In a classic group the members watch the topics.
func (g *Group) followTopics() {
	if s := g.server(); s != nil && g.cluster.Image != nil {
		s.followTopics()
	}
}
