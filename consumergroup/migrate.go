package consumergroup

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
)

// This file changes the type of a group. A change is one GenerationFormed record, so it happens entirely or not at all.

// firstGroupEpoch is the epoch of a new server-side group, as in Kafka.
const firstGroupEpoch = 1

// emptyServerGroup returns the metadata of a new server-side group.
func emptyServerGroup(t Type, config metadata.GroupConfig) *Metadata {
	md := &Metadata{Type: t, ProtocolType: t.String(), Generation: firstGroupEpoch, AssignmentEpoch: firstGroupEpoch}
	md.Protocol = md.PreferredAssignor(config)
	return md
}

// asConsumerGroup returns the consumer group that the classic group would become. Its members keep their ids and
// partitions, and their generation becomes their epoch. Members that wait for their first generation are left out.
func (g *classicGroup) asConsumerGroup() (*Metadata, error) {
	md := emptyServerGroup(ConsumerGroup, g.cluster.Config)
	if len(g.members) == 0 {
		return md, nil
	}
	refuse := func(why string) (*Metadata, error) {
		return nil, fmt.Errorf("the classic group cannot become a consumer group, because %s: %w", why, metadata.ErrGroupIDNotFound)
	}
	switch {
	case !g.cluster.Config.Consumer.Migration.Upgrade:
		return refuse("group.consumer.migration.policy forbids it")
	case g.protocolType != ConsumerProtocolType:
		return refuse(fmt.Sprintf("its protocol type is %q", g.protocolType))
	}
	md.Generation, md.AssignmentEpoch = g.generation, g.generation
	var claims [][]Partition
	for _, old := range g.members {
		if !old.committed {
			continue
		}
		m := old.Member
		m.Assignment, m.ServerSide = "", &ServerSideMember{Epoch: g.generation, previousEpoch: g.generation}
		claimed, ok := readSubscription(m.ServerSide, m.Protocols[0].Metadata, g.cluster.Image)
		var a kmsg.ConsumerMemberAssignment
		if !ok || old.Assignment != "" && a.ReadFrom([]byte(old.Assignment)) != nil {
			return refuse("a member's subscription or assignment is malformed")
		}
		if len(a.UserData) > 0 {
			return refuse("it uses a custom assignor")
		}
		for _, t := range a.Topics {
			m.ServerSide.Assigned = appendNamed(m.ServerSide.Assigned, t.Topic, t.Partitions, g.cluster.Image)
		}
		md.Members, claims = append(md.Members, m), append(claims, claimed)
	}
	g.settleOwners(md, claims)
	md.topics = g.cluster.resolveTopics(md.Members, subscribedTopics{})
	return md, nil
}

// settleOwners gives each partition of a converted group at most one owner. A cooperative member may still consume
// partitions that it claimed in its Join and was not assigned. It keeps them if the generation has no assignment yet,
// and otherwise it is revoking them.
func (g *classicGroup) settleOwners(md *Metadata, claims [][]Partition) {
	owned := map[metadata.TopicIDPartition]bool{}
	take := func(list []Partition) (taken []Partition) {
		for _, p := range list {
			if !p.Topic.IsZero() && !owned[p.TopicIDPartition] {
				owned[p.TopicIDPartition], p.Epoch = true, g.generation
				taken = append(taken, p)
			}
		}
		return merge(nil, taken)
	}
	for _, m := range md.Members {
		m.ServerSide.Assigned = take(m.ServerSide.Assigned)
	}
	for i, m := range md.Members {
		s := m.ServerSide
		if g.byID[m.ID].Assignment == "" {
			s.Assigned = take(claims[i])
		} else {
			s.Revoking = take(claims[i])
		}
		s.Target = slices.Clone(s.Assigned)
		for i := range s.Target {
			s.Target[i].Epoch = 0
		}
	}
}

// upgrade makes a classic group, or one that does not exist, the server-side group p.
func (g *Group) upgrade(p serverProtocol) {
	if classic, ok := g.current.(*classicGroup); ok {
		classic.askToRejoin()
	}
	s := p.server()
	s.deriveState()
	g.record(GenerationFormed{*mutableCopy(s.Metadata)})
	g.current, s.topicsVersion = p, g.cluster.TopicsVersion
}

// askToRejoin fails the waiting requests of all members, so that they join again.
func (g *classicGroup) askToRejoin() {
	for _, m := range g.members {
		if m.join != 0 {
			g.respond(m.join, metadata.ErrRebalanceInProgress, JoinReply{MemberID: m.ID})
		}
		if m.sync != 0 {
			g.failSync(m)
		}
	}
}

// mayDowngrade reports whether a consumer group has only classic members, and may become a classic group.
func (g *consumerGroup) mayDowngrade() bool {
	return g.cluster.Config.Consumer.Migration.Downgrade && len(g.Members) > 0 && len(g.Members) <= g.config.MaxSize &&
		!slices.ContainsFunc(g.Members, func(m Member) bool { return !m.isClassic() })
}

// downgrade makes a consumer group a Stable classic group whose generation is the group epoch. It returns that
// group, and reports whether all members were reconciled. If not, the caller must begin a rebalance.
func (g *consumerGroup) downgrade() (_ *classicGroup, stable bool) {
	g.deriveState()
	md := &Metadata{State: Stable, Generation: g.Generation, ProtocolType: ConsumerProtocolType, Leader: g.Members[0].ID, Since: g.realNow()}
	for _, m := range g.Members {
		m.Assignment, m.ServerSide = classicAssignment(&m, m.ServerSide.Assigned), nil
		md.Members = append(md.Members, m)
	}
	classic := newClassicGroup(g.core, md)
	g.current, classic.protocol = classic, classic.chooseProtocol()
	g.record(classic.formedRecord())
	return classic, g.State == Stable
}

// joinAsClassicGroup makes an empty consumer group a new classic group, if the Join is accepted there.
func (g *consumerGroup) joinAsClassicGroup(r Join) {
	classic := newClassicGroup(g.core, &Metadata{Since: g.realNow()})
	if err := classic.mayJoin(r); err != nil {
		g.respond(r.Token, err, JoinReply{MemberID: r.MemberID})
		return
	}
	g.current = classic
	g.record(classic.formedRecord())
	classic.join(r)
}

// EnsureEmpty asks for a server-side group without members, and creates it if there is none. An administrator needs
// one to set the offsets of a share group. Errors: ErrGroupIDNotFound for a group of another type, ErrNonEmptyGroup.
type EnsureEmpty struct {
	Token Token
	Type  Type
}

func (r EnsureEmpty) token() Token { return r.Token }

func (g *Group) ensureEmpty(t Type) error {
	switch s := g.server(); {
	case !g.exists:
		g.upgrade(newServerProtocol(&g.core, emptyServerGroup(t, g.cluster.Config)))
	case s == nil || s.Type != t:
		return fmt.Errorf("it is not a %v group: %w", t, metadata.ErrGroupIDNotFound)
	case len(s.Members) > 0:
		return metadata.ErrNonEmptyGroup
	}
	return nil
}
