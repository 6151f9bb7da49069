package broker

import (
	"context"
	"slices"
	"time"

	"github.com/brokersim/brokersim/broker/internal/hosted"
	"github.com/brokersim/brokersim/broker/internal/logdir"
	"github.com/brokersim/brokersim/broker/internal/worker"
	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/replication"
)

// A replicaManager creates, updates and deletes the replicas that the metadata log assigns to this broker, and
// assigns each follower to a fetcher. Only the metadata follower's goroutine calls applyChange, whose cost depends
// only on the size of the change.
type replicaManager struct {
	cfg      Config
	images   *images
	replicas *hosted.Table
	logs     *logdir.Manager
	ticker   *ticker
	roles    *worker.Queue[*replication.Replica] // replicas whose role change needs the disk
	fetchers *fetchers
	failed   func(error) // reports a disk failure

	shared replication.ReplicaConfig // the config common to all replicas, so that they share its closures
}

// applyChange updates the replicas to match a metadata change.
func (m *replicaManager) applyChange(c metadataChange) {
	var err error
	if c.fullImage {
		err = m.applyImage(c.after)
	} else {
		err = m.applyDeltas(c)
	}
	m.fetchers.wake()
	if err != nil {
		m.failed(err)
	}
}

// applyImage updates every replica to match im.
func (m *replicaManager) applyImage(im *metadata.Image) error {
	for h := range m.replicas.All() {
		if !hostsReplica(im, h.Replica.ID(), m.cfg.ID) {
			m.drop(h)
		}
	}
	m.logs.DiscardDeleted(im)
	lowerMinISR := m.configure(slices.Collect(im.Topics()))
	for topic := range im.Topics() {
		for p := range topic.Partitions {
			if err := m.update(im, metadata.TopicIDPartition{Topic: topic.ID, Partition: int32(p)}); err != nil {
				return err
			}
		}
	}
	lowerMinISR()
	m.replicas.MarkComplete()
	m.logs.DiscardUnclaimed(im)
	return nil
}

// applyDeltas updates only the replicas that the deltas affect. A partition that changed more than once goes to its
// newest state in one step. Deletions come first, since a new topic may have the name of a deleted one.
func (m *replicaManager) applyDeltas(c metadataChange) error {
	var touched []metadata.TopicIDPartition
	var configured []*metadata.Topic
	for _, d := range c.deltas {
		switch d := d.(type) {
		case metadata.TopicDeleted:
			m.dropTopic(c.before.TopicByID(d.ID))
		case metadata.TopicCreated:
			for p := range d.Topic.Partitions {
				touched = append(touched, metadata.TopicIDPartition{Topic: d.Topic.ID, Partition: int32(p)})
			}
		case metadata.PartitionsCreated:
			if t := c.after.TopicByID(d.Topic); t != nil {
				for p := range t.Partitions {
					touched = append(touched, metadata.TopicIDPartition{Topic: d.Topic, Partition: int32(p)})
				}
			}
		case metadata.PartitionChanged:
			touched = append(touched, d.TopicIDPartition)
		case metadata.TopicConfigured:
			configured = append(configured, c.after.TopicByID(d.ID))
		case metadata.ResourceConfigured:
			if d.Resource.Type != metadata.GroupScope {
				configured = slices.AppendSeq(configured, c.after.Topics())
			}
		case metadata.BrokerRegistered, metadata.BrokerUnregistered:
			defer m.ticker.tickAll()
		}
	}
	if len(configured) > 0 {
		defer m.configure(configured)()
		m.logs.BrokerConfigChanged()
	}
	done := make(map[metadata.TopicIDPartition]bool, len(touched))
	for _, tp := range touched {
		if done[tp] {
			continue
		}
		done[tp] = true
		if err := m.update(c.after, tp); err != nil {
			return err
		}
	}
	return nil
}

// update brings one partition to its state in im.
func (m *replicaManager) update(im *metadata.Image, tp metadata.TopicIDPartition) error {
	h := m.replicas.Get(tp)
	if !hostsReplica(im, tp, m.cfg.ID) {
		if h != nil {
			m.drop(h)
		}
		return nil
	}
	state, _ := im.Partition(tp)
	if h == nil {
		var err error
		if h, err = m.createReplica(im.TopicByID(tp.Topic), tp, state); err != nil {
			return err
		}
	}
	if begun := h.Replica.Apply(state, time.Now()); !begun {
		m.roles.Add(h.Replica)
	}
	m.fetchers.follow(h, state)
	return nil
}

