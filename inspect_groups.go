package brokersim

import (
	"maps"
	"slices"
	"sync"

	"github.com/brokersim/brokersim/broker/groups"
	"github.com/brokersim/brokersim/consumergroup"
	"github.com/brokersim/brokersim/metadata"
)

// groupBook caches the decoded facts of groups, since most groups do not change
// from one snapshot to the next.
type groupBook struct {
	mu    sync.Mutex
	facts map[string]knownFacts
}

type knownFacts struct {
	offset int64 // metadata offset of the newest fact
	facts  *consumergroup.Facts
}

// of returns the facts of all groups of an image. Groups whose facts cannot be
// decoded are left out.
func (b *groupBook) of(im *metadata.Image) map[string]*consumergroup.Facts {
	b.mu.Lock()
	defer b.mu.Unlock()
	facts, known := map[string]*consumergroup.Facts{}, map[string]knownFacts{}
	for _, id := range im.GroupIDs() {
		kept, _ := im.Group(id)
		k, ok := b.facts[id]
		if !ok || k.offset != kept.Offset {
			f, err := consumergroup.FactsOf(kept)
			if err != nil || f == nil {
				continue
			}
			k = knownFacts{kept.Offset, f}
		}
		facts[id], known[id] = k.facts, k
	}
	b.facts = known
	return facts
}

// committedOffsets returns, by broker, what the running brokers know of committed offsets.
func (c *Cluster) committedOffsets() map[int32][]groups.OffsetsStatus {
	all := map[int32][]groups.OffsetsStatus{}
	for _, b := range c.brokers() {
		if run, ok := b.process.Current(); ok {
			all[b.id] = run.CommittedOffsets()
		}
	}
	return all
}

// lookAtGroups adds the groups to s: those that have facts, and those that have committed
// offsets and nothing else. For a partition of __consumer_offsets it believes only the leader,
// and only in the current leader epoch: a broker that was replaced may not know that yet.
func (c *Cluster) lookAtGroups(s *Snapshot, im *metadata.Image, committed map[int32][]groups.OffsetsStatus) {
	facts := c.groups.of(im)
	if len(facts) == 0 && len(committed) == 0 {
		return
	}
	topic := im.TopicByName(metadata.OffsetsTopic)
	if topic == nil {
		return
	}
	offsets := map[string]groups.CommittedOffsets{}
	s.served = make([]bool, len(topic.Partitions))
	for id, partitions := range committed {
		for _, p := range partitions {
			if int(p.Partition) >= len(topic.Partitions) {
				continue
			}
			if now := topic.Partitions[p.Partition]; now.Leader == id && now.LeaderEpoch == p.LeaderEpoch {
				s.served[p.Partition] = true
				maps.Copy(offsets, p.Groups)
			}
		}
	}
	ids := slices.Collect(maps.Keys(facts))
	for id := range offsets {
		if facts[id] == nil {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	for _, id := range ids {
		g := groupState(id, facts[id])
		at := metadata.GroupPartition(id, len(topic.Partitions))
		if g.Broker = topic.Partitions[at].Leader; s.served[at] {
			g.take(offsets[id])
		}
		s.Groups = append(s.Groups, g)
	}
}

func groupState(id string, f *consumergroup.Facts) GroupState {
	g := GroupState{ID: id, Kind: consumergroup.Kind, State: consumergroup.Empty.String(), Broker: metadata.NoLeader}
	if f == nil {
		return g
	}
	g.State, g.ProtocolType = f.State.String(), f.ProtocolType
	g.Generation, g.Protocol, g.Leader = f.Generation, f.Protocol, f.Leader
	for _, m := range f.Members {
		g.Members = append(g.Members, groupMember(f, m))
	}
	return g
}

func groupMember(f *consumergroup.Facts, m consumergroup.Member) GroupMember {
	member := GroupMember{ID: m.ID, Instance: m.Instance, ClientID: m.ClientID, Host: m.ClientHost, Owns: map[string][]int32{}}
	if topics, ok := f.Subscription(m); ok {
		member.Subscribed = append([]string{}, topics...)
		slices.Sort(member.Subscribed)
	}
	if owned, _ := f.Owned(m); owned != nil {
		member.Owns = owned
	}
	for _, partitions := range member.Owns {
		slices.Sort(partitions)
	}
	return member
}

func (g *GroupState) take(o groups.CommittedOffsets) {
	g.Offsets, g.Pending = map[TopicPartition]int64{}, o.Pending
	for p, offset := range o.Offsets {
		g.Offsets[TopicPartition{p.Topic, p.Partition}] = offset
	}
}
