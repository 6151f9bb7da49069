package consumergroup

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/metadata"
)

// A MemberHeartbeat is the only request of a member of a server-side group: with it the member joins, changes its
// subscription, confirms a revocation and leaves (ConsumerGroupHeartbeat, ShareGroupHeartbeat). Its response has no
// Reply; the group coordinator reads the member's epoch and assignment from the group metadata.
type MemberHeartbeat struct {
	Token                Token
	Type                 Type
	MemberID, Instance   string
	Epoch                int32 // 0 to join, LeaveEpoch or StaticLeaveEpoch to leave
	ClientID, ClientHost string

	// A field that is nil or negative is unchanged since the member's last heartbeat.
	RebalanceTimeout      time.Duration
	Rack, Assignor, Regex *string
	Topics                []string // sorted, without duplicates
	Owned                 []metadata.TopicIDPartition

	// Sequence orders the requests that one group coordinator has received. It is 0 if the order does not matter.
	Sequence int64
	// RenewOnly says that the heartbeat must not change the member, because the group coordinator may respond without
	// waiting for the result. Age is as in a Heartbeat.
	RenewOnly bool
	Age       time.Duration
}

func (r MemberHeartbeat) token() Token { return r.Token }

// memberHeartbeat processes a MemberHeartbeat.
func (g *Group) memberHeartbeat(r MemberHeartbeat) error {
	f, err := g.groupFor(r)
	if err != nil {
		return err
	}
	at, err := f.findSender(r, g.cluster.Config)
	if err != nil {
		return err
	}
	switch {
	case r.RenewOnly:
		g.renewServerSide(at, r.Age)
		return nil
	case g.overtaken(at, r.Sequence):
		return fmt.Errorf("a newer request of %q was handled: %w", r.MemberID, metadata.ErrCoordinatorLoadInProgress)
	case r.Epoch == StaticLeaveEpoch:
		g.leaveForNow(at)
		return nil
	case r.Epoch < 0:
		g.removeServerSide(ReasonLeaveGroup, r.MemberID)
		return nil
	}
	m := r.update(f.memberAt(at), membershipConfig(r.Type, g.cluster.Config))
	topics, err := g.topicsWith(f, at, m)
	if err != nil {
		return err
	}
	if g.server == nil {
		g.upgrade(f)
	}
	g.advance(at, m, topics, reported(r.Owned), r.Epoch, r.Sequence)
	return nil
}

// groupFor returns the server-side group that a heartbeat is for. A member that joins may create it or convert a
// classic group; then the result is what the group would become.
func (g *Group) groupFor(r MemberHeartbeat) (*Metadata, error) {
	switch {
	case g.server != nil && g.server.Type == r.Type:
		return g.server.Metadata, nil
	case !g.exists && r.Epoch == 0:
		return g.newServerGroup(r.Type), nil
	case !g.exists:
		return nil, metadata.ErrGroupIDNotFound
	case g.server == nil && r.Type == ConsumerGroup && r.Epoch == 0:
		return g.asConsumerGroup()
	}
	return nil, fmt.Errorf("it is not a %v group: %w", r.Type, metadata.ErrGroupIDNotFound)
}

// findSender returns the index of the member that a heartbeat comes from, or whose place it takes. It returns -1 for a
// new member.
func (f *Metadata) findSender(r MemberHeartbeat, config metadata.GroupConfig) (int, error) {
	at := f.find(r.MemberID)
	if r.Epoch != 0 {
		if err := checkMember(f, r.MemberID, r.Instance); err != nil {
			return -1, err
		}
		if r.Epoch < 0 || r.RenewOnly {
			return at, nil
		}
		return at, f.checkEpoch(&f.Members[at], r)
	}
	if holder := f.instance(r.Instance); r.Instance != "" && holder != "" && holder != r.MemberID {
		old := f.find(holder)
		if m := &f.Members[old]; at >= 0 || m.ServerSide.Epoch != StaticLeaveEpoch && !m.isClassic() && guard.OneInstance.Holds() {
			return -1, fmt.Errorf("instance %q belongs to %q: %w", r.Instance, holder, metadata.ErrUnreleasedInstanceID)
		}
		return old, nil
	}
	return at, f.checkRoom(at, config)
}

