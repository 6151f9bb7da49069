package brokersim

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/brokersim/brokersim/broker"
	"github.com/brokersim/brokersim/broker/groups"
	"github.com/brokersim/brokersim/consumergroup"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/observe/payload"
	"github.com/brokersim/brokersim/metadata"
)

// imageCache holds the newest metadata image seen on any node, so that the metadata stays available while those
// nodes are down.
type imageCache struct {
	mu    sync.Mutex
	image *metadata.Image
}

func (c *imageCache) offer(im *metadata.Image) *metadata.Image {
	c.mu.Lock()
	defer c.mu.Unlock()
	if im != nil && (c.image == nil || im.Offset() > c.image.Offset()) {
		c.image = im
	}
	return c.image
}

// latestImage returns the newest metadata image that any running node has, or the cached one if that is newer.
func (c *Cluster) latestImage() *metadata.Image {
	image := c.imageCache.offer(metadata.NewImage(c.id))
	for _, n := range c.nodes {
		if run, ok := runningNode(n); ok {
			image = c.imageCache.offer(run.Image())
		}
	}
	for _, b := range c.brokers() {
		if run, ok := runningBroker(b); ok {
			image = c.imageCache.offer(run.Image())
		}
	}
	return image
}

// Snapshot returns the state of the whole cluster.
func (c *Cluster) Snapshot() Snapshot {
	s := Snapshot{Time: time.Now(), Seq: c.events.Last(), Faults: c.faults.states()}
	committed := c.committedOffsets() // read before the replicas, so that no committed offset is beyond their logs
	transactions := c.transactions()  // also before, so that the replicas have the markers of completed transactions
	shares := c.shareStatuses()
	replicas, brokers := c.replicas(), c.brokerStates()
	image := c.latestImage() // read last, so that it is at least as new as the metadata of every broker
	s.Offset = image.Offset()
	configs := c.configs.In(image, metadata.AnyBroker)
	for t := range image.Topics() {
		config := configs.Topic(t.Configs)
		s.Partitions = slices.Grow(s.Partitions, len(t.Partitions))
		for i := range t.Partitions {
			tp := metadata.TopicIDPartition{Topic: t.ID, Partition: int32(i)}
			s.Partitions = append(s.Partitions, c.partitionState(t, tp, config, replicas[tp]))
		}
	}
	s.Brokers = withRegistrations(brokers, image)
	s.Quorum = c.quorumState()
	s.RocketMQ = c.RocketMQ().process()
	c.addGroups(&s, image, committed)
	s.addTransactions(image, transactions)
	s.addShares(image, shares)
	s.Until = c.events.Last()
	return s
}

// snapshotOf returns a snapshot of one topic and the brokers. Unlike Snapshot, its cost does not grow with the
// number of topics.
func (c *Cluster) snapshotOf(topic string) Snapshot {
	brokers := c.brokerStates()
	image := c.latestImage()
	s := Snapshot{Offset: image.Offset(), Brokers: withRegistrations(brokers, image)}
	if t := image.TopicByName(topic); t != nil {
		for i := range t.Partitions {
			s.Partitions = append(s.Partitions, c.Partition(topic, int32(i)))
		}
	}
	return s
}

// brokerStates returns the state of each broker's process, without its registration.
func (c *Cluster) brokerStates() []BrokerState {
	brokers := c.brokers()
	states := make([]BrokerState, len(brokers))
	for i, b := range brokers {
		s := BrokerState{ID: b.id, Rack: b.rack, Process: b.Process(), Failure: b.process.Failure(), Registration: Unknown, Epoch: -1, Offset: -1}
		if run, ok := runningBroker(b); ok {
			if im := run.Image(); im != nil {
				s.Offset = im.Offset()
			}
		}
		states[i] = s
	}
	return states
}

