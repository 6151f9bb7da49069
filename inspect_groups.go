package brokersim

import (
	"maps"
	"slices"
	"sync"

	"github.com/brokersim/brokersim/broker/groups"
	"github.com/brokersim/brokersim/consumergroup"
	"github.com/brokersim/brokersim/metadata"
)

// groupMetadataCache caches decoded group metadata, because most groups do not change between snapshots.
type groupMetadataCache struct {
	mu   sync.Mutex
	byID map[string]cachedGroup
}

type cachedGroup struct {
	offset int64 // metadata offset of the group's newest record
	meta   *consumergroup.Facts
}

// decodeAll returns the group metadata of all groups in an image. It omits groups whose metadata cannot be decoded.
func (b *groupMetadataCache) decodeAll(im *metadata.Image) map[string]*consumergroup.Facts {
	b.mu.Lock()
	defer b.mu.Unlock()
	metas, known := map[string]*consumergroup.Facts{}, map[string]cachedGroup{}
	for _, id := range im.GroupIDs() {
		stored, _ := im.Group(id)
		k, ok := b.byID[id]
		if !ok || k.offset != stored.Offset {
			f, err := consumergroup.FactsOf(stored)
			if err != nil || f == nil {
				continue
			}
			k = cachedGroup{stored.Offset, f}
		}
		metas[id], known[id] = k.meta, k
	}
	b.byID = known
	return metas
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

// addGroups adds the groups to s: those with group metadata, and those that only have committed offsets. It takes
// offsets only from the leader of each __consumer_offsets partition in the current leader epoch, because a replaced
// leader may not know yet that it was replaced.
func (c *Cluster) addGroups(s *Snapshot, im *metadata.Image, committed map[int32][]groups.OffsetsStatus) {
	metas := c.groups.decodeAll(im)
	if len(metas) == 0 && len(committed) == 0 {
		return
	}
	topic := im.TopicByName(metadata.OffsetsTopic)
	if topic == nil {
		return
	}
	offsets := map[string]groups.CommittedOffsets{}
	s.offsetsServed = make([]bool, len(topic.Partitions))
	for id, partitions := range committed {
		for _, p := range partitions {
			if int(p.Partition) >= len(topic.Partitions) {
				continue
			}
			if now := topic.Partitions[p.Partition]; now.Leader == id && now.LeaderEpoch == p.LeaderEpoch {
				s.offsetsServed[p.Partition] = true
				maps.Copy(offsets, p.Groups)
			}
		}
	}
	ids := slices.Collect(maps.Keys(metas))
	for id := range offsets {
		if metas[id] == nil {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	for _, id := range ids {
		g := groupState(id, metas[id])
		at := metadata.GroupPartition(id, len(topic.Partitions))
		if g.Broker = topic.Partitions[at].Leader; s.offsetsServed[at] {
			g.setOffsets(offsets[id])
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

func (g *GroupState) setOffsets(o groups.CommittedOffsets) {
	g.Offsets, g.Pending = map[TopicPartition]int64{}, o.Pending
	for p, offset := range o.Offsets {
		g.Offsets[TopicPartition{p.Topic, p.Partition}] = offset
	}
}