// beginRoles completes the role changes that need the disk: a new leader must first finish its log's pending syncs.
// This runs in its own goroutine, so that the metadata follower does not wait for the disk.
func (m *replicaManager) beginRoles(ctx context.Context) error {
	for {
		replicas, err := m.roles.Take(ctx)
		if err != nil {
			return err
		}
		for _, r := range replicas {
			r.BeginPendingRole()
		}
	}
}

// hostsReplica reports whether broker is one of the replicas of tp.
func hostsReplica(im *metadata.Image, tp metadata.TopicIDPartition, broker int32) bool {
	p, ok := im.Partition(tp)
	return ok && slices.Contains(p.Replicas, broker)
}

// createReplica opens the log of tp and creates its replica.
func (m *replicaManager) createReplica(topic *metadata.Topic, tp metadata.TopicIDPartition, state metadata.Partition) (*hosted.Replica, error) {
	name := metadata.TopicPartition{Topic: topic.Name, Partition: tp.Partition}
	config := m.cfg.config().Topic(topic.Configs)
	log, err := m.logs.Open(name, topic.ID, m.logs.LogConfig(&config, topic.ID), state)
	if err != nil {
		return nil, err
	}
	h := &hosted.Replica{Log: log.Log, Dir: name.String(), Leader: metadata.NoLeader}
	h.Config.Store(&config)
	own := m.shared
	own.Topic, own.ID, own.Log = topic.Name, tp, h.Log
	own.HighWatermark = log.HighWatermark
	own.Config = func() metadata.TopicConfig { return *h.Config.Load() }
	own.OnTickNeeded = func() { m.ticker.queue.add(h) }
	own.Cut = func(to int64) error { return m.logs.Truncated(name, to) }
	h.Replica = replication.NewReplica(own)
	m.replicas.Add(h)
	m.logs.Maintain(h, log)
	return h, nil
}

// configure applies the configs of topics to their replicas, except for a decrease of min.insync.replicas. The
// returned function applies that decrease, and must be called after the partitions have their new state. Otherwise a
// leader that does not know yet that it was replaced could commit records that the new leader lacks. The function
// then makes the replicas act on their new configs, before any client can see them.
func (m *replicaManager) configure(topics []*metadata.Topic) (lowerMinISR func()) {
	var smaller []func()
	var configured []*hosted.Replica
	for _, topic := range topics {
		if topic == nil {
			continue // the topic has been deleted
		}
		config := m.cfg.config().Topic(topic.Configs)
		for p := range topic.Partitions {
			h := m.replicas.Get(metadata.TopicIDPartition{Topic: topic.ID, Partition: int32(p)})
			if h == nil {
				continue
			}
			if guard.ConfigReachesLog.Holds() {
				h.Log.SetConfig(m.logs.LogConfig(&config, topic.ID))
			}
			next := config
			if now := h.Config.Load().MinInsyncReplicas; now > next.MinInsyncReplicas {
				next.MinInsyncReplicas = now
				smaller = append(smaller, func() { h.Config.Store(&config) })
			}
			h.Config.Store(&next)
			configured = append(configured, h)
		}
	}
	return func() {
		for _, store := range smaller {
			store()
		}
		for _, h := range configured {
			h.Replica.Reconfigure(time.Now())
			m.logs.TopicConfigChanged(h)
		}
	}
}

// dropTopic drops the replicas of a topic that was deleted.
func (m *replicaManager) dropTopic(topic *metadata.Topic) {
	if topic == nil {
		return
	}
	for p := range topic.Partitions {
		if h := m.replicas.Get(metadata.TopicIDPartition{Topic: topic.ID, Partition: int32(p)}); h != nil {
			m.drop(h)
		}
	}
}

// drop closes a replica and schedules the removal of its log.
func (m *replicaManager) drop(h *hosted.Replica) {
	m.replicas.Remove(h)
	m.fetchers.unfollow(h)
	h.Replica.Close()
	m.logs.Discard(m.images.pending.Load(), h.Replica.ID().Topic, h.Dir, h.Log)
}
