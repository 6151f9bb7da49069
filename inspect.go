package brokersim

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/brokersim/brokersim/broker"
	"github.com/brokersim/brokersim/broker/groups"
	"github.com/brokersim/brokersim/consumergroup"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/metadata"
)

// newest holds the newest metadata image that any node has been seen with. So
// the cluster's decisions stay visible while the nodes that know them are down.
type newest struct {
	mu    sync.Mutex
	image *metadata.Image
}

func (n *newest) offer(im *metadata.Image) *metadata.Image {
	n.mu.Lock()
	defer n.mu.Unlock()
	if im != nil && (n.image == nil || im.Offset() > n.image.Offset()) {
		n.image = im
	}
	return n.image
}

// decided returns the newest metadata image that any running node has, or that was seen before.
func (c *Cluster) decided() *metadata.Image {
	image := c.newest.offer(metadata.NewImage(c.id))
	for _, n := range c.nodes {
		if run, ok := n.process.Current(); ok {
			image = c.newest.offer(run.Image())
		}
	}
	for _, b := range c.brokers() {
		if run, ok := b.process.Current(); ok {
			image = c.newest.offer(run.Image())
		}
	}
	return image
}

// Snapshot returns the state of the whole cluster.
func (c *Cluster) Snapshot() Snapshot {
	s := Snapshot{Time: time.Now(), Seq: c.events.Last(), Faults: c.faults.states()}
	committed := c.committedOffsets() // before the replicas, so that no offset lies beyond the records that they are seen to have
	transactions := c.transactions()  // likewise, so that they have the markers of what is seen to be complete
	replicas, brokers := c.replicas(), c.brokerStates()
	image := c.decided() // after these, so that it contains every decision that they know of
	s.Offset = image.Offset()
	configs := c.configs.In(image, metadata.AnyBroker)
	for t := range image.Topics() {
		config := configs.Topic(t.Configs)
		for i := range t.Partitions {
			tp := metadata.TopicIDPartition{Topic: t.ID, Partition: int32(i)}
			s.Partitions = append(s.Partitions, c.partitionState(t, tp, config, replicas[tp]))
		}
	}
	s.Brokers = withRegistrations(brokers, image)
	s.Quorum = c.quorumState()
	c.lookAtGroups(&s, image, committed)
	s.takeTransactions(image, transactions)
	s.Until = c.events.Last()
	return s
}

// snapshotOf returns a snapshot of one topic and the brokers. Unlike that of everything it costs the same
// however many topics there are.
func (c *Cluster) snapshotOf(topic string) Snapshot {
	brokers := c.brokerStates()
	image := c.decided()
	s := Snapshot{Offset: image.Offset(), Brokers: withRegistrations(brokers, image)}
	if t := image.TopicByName(topic); t != nil {
		for i := range t.Partitions {
			s.Partitions = append(s.Partitions, c.Partition(topic, int32(i)))
		}
	}
	return s
}

// Partition returns the state of one partition. If there is no such partition, its Leader is -1.
func (c *Cluster) Partition(topic string, partition int32) PartitionState {
	if known := c.decided().TopicByName(topic); known != nil {
		tp := metadata.TopicIDPartition{Topic: known.ID, Partition: partition}
		replicas := c.replicasOf(tp)
		image := c.decided() // after the replicas, as for a snapshot
		if _, ok := image.Partition(tp); ok {
			t := image.TopicByID(tp.Topic)
			return c.partitionState(t, tp, c.configs.In(image, metadata.AnyBroker).Topic(t.Configs), replicas)
		}
	}
	return PartitionState{
		Topic: topic, Partition: partition, Leader: metadata.NoLeader, LastKnownLeader: metadata.NoLeader,
		HighWatermark: -1, LastStable: -1, LowWatermark: -1,
	}
}

// A report is what a broker says of a replica that it hosts.
type report struct {
	broker int32
	status broker.ReplicaStatus
}

func (c *Cluster) replicas() map[metadata.TopicIDPartition][]report {
	all := map[metadata.TopicIDPartition][]report{}
	for _, b := range c.brokers() {
		if run, ok := b.process.Current(); ok {
			for _, r := range run.Replicas() {
				all[r.ID] = append(all[r.ID], report{b.id, r})
			}
		}
	}
	return all
}

func (c *Cluster) replicasOf(tp metadata.TopicIDPartition) (all []report) {
	for _, b := range c.brokers() {
		if run, ok := b.process.Current(); ok {
			if r, hosted := run.Replica(tp); hosted {
				all = append(all, report{b.id, r})
			}
		}
	}
	return all
}

