package consumergroup

import (
	"fmt"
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

// A serverProtocol is the protocol of a server-side group: a *consumerGroup or a *shareGroup.
type serverProtocol interface {
	groupProtocol
	server() *serverGroup
	// admit stores m, the sender of r, as the member at an index or as a new member for -1, and moves it toward its target.
	admit(at int, m Member, topics subscribedTopics, r MemberHeartbeat)
	// leaveForNow records that a static member has stopped consuming. It keeps its assignment until its session ends.
	leaveForNow(at int)
	// remove removes members, whose partitions are free at once.
	remove(why Reason, ids ...string)
}

// A serverGroup is the state that consumer groups and share groups have in common. Its metadata changes only by
// records, so it cannot differ from what brokers replay.
type serverGroup struct {
	*core
	*Metadata                       // a mutable copy, whose State is not kept current
	sessions      []session         // in the order of the members
	assignedAt    time.Time         // when the target was computed; zero if the next one may be computed at once
	topicsVersion int64             // the TopicsVersion at which the subscriptions were resolved; -1 if they were not
	topicsAt      patterns.Position // the position of Cluster.Topics at that version
	tooLarge      error             // if not nil, the topics have outgrown the group, and no target can be stored

	// Only a strict group uses these; see server_strict.go.
	refreshed   patternRefresh
	initialized map[metadata.UUID]int32 // from the newest heartbeat
}

// A session is what the coordinator remembers of a member's requests.
type session struct {
	deadline time.Time
	sequence int64 // of the member's newest request
}

// newServerProtocol continues a server-side group from its metadata, with a full session for every member.
func newServerProtocol(c *core, md *Metadata) serverProtocol {
	s := serverGroup{core: c, Metadata: mutableCopy(md), sessions: make([]session, len(md.Members)), topicsVersion: -1}
	for i := range md.Members {
		s.sessions[i].deadline = c.now.Add(md.Members[i].SessionTimeout)
	}
	if md.Type == ShareGroup {
		return &shareGroup{s}
	}
	return newConsumerGroup(s)
}

func (s *serverGroup) server() *serverGroup { return s }

// failWaitingRequests does nothing, because no request to a server-side group waits for another member.
func (s *serverGroup) failWaitingRequests(error) {}

// change applies a record to the server-side group and records it.
func (s *serverGroup) change(r serverRecord) {
	r.edit(s.Metadata)
	s.record(r)
}

// followTopics raises the group epoch if the subscribed topics have changed in the cluster.
func (s *serverGroup) followTopics() {
	if s.topicsVersion == s.cluster.TopicsVersion || s.strict() {
		return
	}
	affected := s.topicsVersion < 0 || s.tooLarge != nil || s.cluster.affects(s.Metadata, s.topicsAt)
	s.topicsVersion, s.topicsAt = s.cluster.TopicsVersion, s.cluster.topics().Position()
	if !affected {
		return
	}
	topics := s.resolveAllowed(s.Members, subscribedTopics{})
	if s.tooLarge = checkServerSize(s.Type, s.Members, topics); s.tooLarge == nil && !topics.equal(s.topics) {
		s.raiseEpoch(ReasonTopicsChanged, "", topics)
	}
}

// raiseEpoch starts the next group epoch, in which the members subscribe to topics.
func (s *serverGroup) raiseEpoch(why Reason, member string, topics subscribedTopics) {
	r := EpochRaised{Epoch: s.Generation + 1, Why: why, Member: member}
	if !topics.equal(s.topics) {
		r.topics = &topics
	}
	s.change(r)
}

// assignIfDue computes a new target if the group epoch is ahead, but at most once per assignment interval. As in
// Kafka, only a member's request triggers it.
func (s *serverGroup) assignIfDue() {
	if s.Generation > s.AssignmentEpoch && (s.assignedAt.IsZero() || s.now.Sub(s.assignedAt) >= membershipConfig(s.Type, s.cluster.Config).AssignmentInterval) {
		s.change(s.assign())
		s.assignedAt = s.now
	}
}

func membershipConfig(t Type, config metadata.GroupConfig) metadata.MembershipConfig {
	if t == ShareGroup {
		return config.Share.MembershipConfig
	}
	return config.Consumer.MembershipConfig
}

// dropMembers records that members are removed. The caller then raises the group epoch or changes the protocol.
func (s *serverGroup) dropMembers(why Reason, ids []string) {
	s.sessions = withoutMembers(s.sessions, s.Members, ids)
	s.change(MembersRemoved{Members: ids, Why: why})
}

// withoutMembers deletes the entries of some members from a list that is in the order of the members.
func withoutMembers[T any](list []T, members []Member, ids []string) []T {
	kept := list[:0]
	for i := range members {
		if !slices.Contains(ids, members[i].ID) {
			kept = append(kept, list[i])
		}
	}
	return kept
}

// raiseEpochAfterRemoval starts the next group epoch, with the topics of the remaining members.
func (s *serverGroup) raiseEpochAfterRemoval(why Reason, member string) {
	var topics subscribedTopics
	switch {
	case s.strict():
		s.forgetUnusedPatterns()
		if topics = s.resolveWithoutMatching(s.Members); checkServerSize(s.Type, s.Members, topics) != nil {
			topics = s.topics
		}
	case s.tooLarge != nil: // The remaining members may fit, or they are still rejected.
		topics, s.topicsVersion = s.topics, -1
	default:
		topics = s.resolveAllowed(s.Members, s.topics)
	}
	s.raiseEpoch(why, member, topics)
	if len(s.Members) == 0 { // The next member need not wait for the assignment interval (KAFKA-20442).
		s.change(TargetAssigned{Epoch: s.Generation, Assignor: s.PreferredAssignor(s.cluster.Config)})
		s.assignedAt = time.Time{}
	}
}

// firstSessionEnd returns when the first session ends; zero if there is no member.
func (s *serverGroup) firstSessionEnd() (first time.Time) {
	for i := range s.sessions {
		first = earlier(first, s.sessions[i].deadline)
	}
	return first
}

// wrongProtocolType returns the error for a Join whose protocol type does not fit the group.
func (s *serverGroup) wrongProtocolType(r Join) error {
	return fmt.Errorf("type %q, and it is a %v group: %w", r.ProtocolType, s.Type, metadata.ErrInconsistentGroupProtocol)
}
