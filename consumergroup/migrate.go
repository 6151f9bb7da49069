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

func (g *Group) newServerGroup(t Type) *Metadata {
	f := &Metadata{Type: t, ProtocolType: t.String(), Generation: firstGroupEpoch, AssignmentEpoch: firstGroupEpoch}
	f.Protocol = f.PreferredAssignor(g.cluster.Config)
	return f
}

// asConsumerGroup returns the consumer group that the classic group would become. Its members keep their ids and
// partitions, and their generation becomes their epoch. Members that wait for their first generation are left out.
func (g *Group) asConsumerGroup() (*Metadata, error) {
	f := g.newServerGroup(ConsumerGroup)
	if len(g.members) == 0 {
		return f, nil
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
	f.Generation, f.AssignmentEpoch = g.generation, g.generation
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
		f.Members, claims = append(f.Members, m), append(claims, claimed)
	}
	g.settleOwners(f, claims)
	f.topics = g.cluster.resolveTopics(f.Members, subscribedTopics{})
	return f, nil
}

// settleOwners gives each partition of a converted group at most one owner. A cooperative member may still consume
// partitions that it claimed in its Join and was not assigned. It keeps them if the generation has no assignment yet,
// and otherwise it is revoking them.
func (g *Group) settleOwners(f *Metadata, claims [][]Partition) {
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
	for _, m := range f.Members {
		m.ServerSide.Assigned = take(m.ServerSide.Assigned)
	}
	for i, m := range f.Members {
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

// upgrade makes the group the server-side group f. The waiting requests of classic members fail, and they rejoin.
func (g *Group) upgrade(f *Metadata) {
	for _, m := range g.members {
		if m.join != 0 {
			g.respond(m.join, metadata.ErrRebalanceInProgress, JoinReply{MemberID: m.ID})
		}
		if m.sync != 0 {
			g.failSync(m)
		}
	}
	f.deriveState()
	g.record(GenerationFormed{*f})
	g.continueFrom(f)
	g.server.topicsVersion = g.cluster.TopicsVersion
}

// mayDowngrade reports whether a consumer group has only classic members, and may become a classic group.
func (g *Group) mayDowngrade() bool {
	s := g.server
	return g.cluster.Config.Consumer.Migration.Downgrade && len(s.Members) > 0 && len(s.Members) <= g.config.MaxSize &&
		!slices.ContainsFunc(s.Members, func(m Member) bool { return !m.isClassic() })
}

// downgrade makes a consumer group a Stable classic group whose generation is the group epoch. It reports whether all
// members were reconciled. If not, the caller must begin a rebalance.
func (g *Group) downgrade() (stable bool) {
	s := g.server
	s.deriveState()
	f := &Metadata{State: Stable, Generation: s.Generation, ProtocolType: ConsumerProtocolType, Leader: s.Members[0].ID, Since: g.realNow()}
	for _, m := range s.Members {
		m.Assignment, m.ServerSide = classicAssignment(&m, m.ServerSide.Assigned), nil
		f.Members = append(f.Members, m)
	}
	g.continueFrom(f)
	g.protocol = g.chooseProtocol()
	g.record(g.formedRecord())
	return s.State == Stable
}

// joinEmptyConsumerGroup makes an empty consumer group a new classic group, if the Join is accepted there.
func (g *Group) joinEmptyConsumerGroup(r Join) {
	s := g.server
	g.continueFrom(&Metadata{Since: g.realNow()})
	if err := g.mayJoin(r); err != nil {
		g.server = s
		g.respond(r.Token, err, JoinReply{MemberID: r.MemberID})
		return
	}
	g.record(g.formedRecord())
	g.join(r)
}

// EnsureEmpty asks for a server-side group without members, and creates it if there is none. An administrator needs
// one to set the offsets of a share group. Errors: ErrGroupIDNotFound for a group of another type, ErrNonEmptyGroup.
type EnsureEmpty struct {
	Token Token
	Type  Type
}

func (r EnsureEmpty) token() Token { return r.Token }

func (g *Group) ensureEmpty(t Type) error {
	switch {
	case !g.exists:
		g.upgrade(g.newServerGroup(t))
	case g.server == nil || g.server.Type != t:
		return fmt.Errorf("it is not a %v group: %w", t, metadata.ErrGroupIDNotFound)
	case len(g.server.Members) > 0:
		return metadata.ErrNonEmptyGroup
	}
	return nil
}