func (c *Cluster) partitionState(t *metadata.Topic, tp metadata.TopicIDPartition, config metadata.TopicConfig, replicas []report) PartitionState {
	p := t.Partitions[tp.Partition]
	state := PartitionState{
		Topic: t.Name, Partition: tp.Partition,
		Leader: p.Leader, LeaderEpoch: p.LeaderEpoch, PartitionEpoch: p.PartitionEpoch,
		Assigned: slices.Clone(p.Replicas), ISR: slices.Clone(p.ISR), ELR: slices.Clone(p.ELR),
		Adding: p.Adding(), Removing: p.Removing(),
		LastKnownLeader: p.LastKnownLeader, Recovering: p.Recovering,
		MinISR:        metadata.EffectiveMinISR(config.MinInsyncReplicas, len(p.Replicas)),
		Compacted:     config.CleanupPolicy.Compact() || c.onceCompacted(replicas),
		HighWatermark: -1, LastStable: -1, LowWatermark: -1,
	}
	leader := func(h report) bool { return h.broker == p.Leader && h.status.Role == broker.Leading }
	var followers []broker.FollowerStatus
	if i := slices.IndexFunc(replicas, leader); i >= 0 {
		l := replicas[i].status
		state.HighWatermark, state.MaximalISR, followers = l.HighWatermark, slices.Clone(l.MaximalISR), l.Followers
		state.LowWatermark, state.LastStable = l.LowWatermark, l.LastStableOffset
	}
	for _, id := range p.Replicas {
		if i := slices.IndexFunc(replicas, func(h report) bool { return h.broker == id }); i >= 0 {
			state.Replicas = append(state.Replicas, replicaState(replicas[i], p, followers))
		}
	}
	return state
}

// onceCompacted reports whether a topic that may not be compacted now once was. A follower takes whatever
// gaps it is sent, so gaps prove that only if the policy can have been another one, in this process or in an
// earlier one. Otherwise they are damage, which checks must see.
func (c *Cluster) onceCompacted(replicas []report) bool {
	possible := c.policyChanged.Load() || c.data != nil && c.data.Continued()
	return possible && slices.ContainsFunc(replicas, func(h report) bool { return h.status.Gaps })
}

// notePolicy tells onceCompacted of an event that changes a policy.
func (c *Cluster) notePolicy(e Event) {
	if e.Kind == event.ConfigChanged && (e.Data["name"] == "cleanup.policy" || e.Data["name"] == "log.cleanup.policy") {
		c.policyChanged.Store(true)
	}
}

func replicaState(h report, p metadata.Partition, followers []broker.FollowerStatus) ReplicaState {
	r := ReplicaState{
		Broker: h.broker, LogStart: h.status.LogStartOffset, LEO: h.status.LogEndOffset, HW: h.status.HighWatermark,
		Leads: h.status.Role == broker.Leading, LeaderEpoch: h.status.LeaderEpoch, LSO: h.status.LastStableOffset,
		InSync: slices.Contains(p.ISR, h.broker), Eligible: slices.Contains(p.ELR, h.broker), KnownStart: -1, KnownLEO: -1,
	}
	if h.broker == p.Leader && r.Leads {
		r.KnownStart, r.KnownLEO = r.LogStart, r.LEO
	}
	for _, e := range h.status.EpochStarts {
		r.EpochStarts = append(r.EpochStarts, EpochStart{e.Epoch, e.Offset})
	}
	for _, o := range h.status.Open {
		r.Open = append(r.Open, OpenTransaction{o.Producer.ID, o.Producer.Epoch, o.FirstOffset})
	}
	for _, f := range followers {
		if f.Broker == h.broker {
			r.KnownStart, r.KnownLEO, r.LastCaughtUp = f.LogStart, f.LogEndOffset, f.LastCaughtUp
		}
	}
	return r
}

// brokerStates returns what the processes say of themselves.
func (c *Cluster) brokerStates() []BrokerState {
	brokers := c.brokers()
	states := make([]BrokerState, len(brokers))
	for i, b := range brokers {
		s := BrokerState{ID: b.id, Rack: b.rack, Process: b.Process(), Failure: b.process.Failure(), Registration: Unknown, Epoch: -1, Offset: -1}
		if run, ok := b.process.Current(); ok {
			if im := run.Image(); im != nil {
				s.Offset = im.Offset()
			}
		}
		states[i] = s
	}
	return states
}

// withRegistrations adds what an image says that is not older than states. A process applies nothing before its
// own registration, so its Offset is below Epoch if that is an earlier process's.
func withRegistrations(states []BrokerState, image *metadata.Image) []BrokerState {
	for i, s := range states {
		if r, ok := image.Broker(s.ID); ok {
			states[i].Registration, states[i].Epoch = registration(r), r.Epoch
		}
	}
	return states
}

func registration(b metadata.Broker) Registration {
	switch {
	case b.Fenced: // also after it has shut down
		return Fenced
	case b.ShuttingDown:
		return ShuttingDown
	}
	return Unfenced
}

func (c *Cluster) quorumState() QuorumState {
	var q QuorumState
	if n, term := c.active(); n != nil {
		q.Active, q.Epoch = n.process.Name, term
	}
	for _, n := range c.nodes {
		s := NodeState{Name: n.process.Name, Process: n.Process(), Failure: n.process.Failure(), Offset: -1}
		if run, ok := n.process.Current(); ok {
			s.Offset = run.Image().Offset()
		}
		q.Nodes = append(q.Nodes, s)
	}
	return q
}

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
	for id, o := range offsets {
		if facts[id] == nil && len(o.Offsets) > 0 {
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