// checkRoom returns an error if the member at an index is new, and the group is full.
func (f *Metadata) checkRoom(at int, config metadata.GroupConfig) error {
	if limit := membershipConfig(f.Type, config).MaxSize; at < 0 && len(f.Members) >= limit {
		return fmt.Errorf("it has %d members, and group.%v.max.size is %d: %w", len(f.Members), f.Type, limit, metadata.ErrGroupMaxSizeReached)
	}
	return nil
}

// checkEpoch accepts a member's epoch. It also accepts the previous one if the member claims nothing that it has lost,
// because then only the response that raised the epoch has gone missing.
func (f *Metadata) checkEpoch(m *Member, r MemberHeartbeat) error {
	s := m.ServerSide
	if r.Epoch == s.Epoch || !guard.MemberEpoch.Holds() {
		return nil
	}
	if r.Epoch == s.previousEpoch && r.Epoch < s.Epoch {
		claims := reported(r.Owned)
		for _, p := range s.Assigned {
			delete(claims, p.TopicIDPartition)
		}
		if f.Type == ShareGroup || claims != nil && len(claims) == 0 {
			return nil
		}
	}
	return fmt.Errorf("%q has epoch %d, not %d; it must give up its partitions and rejoin: %w", m.ID, s.Epoch, r.Epoch, metadata.ErrFencedMemberEpoch)
}

// memberAt returns a copy of a member that may be changed, or a new member for the index -1.
func (f *Metadata) memberAt(at int) Member {
	if at < 0 {
		return Member{ServerSide: &ServerSideMember{}}
	}
	m := f.Members[at]
	m.ServerSide = new(*m.ServerSide)
	return m
}

// update returns a member with the contents of the heartbeat.
func (r MemberHeartbeat) update(m Member, config metadata.MembershipConfig) Member {
	m.ID, m.Instance, m.ClientID, m.ClientHost = r.MemberID, cmp.Or(r.Instance, m.Instance), r.ClientID, r.ClientHost
	m.SessionTimeout, m.Protocols = config.SessionTimeout, nil
	if r.RebalanceTimeout >= 0 {
		m.RebalanceTimeout = r.RebalanceTimeout
	}
	s := m.ServerSide
	s.Rack, s.Assignor, s.Regex = *cmp.Or(r.Rack, &s.Rack), *cmp.Or(r.Assignor, &s.Assignor), *cmp.Or(r.Regex, &s.Regex)
	if r.Topics != nil {
		s.Topics = slices.Concat(r.Topics) // nil if it is empty, as after decoding
	}
	return m
}

// topicsWith returns the topics of f with m as the member at an index, or an error if the group would be too large.
func (g *Group) topicsWith(f *Metadata, at int, m Member) (subscribedTopics, error) {
	if at >= 0 && sameSubscription(f.Members[at].ServerSide, m.ServerSide) && m.serverSize() <= f.Members[at].serverSize() {
		if g.server == nil {
			return f.topics, checkServerSize(f.Type, f.Members, f.topics)
		}
		return f.topics, g.server.tooLarge
	}
	members := slices.Concat(f.Members, []Member{m})
	if at >= 0 {
		members = slices.Delete(members, at, at+1)
	}
	known := f.topics
	if g.server != nil && g.server.tooLarge != nil {
		known = subscribedTopics{}
	}
	topics := g.resolveAllowed(members, known)
	return topics, checkServerSize(f.Type, members, topics)
}

