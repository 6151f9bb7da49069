package broker

import (
	"errors"
	"fmt"
	"time"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/vfs"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition"
)

// A logManager finds the logs that are on the disk, makes new ones, and has them removed. After the
// start, only the replicaManager's goroutine changes which logs are still to be claimed.
type logManager struct {
	cfg         Config
	replicas    *replicaTable
	checkpoints *checkpoints
	removals    *removals
	tails       *partition.Tails // bounds the memory of the logs' tails
	commons     *partition.Commons

	recovered  map[string]*recoveredLog // logs from before the start that no topic has claimed yet, by directory
	watermarks offsetCheckpoint         // high watermarks as they were checkpointed before the start
}

// tailMemory bounds the memory in which a broker keeps the tails of its logs, for those who read
// near the ends.
const tailMemory = 64 << 20

func newLogManager(cfg Config, replicas *replicaTable, checkpoints *checkpoints, failed func(error)) *logManager {
	return &logManager{
		cfg: cfg, replicas: replicas, checkpoints: checkpoints, removals: newRemovals(cfg.FS, checkpoints.beforeRemoval, failed),
		tails: partition.NewTails(tailMemory), commons: new(partition.Commons), recovered: map[string]*recoveredLog{},
	}
}

// An assignedLog is the log of a replica, and what its replica has to know of it.
type assignedLog struct {
	*partition.Log
	highWatermark int64
	unread        int64 // what lies below was not read by recovery
}

// open returns the log for a replica: the one that was found on the disk, or else a new one.
func (m *logManager) open(name metadata.TopicPartition, topic metadata.UUID, config partition.Config, state metadata.Partition) (assignedLog, error) {
	mark := m.watermarks[name]
	if err := m.missing(name, topic, state, mark); err != nil {
		return assignedLog{}, err
	}
	delete(m.watermarks, name) // a later log of this name is another topic's
	found := m.claim(name.String(), topic)
	if found == nil {
		log, err := m.create(name, config)
		return assignedLog{Log: log}, err // if there was a high watermark, it was another topic's
	}
	if err := m.complete(name, found, state); err != nil {
		return assignedLog{}, err
	}
	log := assignedLog{found.log, mark, found.log.RecoveryPoint()}
	log.SetConfig(config)
	if !found.sure {
		return log, log.ConfirmTopic()
	}
	return log, nil
}

// create makes a new log. This is the only place where the metadata follower waits for the disk.
func (m *logManager) create(name metadata.TopicPartition, config partition.Config) (*partition.Log, error) {
	m.removals.wait(name.String())
	if err := m.checkpoints.beforeCreation(name); err != nil {
		return nil, err
	}
	log, _, err := partition.Open(m.cfg.FS, name.String(), config)
	if errors.Is(err, metadata.ErrInconsistentTopicID) && vfs.NameRulesOf(m.cfg.FS).IgnoresCase {
		err = fmt.Errorf("%w: two topics differ only in case, which this file system ignores: "+
			"move the data directory to one that does not, or name another directory", err)
	}
	if err != nil {
		return nil, fmt.Errorf("making the log %s: %w", name, err)
	}
	return log, nil
}

// discard has a log removed. If its topic is still in im, the partition has moved away: then the
// removal does not wait for others to gather, and is told when it is done.
func (m *logManager) discard(im *metadata.Image, topic metadata.UUID, dir string, log *partition.Log) {
	r := removal{dir: dir, log: log}
	if im.TopicByID(topic) != nil {
		tp, _ := parseLogDir(dir)
		r.done = func() {
			m.cfg.Events.Emit(event.Event{
				Kind: event.ReplicaRemoved, Node: event.BrokerNode(m.cfg.ID), Topic: tp.Topic, Part: tp.Partition,
				Because: []event.Key{event.ReassignmentKey(tp.Topic, tp.Partition)},
			})
		}
	}
	m.removals.add(r)
}

// config returns a topic's config as its logs need it.
func (m *logManager) config(topic *metadata.TopicConfig, id metadata.UUID) partition.Config {
	c := partition.ConfigOf(*topic)
	c.ProducerIDExpiration = m.cfg.config().ProducerIDExpiration
	c.TopicID, c.Tails, c.Commons = id, m.tails, m.commons
	return c
}

// close closes the files without syncing them.
func (m *logManager) close() {
	for _, log := range m.all() {
		log.Close()
	}
}

// leave makes every log durable, so that the next start need not read it, and returns where each one
// ends.
func (m *logManager) leave() (map[string]int64, error) {
	ends, now := map[string]int64{}, time.Now()
	for dir, log := range m.all() {
		if err := log.Checkpoint(now); err != nil {
			return nil, fmt.Errorf("syncing the log %s: %w", dir, err)
		}
		ends[dir] = log.LogEndOffset()
	}
	return ends, nil
}

// all returns every log that is not being removed, by directory.
func (m *logManager) all() map[string]*partition.Log {
	logs := map[string]*partition.Log{}
	for h := range m.replicas.each() {
		logs[h.dir] = h.log
	}
	for dir, found := range m.recovered {
		logs[dir] = found.log
	}
	return logs
}
