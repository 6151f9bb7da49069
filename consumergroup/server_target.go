package consumergroup

import (
	"cmp"
	"slices"

	"github.com/brokersim/brokersim/consumergroup/internal/assignor"
	"github.com/brokersim/brokersim/metadata"
)

// shareAssignor is the only assignor of share groups.
const shareAssignor = "simple"

// PreferredAssignor returns the assignor that most members of a server-side group ask for. In a tie, or if none asks,
// the first of the configured ones wins.
func (md *Metadata) PreferredAssignor(config metadata.GroupConfig) string {
	if md.Type == ShareGroup {
		return shareAssignor
	}
	votes := func(name string) (n int) {
		for i := range md.Members {
			if md.Members[i].ServerSide.Assignor == name {
				n++
			}
		}
		return n
	}
	return slices.MaxFunc(config.Consumer.Assignors, func(a, b string) int { return votes(a) - votes(b) })
}

// assign computes the target for the current group epoch.
func (s *serverGroup) assign() TargetAssigned {
	md, name := s.Metadata, s.PreferredAssignor(s.cluster.Config)
	order := make([]int, len(md.Members)) // the indexes of the members, in the order in which the assignor gets them
	for i := range order {
		order[i] = i
	}
	if name == "range" {
		slices.SortFunc(order, func(a, b int) int { return compareForRange(&md.Members[a], &md.Members[b]) })
	}
	members := make([]assignor.Member, len(order))
	for i, at := range order {
		members[i] = md.topics.assignorMember(md.Members[at].ServerSide)
	}
	counts, _ := s.assignable()
	assign := assignor.ByName[name]
	if name == "uniform" && s.strict() {
		assign = assignor.KafkaUniform
	}
	targets := make([][]Partition, len(order))
	for i, target := range assign(counts, members) {
		for _, p := range target {
			t := md.topics.existing[p.Topic]
			targets[order[i]] = append(targets[order[i]], Partition{TopicIDPartition: metadata.TopicIDPartition{Topic: t.id, Partition: p.Number}, Name: t.name})
		}
	}
	r := TargetAssigned{Epoch: md.Generation, Assignor: name}
	for i, target := range targets {
		if m := &md.Members[i]; !slices.Equal(target, m.ServerSide.Target) {
			r.changed = append(r.changed, memberTarget{m.ID, target})
		}
	}
	return r
}

// compareForRange puts static members first, by instance id, so that a restart does not move their partitions.
func compareForRange(a, b *Member) int {
	if (a.Instance == "") != (b.Instance == "") {
		return cmp.Compare(b.Instance, a.Instance)
	}
	return cmp.Or(cmp.Compare(a.Instance, b.Instance), cmp.Compare(a.ID, b.ID))
}

// assignorMember describes a member with indexes into s.existing.
func (s subscribedTopics) assignorMember(m *ServerSideMember) (a assignor.Member) {
	for _, name := range s.of(m) {
		if i, ok := s.find(name); ok {
			a.Topics = append(a.Topics, i)
		}
	}
	for _, p := range m.Target {
		if i, ok := s.find(p.Name); ok && s.existing[i].id == p.Topic && p.Partition < s.existing[i].partitions {
			a.Target = append(a.Target, assignor.Partition{Topic: i, Number: p.Partition})
		}
	}
	return a
}