// advance stores m as the member at an index, or as a new member for -1. It computes a new target if one is due, and
// moves the member one step toward it. knownEpoch is the epoch that the member has named. advance returns the index.
func (g *Group) advance(at int, m Member, topics subscribedTopics, owned reportedPartitions, knownEpoch int32, sequence int64) int {
	s := g.server
	old, assignor := s.memberAt(at), s.PreferredAssignor(g.cluster.Config)
	if at < 0 {
		at, s.timers = len(s.Members), append(s.timers, memberTimer{})
	}
	g.store(&old, m)
	s.tooLarge = nil
	switch {
	case old.ID == "":
		g.raiseEpoch(ReasonNewMember, m.ID, topics)
	case !sameSubscription(old.ServerSide, m.ServerSide), !topics.equal(s.topics),
		!m.isClassic() && old.ServerSide.Assignor != m.ServerSide.Assignor && assignor != s.PreferredAssignor(g.cluster.Config):
		g.raiseEpoch(ReasonSubscriptionChanged, m.ID, topics)
	}
	g.assignIfDue()

	old = s.Members[at]
	next := s.reconcile(m.ID, *old.ServerSide, owned)
	if next.Epoch != old.ServerSide.Epoch {
		next.previousEpoch = knownEpoch
	}
	m.ServerSide = &next
	g.store(&old, m)
	t := &s.timers[at]
	t.session, t.sequence = g.now.Add(m.SessionTimeout), max(t.sequence, sequence)
	switch {
	case len(next.Revoking) == 0 || m.isClassic():
		t.rebalance, t.sync = time.Time{}, time.Time{}
	case t.rebalance.IsZero() || !owned.mayOwnAny(old.ServerSide.Revoking): // The revocation is a new one.
		t.rebalance, t.sync = g.now.Add(m.RebalanceTimeout), time.Time{}
	}
	return at
}

// store records m in place of old, unless they are the same.
func (g *Group) store(old *Member, m Member) {
	if sameMember(old, &m) {
		return
	}
	r := MemberStored{Member: m}
	if old.ID != m.ID {
		r.Replaces = old.ID
	}
	g.change(r)
}

// overtaken reports whether a later request of the member at an index has been handled. A relayed request can arrive
// after its client has given up and retried. Its list of owned partitions is outdated then, and could free a
// partition that the member is consuming.
func (g *Group) overtaken(at int, sequence int64) bool {
	return g.server != nil && at >= 0 && sequence != 0 && sequence < g.server.timers[at].sequence && guard.HeartbeatOrder.Holds()
}

// renewServerSide restarts the session of a member that was last heard age ago, unless a newer request has done so.
func (g *Group) renewServerSide(at int, age time.Duration) {
	t := &g.server.timers[at]
	if deadline := g.now.Add(g.server.Members[at].SessionTimeout - age); deadline.After(t.session) {
		t.session = deadline
	}
}

// leaveForNow records that a static member has stopped consuming. It keeps its assignment until its session ends.
func (g *Group) leaveForNow(at int) {
	m := g.server.memberAt(at)
	m.ServerSide.Epoch, m.ServerSide.previousEpoch, m.ServerSide.Revoking = StaticLeaveEpoch, 0, nil
	g.store(&g.server.Members[at], m)
	g.server.timers[at].rebalance = time.Time{}
}

// OnlyRenews reports whether a heartbeat would succeed and change nothing but the member's session, judging by the
// group metadata that the group coordinator has replayed.
func OnlyRenews(f *Metadata, r MemberHeartbeat, config metadata.GroupConfig) bool {
	if !f.serverSide() || f.Type != r.Type || f.Generation != f.AssignmentEpoch || r.Epoch <= 0 || checkMember(f, r.MemberID, r.Instance) != nil {
		return false
	}
	at := f.find(r.MemberID)
	m := r.update(f.memberAt(at), membershipConfig(f.Type, config))
	if r.Epoch != m.ServerSide.Epoch {
		return false
	}
	if !f.reconciled(m.ServerSide) {
		*m.ServerSide = f.reconcile(m.ID, *m.ServerSide, reported(r.Owned))
	}
	return sameMember(&f.Members[at], &m)
}
