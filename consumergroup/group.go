package consumergroup

import (
	"fmt"
	"time"

	"github.com/brokersim/brokersim/internal/base/guard"
)

// A Group is the state machine of one group on the active coordinator. Its methods take an event and the
// current time, and return a Decision. As in Kafka, a change takes effect in memory immediately, but no
// response reflects it before it is committed. While a proposal is in flight, requests wait. A Group is not
// safe for concurrent use.
type Group struct {
	id        string
	config    Config
	committed *Metadata // the committed group metadata; nil if the group does not exist
	offset    int64     // metadata offset of the newest committed record

	cluster Cluster

	// The current state: the committed metadata, plus the changes that were recorded since. If server is not nil, it
	// holds that state, and the group has no classic members or deadlines.
	exists                         bool
	server                         *serverGroup
	state                          State
	generation                     int32
	protocolType, protocol, leader string
	since                          int64
	members                        []*member // in the order in which they joined
	byID                           map[string]*member

	// The state that is kept only in memory and is lost in a failover.
	pending           []pendingMember // were given a member id and have not joined with it yet
	initial           bool            // this rebalance began in state Empty, so it ends with the initial delay, not with the last join
	joinedDuringDelay bool            // a new member joined during the current initial delay
	delay             time.Duration   // the current delay
	delayLeft         time.Duration   // by how much it may still be extended
	joinDeadline      time.Time       // zero if no member has to join
	syncDeadline      time.Time       // zero if all members have synced

	time          clock
	lastReachable time.Time  // when the group coordinator was last known to be reachable, in real time
	now           time.Time  // the group's time of the current event
	batch         []Record   // recorded, but not proposed yet
	out           []Response // responses of the current event
	held          []Response // responses that wait for the proposal to be committed
	proposed      []Record
	queue         []Request // requests that arrived since the proposal
	moved         bool      // the group coordinator changed while a proposal was in flight
}

// Rebuild creates a group from its committed metadata, on a coordinator that has just become active:
// the same generation, a full session for every member, and no waiting requests. committed is nil
// for a group that does not exist yet.
func Rebuild(id string, config Config, committed *Metadata, offset int64, now time.Time) (*Group, Decision) {
	g := &Group{id: id, config: config, byID: map[string]*member{}, committed: committed, offset: offset}
	g.restart(now)
	return g, g.decide(now)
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
		if g.server != nil {
			g.handleMixed(r)
		} else {
			g.handleClassic(r)
		}
	}
}

func (g *Group) handleClassic(r Request) {
	switch r := r.(type) {
	case Join:
		g.join(r)
	case Sync:
		g.sync(r)
	case Heartbeat:
		g.respond(r.Token, g.heartbeat(r), nil)
	case ImplicitHeartbeat:
		g.renewAfterCommit(r)
	case Leave:
		g.leave(r)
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
	if g.time.reasons == 0 && (g.server == nil || g.cluster.Image != nil) { // Rebuild precedes Observe.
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
	d.Next = g.time.toRealTime(g.nextDeadline())
	return d
}

// respond adds the response to a request to the current event's output. It ignores token 0.
func (g *Group) respond(to Token, err error, reply Reply) {
	if to == 0 {
		return
	}
	if err != nil {
		err = fmt.Errorf("group %s: %w", g.id, err)
	}
	g.out = append(g.out, Response{To: to, Err: err, Reply: reply})
}

// hasMember reports whether there is a member with that id, or one that is about to join.
func (g *Group) hasMember(id string) bool { return g.byID[id] != nil }

func (g *Group) instance(instance string) string {
	for _, m := range g.members {
		if m.Instance == instance {
			return m.ID
		}
	}
	return ""
}