// withRegistrations fills in each broker's registration from image, which must not be older than states. A process
// applies no metadata until its own registration, so Offset < Epoch means that the registration belongs to an
// earlier process.
func withRegistrations(states []BrokerState, image *metadata.Image) []BrokerState {
	for i, s := range states {
		if r, ok := image.Broker(s.ID); ok {
			states[i].Registration, states[i].Epoch = registrationOf(r), r.Epoch
		}
	}
	return states
}

func registrationOf(b metadata.Broker) Registration {
	switch {
	case b.Fenced: // a broker that has completed its shutdown is fenced too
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
		if run, ok := runningNode(n); ok {
			s.Offset = run.Image().Offset()
		}
		q.Nodes = append(q.Nodes, s)
	}
	return q
}

// Partition returns the state of one partition. If there is no such partition, its Leader is -1.
func (c *Cluster) Partition(topic string, partition int32) PartitionState {
	if known := c.latestImage().TopicByName(topic); known != nil {
		tp := metadata.TopicIDPartition{Topic: known.ID, Partition: partition}
		replicas := c.replicasOf(tp)
		image := c.latestImage() // read after the replicas, as in Snapshot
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

// A replicaReport is the status of one replica, as reported by the broker that hosts it.
type replicaReport struct {
	broker    int32
	status    *broker.ReplicaStatus
	published *metadata.Image // the image that the broker serves to clients; its replicas get each image earlier
}

func (c *Cluster) replicas() map[metadata.TopicIDPartition][]replicaReport {
	all := map[metadata.TopicIDPartition][]replicaReport{}
	for _, b := range c.brokers() {
		if run, ok := runningBroker(b); ok {
			statuses := run.Replicas()
			for i, r := range statuses {
				all[r.ID] = append(all[r.ID], replicaReport{b.id, &statuses[i], run.Image()})
			}
		}
	}
	return all
}

func (c *Cluster) replicasOf(tp metadata.TopicIDPartition) (all []replicaReport) {
	for _, b := range c.brokers() {
		if run, ok := runningBroker(b); ok {
			if r, hosted := run.Replica(tp); hosted {
				all = append(all, replicaReport{b.id, &r, run.Image()})
			}
		}
	}
	return all
}

func (c *Cluster) partitionState(t *metadata.Topic, tp metadata.TopicIDPartition, config metadata.TopicConfig, replicas []replicaReport) PartitionState {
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
	leader := func(h replicaReport) bool { return h.broker == p.Leader && h.status.Role == broker.Leading }
	var followers []broker.FollowerStatus
	if i := slices.IndexFunc(replicas, leader); i >= 0 {
		l := replicas[i].status
		state.HighWatermark, state.MaximalISR, followers = l.HighWatermark, slices.Clone(l.MaximalISR), l.Followers
		state.LowWatermark, state.LastStable = l.LowWatermark, l.LastStableOffset
		published, ok := replicas[i].published.Partition(tp)
		state.Unannounced = !ok || published.LeaderEpoch < p.LeaderEpoch
	}
	state.Replicas = slices.Grow(state.Replicas, len(replicas))
	for _, id := range p.Replicas {
		if i := slices.IndexFunc(replicas, func(h replicaReport) bool { return h.broker == id }); i >= 0 {
			state.Replicas = append(state.Replicas, replicaState(replicas[i], p, followers))
		}
	}
	return state
}

// onceCompacted reports whether the topic was compacted in the past, judging by offset gaps in its replicas. A
// follower accepts any gaps that it is sent, so gaps count as evidence only if cleanup.policy may have been
// different, in this process or an earlier one. Otherwise they are corruption, which the invariant checks must see.
func (c *Cluster) onceCompacted(replicas []replicaReport) bool {
	possible := c.policyChanged.Load() || c.data != nil && c.data.Existed()
	return possible && slices.ContainsFunc(replicas, func(h replicaReport) bool { return h.status.Gaps })
}

// recordPolicyChange sets policyChanged, for onceCompacted, when an event changes a cleanup policy.
func (c *Cluster) recordPolicyChange(e Event) {
	if e.Kind != event.ConfigChanged {
		return
	}
	if name := payload.Of[payload.ConfigChange](e.Data).Name; name == "cleanup.policy" || name == "log.cleanup.policy" {
		c.policyChanged.Store(true)
	}
}

func replicaState(h replicaReport, p metadata.Partition, followers []broker.FollowerStatus) ReplicaState {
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

// groupMetadataCache caches decoded group metadata, because most groups do not change between snapshots.
type groupMetadataCache struct {
	mu   sync.Mutex
	byID map[string]*consumergroup.Cache
}

// decodeAll returns the group metadata of all groups in an image. It omits groups whose metadata cannot be decoded.
func (c *groupMetadataCache) decodeAll(im *metadata.Image) map[string]*consumergroup.Metadata {
	c.mu.Lock()
	defer c.mu.Unlock()
	metas, known := map[string]*consumergroup.Metadata{}, map[string]*consumergroup.Cache{}
	for _, id := range im.GroupIDs() {
		if known[id] = c.byID[id]; known[id] == nil {
			known[id] = &consumergroup.Cache{}
		}
		stored, _ := im.Group(id)
		if f, err := known[id].Of(stored); err == nil && f != nil {
			metas[id] = f
		}
	}
	c.byID = known
	return metas
}

// committedOffsets returns, by broker, what the running brokers know of committed offsets.
func (c *Cluster) committedOffsets() map[int32][]groups.OffsetsStatus {
	all := map[int32][]groups.OffsetsStatus{}
	for _, b := range c.brokers() {
		if run, ok := runningBroker(b); ok {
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
		if name := c.unmatchedTopic(im, metas[id]); name != "" {
			if s.unmatched == nil {
				s.unmatched = map[string]string{}
			}
			s.unmatched[id] = name
		}
	}
}

// unmatchedTopic returns a topic that a strict group has yet to match with a member's pattern, or "". ACLs may keep
// topics from a pattern, so with an authorizer one matched topic is enough.
func (c *Cluster) unmatchedTopic(im *metadata.Image, f *consumergroup.Metadata) string {
	if !c.cfg.strict || f == nil {
		return ""
	}
	secured, seen := c.security != nil && c.security.config.HasAuthorizer(), map[string]bool{"": true}
	for _, m := range f.Members {
		if m.ServerSide == nil || seen[m.ServerSide.Regex] {
			continue
		}
		seen[m.ServerSide.Regex] = true
		re, err := consumergroup.CompileSubscription(m.ServerSide.Regex)
		subscribed, _ := f.Subscription(m)
		if err != nil || secured && slices.ContainsFunc(subscribed, re.MatchString) {
			continue
		}
		for t := range im.Topics() {
			if _, found := slices.BinarySearch(subscribed, t.Name); !found && re.MatchString(t.Name) {
				return t.Name
			}
		}
	}
	return ""
}

func groupState(id string, f *consumergroup.Metadata) GroupState {
	g := GroupState{ID: id, Kind: consumergroup.Kind, State: consumergroup.Empty.String(), Broker: metadata.NoLeader}
	if f == nil {
		return g
	}
	g.Kind, g.State, g.ProtocolType, g.AssignmentEpoch = f.Type.String(), f.State.String(), f.ProtocolType, f.AssignmentEpoch
	g.Generation, g.Protocol, g.Leader = f.Generation, f.Protocol, f.Leader
	for _, m := range f.Members {
		g.Members = append(g.Members, groupMember(f, m))
	}
	return g
}

func groupMember(f *consumergroup.Metadata, m consumergroup.Member) GroupMember {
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
	if s := m.ServerSide; s != nil {
		member.Epoch, member.Classic = s.Epoch, len(m.Protocols) > 0
		member.Target, member.Revoking = consumergroup.ByName(s.Target), consumergroup.ByName(s.Revoking)
	}
	return member
}

func (g *GroupState) setOffsets(o groups.CommittedOffsets) {
	g.Offsets, g.Pending = map[TopicPartition]int64{}, o.Pending
	for p, offset := range o.Offsets {
		g.Offsets[TopicPartition{p.Topic, p.Partition}] = offset
	}
}

// shareStatuses returns what each running broker knows of share partitions.
func (c *Cluster) shareStatuses() map[int32]broker.ShareStatus {
	all := map[int32]broker.ShareStatus{}
	for _, b := range c.brokers() {
		if run, ok := runningBroker(b); ok {
			all[b.id] = run.Shares()
		}
	}
	return all
}

// addShares adds the share partitions to s, which must have its partitions. It ignores the reports of brokers that
// have been replaced and do not know it yet.
func (s *Snapshot) addShares(im *metadata.Image, statuses map[int32]broker.ShareStatus) {
	stateTopic := im.TopicByName(metadata.ShareStateTopic)
	if stateTopic == nil {
		return
	}
	for id, status := range statuses {
		for key, stored := range status.Stored {
			at := metadata.GroupPartition(key.String(), len(stateTopic.Partitions))
			topic, shard := im.TopicByID(key.Topic), stateTopic.Partitions[at]
			if topic == nil || shard.Leader != id || shard.LeaderEpoch != status.Shards[at] {
				continue
			}
			share := SharePartitionState{
				Group: key.Group, Topic: topic.Name, Partition: key.Partition, Start: stored.Start, End: stored.End(), Lag: -1, Pending: stored.Pending, Broker: id,
			}
			p, _ := s.Partition(topic.Name, key.Partition)
			if led, ok := statuses[p.Leader].Led[key]; ok && led.LeaderEpoch == p.LeaderEpoch && led.StateEpoch == stored.StateEpoch {
				share.End, share.Locked = max(share.End, led.End), led.Locked
			}
			if p.knowsHighWatermark() && stored.Start >= 0 {
				share.Lag = max(0, p.HighWatermark-stored.Start-stored.Completed())
			}
			s.Shares = append(s.Shares, share)
		}
	}
	slices.SortFunc(s.Shares, byGroupAndName)
}

// transactions returns, by broker, what the running brokers know of transactional ids.
func (c *Cluster) transactions() map[int32][]broker.TransactionsStatus {
	all := map[int32][]broker.TransactionsStatus{}
	for _, b := range c.brokers() {
		if run, ok := runningBroker(b); ok {
			all[b.id] = run.Transactions()
		}
	}
	return all
}

// addTransactions adds the transactional ids to s. Like addGroups, it uses only the leader of each partition in the
// current leader epoch.
func (s *Snapshot) addTransactions(im *metadata.Image, known map[int32][]broker.TransactionsStatus) {
	topic := im.TopicByName(metadata.TransactionsTopic)
	if topic == nil {
		return
	}
	s.transactionsServed = make([]bool, len(topic.Partitions))
	for id, shards := range known {
		for _, shard := range shards {
			p, ok := im.Partition(metadata.TopicIDPartition{Topic: topic.ID, Partition: shard.Partition})
			if !ok || p.Leader != id || p.LeaderEpoch != shard.LeaderEpoch {
				continue
			}
			s.transactionsServed[shard.Partition] = true
			for _, e := range shard.Entries {
				s.Transactions = append(s.Transactions, transactionState(e, id))
			}
		}
	}
	slices.SortFunc(s.Transactions, func(a, b TransactionState) int { return cmp.Compare(a.ID, b.ID) })
}

func transactionState(e broker.TransactionEntry, on int32) TransactionState {
	t := TransactionState{
		ID: e.ID, State: e.State.String(), ProducerID: e.Producer.ID, Epoch: e.Producer.Epoch,
		Started: e.Started, Timeout: e.Timeout, Broker: on,
	}
	for _, p := range e.Partitions {
		t.Partitions = append(t.Partitions, TopicPartition(p.TopicPartition))
	}
	return t
}
