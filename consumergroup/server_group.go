package consumergroup

import (
	"cmp"
	"slices"
	"time"

	"github.com/brokersim/brokersim/internal/kafka/patterns"
	"github.com/brokersim/brokersim/metadata"
)

// A Cluster is what a server-side group needs to know about the cluster.
type Cluster struct {
	Image *metadata.Image
	// TopicsVersion changes whenever a topic is created, deleted or given more partitions.
	TopicsVersion int64
	Config        metadata.GroupConfig
	// Describable returns the test for the topics that a regular expression may match, or nil while that is unknown. If
	// the field is nil, it may match all. RightsVersion changes whenever the results may have.
	Describable   func(regex string) func(topic string) bool
	RightsVersion int64
	// Topics is shared by all groups, so that they do not repeat each other's work when a topic changes. It must be the
	// same in every call of Observe. If it is nil, the group has its own.
	Topics *patterns.Topics
}

// topics returns c.Topics, as of c.Image.
func (c *Cluster) topics() *patterns.Topics {
	if c.Topics == nil {
		c.Topics = &patterns.Topics{}
	}
	c.Topics.Follow(c.Image, c.TopicsVersion)
	return c.Topics
}

// Observe gives the group the current state of the cluster. Call it before the first event, and whenever the state has
// changed. The group reacts with its next event.
func (g *Group) Observe(c Cluster) {
	c.Topics = cmp.Or(c.Topics, g.cluster.Topics)
	if g.server != nil && c.RightsVersion != g.cluster.RightsVersion {
		g.server.topicsVersion = -1
	}
	g.cluster = c
}

// A serverGroup is the current state of a server-side group. Apart from the timers it changes only by records, so it
// cannot differ from what brokers replay.
type serverGroup struct {
	*Metadata                       // a mutable copy, whose State is not kept current
	timers        []memberTimer     // in the order of the members
	assignedAt    time.Time         // when the target was computed; zero if the next one may be computed at once
	topicsVersion int64             // the TopicsVersion at which the subscriptions were resolved; -1 if they were not
	topicsAt      patterns.Position // the position of Cluster.Topics at that version
	tooLarge      error             // if not nil, the topics have outgrown the group, and no target can be stored
}

// A memberTimer holds the deadlines of a member. One that is zero does not apply.
type memberTimer struct {
	session   time.Time
	rebalance time.Time // to revoke partitions; for a classic member, to rejoin
	sync      time.Time // for a classic member, to ask for its assignment
	sequence  int64     // of the member's newest request
}

// runServerSide continues the group from the metadata of a server-side group, with a full session for every member.
func (g *Group) runServerSide(f *Metadata) {
	s := &serverGroup{Metadata: mutableCopy(f), timers: make([]memberTimer, len(f.Members)), topicsVersion: -1}
	for i := range f.Members {
		m := &f.Members[i]
		s.timers[i].session = g.now.Add(m.SessionTimeout)
		if len(m.ServerSide.Revoking) > 0 && !m.isClassic() {
			s.timers[i].rebalance = g.now.Add(m.RebalanceTimeout)
		}
	}
	g.server = s
}

// change applies a record to the server-side group and records it.
func (g *Group) change(r serverRecord) {
	r.edit(g.server.Metadata)
	g.record(r)
}

// followTopics raises the group epoch if the subscribed topics have changed in the cluster.
func (g *Group) followTopics() {
	s := g.server
	if s == nil || g.cluster.Image == nil || s.topicsVersion == g.cluster.TopicsVersion {
		return
	}
	affected := s.topicsVersion < 0 || s.tooLarge != nil || g.cluster.affects(s.Metadata, s.topicsAt)
	s.topicsVersion, s.topicsAt = g.cluster.TopicsVersion, g.cluster.topics().Position()
	if !affected {
		return
	}
	topics := g.resolveAllowed(s.Members, subscribedTopics{})
	if s.tooLarge = checkServerSize(s.Type, s.Members, topics); s.tooLarge == nil && !topics.equal(s.topics) {
		g.raiseEpoch(ReasonTopicsChanged, "", topics)
	}
}

// raiseEpoch starts the next group epoch, in which the members subscribe to topics.
func (g *Group) raiseEpoch(why Reason, member string, topics subscribedTopics) {
	r := EpochRaised{Epoch: g.server.Generation + 1, Why: why, Member: member}
	if !topics.equal(g.server.topics) {
		r.topics = &topics
	}
	g.change(r)
}

// assignIfDue computes a new target if the group epoch is ahead, but at most once per assignment interval. As in
// Kafka, only a member's request triggers it.
func (g *Group) assignIfDue() {
	s := g.server
	if s.Generation > s.AssignmentEpoch && (s.assignedAt.IsZero() || g.now.Sub(s.assignedAt) >= membershipConfig(s.Type, g.cluster.Config).AssignmentInterval) {
		g.change(s.assign(s.PreferredAssignor(g.cluster.Config)))
		s.assignedAt = g.now
	}
}

func membershipConfig(t Type, config metadata.GroupConfig) metadata.MembershipConfig {
	if t == ShareGroup {
		return config.Share.MembershipConfig
	}
	return config.Consumer.MembershipConfig
}

// removeServerSide removes members, whose partitions are free at once. If only classic members are left, the group
// becomes a classic group.
func (g *Group) removeServerSide(why Reason, ids ...string) {
	s := g.server
	kept := s.timers[:0]
	for i := range s.Members {
		if !slices.Contains(ids, s.Members[i].ID) {
			kept = append(kept, s.timers[i])
		}
	}
	s.timers = kept
	g.change(MembersRemoved{Members: ids, Why: why})
	if g.mayDowngrade() {
		g.downgrade()
		g.prepareRebalance(why, ids[0])
		return
	}
	topics := g.resolveAllowed(s.Members, s.topics)
	if s.tooLarge != nil { // The remaining members may fit, or they are still rejected.
		topics, s.topicsVersion = s.topics, -1
	}
	g.raiseEpoch(why, ids[0], topics)
	if len(s.Members) == 0 { // The next member need not wait for the assignment interval (KAFKA-20442).
		g.change(TargetAssigned{Epoch: s.Generation, Assignor: s.PreferredAssignor(g.cluster.Config)})
		s.assignedAt = time.Time{}
	}
}

// expireServerSide removes one member whose deadline is due.
func (g *Group) expireServerSide(due time.Time) {
	for i, t := range g.server.timers {
		m, why := &g.server.Members[i], ReasonSessionTimeout
		switch {
		case t.session.Equal(due):
		case t.sync.Equal(due):
			why = ReasonNoSyncGroup
		case !t.rebalance.Equal(due):
			continue
		case m.isClassic():
			why = ReasonRebalanceTimeout
		default:
			why = ReasonNotRevoked
		}
		g.removeServerSide(why, m.ID)
		return
	}
}
