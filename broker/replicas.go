package broker

import (
	"context"
	"slices"
	"time"

	"github.com/brokersim/brokersim/internal/guard"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/replication"
)

// A replicaManager makes, deletes and instructs the replicas that the metadata log assigns to this
// broker, and has each follower fetched from its leader. changed is called by one goroutine, the
// metadata follower's, and its cost depends only on the size of the change.
type replicaManager struct {
	cfg         Config
	images      *images
	replicas    *replicaTable
	logs        *logManager
	checkpoints *checkpoints
	ticker      *ticker
	flusher     *flusher
	cleaner     *cleaner
	roles       *workQueue[*replication.Replica] // those whose new role needs the disk
	scrubs      *scrubber
	fetchers    *fetchers
	failed      func(error) // the disk broke

	shared replication.ReplicaConfig // what is the same for all replicas, so that they hold no copies of its functions
}

// changed brings the replicas in line with the metadata log.
func (m *replicaManager) changed(c change) {
	var err error
	if c.whole {
		err = m.followImage(c.after)
	} else {
		err = m.followDeltas(c)
	}
	m.fetchers.wake()
	if err != nil {
		m.failed(err)
	}
}

// followImage brings every replica in line with im.
func (m *replicaManager) followImage(im *metadata.Image) error {
	for h := range m.replicas.each() {
		if !hosts(im, h.replica.ID(), m.cfg.ID) {
			m.drop(h)
		}
	}
	m.logs.discardDeleted(im)
	relax := m.configure(slices.Collect(im.Topics()))
	for topic := range im.Topics() {
		for p := range topic.Partitions {
			if err := m.update(im, metadata.TopicIDPartition{Topic: topic.ID, Partition: int32(p)}); err != nil {
				return err
			}
		}
	}
	relax()
	m.replicas.complete.Store(true)
	m.logs.discardUnclaimed(im)
	return nil
}

// followDeltas looks only at what has changed. A partition that has changed more than once goes to
// its newest state in one step. Deletions come first, since a new topic may have the name of a
// deleted one.
func (m *replicaManager) followDeltas(c change) error {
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
			configured = slices.AppendSeq(configured, c.after.Topics())
		case metadata.BrokerRegistered, metadata.BrokerUnregistered:
			defer m.ticker.tickAll()
		}
	}
	if len(configured) > 0 {
		defer m.configure(configured)()
		m.cleaner.configured()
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
	h := m.replicas.get(tp)
	if !hosts(im, tp, m.cfg.ID) {
		if h != nil {
			m.drop(h)
		}
		return nil
	}
	state, _ := im.Partition(tp)
	if h == nil {
		var err error
		if h, err = m.host(im.TopicByID(tp.Topic), tp, state); err != nil {
			return err
		}
	}
	if begun := h.replica.Apply(state, time.Now()); !begun {
		m.roles.add(h.replica)
	}
	m.fetchers.follow(h, state)
	return nil
}

// beginRoles has replicas take on the roles that the metadata log gave them, if that needs the disk: a
// new leader syncs what its log still owes. The metadata follower must not wait for that.
func (m *replicaManager) beginRoles(ctx context.Context) error {
	for {
		replicas, err := m.roles.take(ctx)
		if err != nil {
			return err
		}
		for _, r := range replicas {
			r.BeginPendingRole()
		}
	}
}

// hosts reports whether broker is one of the replicas of tp.
func hosts(im *metadata.Image, tp metadata.TopicIDPartition, broker int32) bool {
	p, ok := im.Partition(tp)
	return ok && slices.Contains(p.Replicas, broker)
}

// host makes the replica of tp.
func (m *replicaManager) host(topic *metadata.Topic, tp metadata.TopicIDPartition, state metadata.Partition) (*hostedReplica, error) {
	name := metadata.TopicPartition{Topic: topic.Name, Partition: tp.Partition}
	config := m.cfg.config().Topic(topic.Configs)
	log, err := m.logs.open(name, topic.ID, m.logs.config(&config, topic.ID), state)
	if err != nil {
		return nil, err
	}
	h := &hostedReplica{log: log.Log, dir: name.String(), leader: metadata.NoLeader}
	h.config.Store(&config)
	own := m.shared
	own.Topic, own.ID, own.Log = topic.Name, tp, h.log
	own.HighWatermark = log.highWatermark
	own.Config = func() metadata.TopicConfig { return *h.config.Load() }
	own.OnTickNeeded = func() { m.ticker.queue.add(h) }
	own.Cut = func(to int64) error { return m.checkpoints.cleanerOffsets.cut(name, to) }
	h.replica = replication.NewReplica(own)
	m.replicas.add(h)
	m.scrubs.add(h, log.unread)
	if config.FlushInterval < maxFlushInterval {
		m.flusher.configured.add(h)
	}
	return h, nil
}

// configure gives the replicas of topics their configs. It leaves a smaller min.insync.replicas to
// relax, to be called when the partitions are in their new state, too: a leader that does not know yet
// that it is deposed would otherwise commit what its successor lacks. Then the replicas look at their
// configs, before any client can see them.
func (m *replicaManager) configure(topics []*metadata.Topic) (relax func()) {
	var smaller []func()
	var configured []*hostedReplica
	for _, topic := range topics {
		if topic == nil {
			continue // it is deleted
		}
		config := m.cfg.config().Topic(topic.Configs)
		for p := range topic.Partitions {
			h := m.replicas.get(metadata.TopicIDPartition{Topic: topic.ID, Partition: int32(p)})
			if h == nil {
				continue
			}
			if guard.ConfigReachesLog.Holds() {
				h.log.SetConfig(m.logs.config(&config, topic.ID))
			}
			next := config
			if now := h.config.Load().MinInsyncReplicas; now > next.MinInsyncReplicas {
				next.MinInsyncReplicas = now
				smaller = append(smaller, func() { h.config.Store(&config) })
			}
			h.config.Store(&next)
			configured = append(configured, h)
		}
	}
	return func() {
		for _, store := range smaller {
			store()
		}
		for _, h := range configured {
			h.replica.Reconfigure(time.Now())
			m.flusher.configured.add(h)
		}
	}
}

// dropTopic drops the replicas of a topic that was deleted.
func (m *replicaManager) dropTopic(topic *metadata.Topic) {
	if topic == nil {
		return
	}
	for p := range topic.Partitions {
		if h := m.replicas.get(metadata.TopicIDPartition{Topic: topic.ID, Partition: int32(p)}); h != nil {
			m.drop(h)
		}
	}
}

// drop ends a replica and has its log removed.
func (m *replicaManager) drop(h *hostedReplica) {
	m.replicas.remove(h)
	h.dropped.Store(true)
	m.fetchers.unfollow(h)
	h.replica.Close()
	m.logs.discard(m.images.learned.Load(), h.replica.ID().Topic, h.dir, h.log)
}
