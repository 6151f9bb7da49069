package broker

import (
	"errors"
	"fmt"
	"time"

	"github.com/brokersim/brokersim/broker/internal/hosted"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/vfs"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition"
)

// A logManager recovers the logs on the disk, creates new ones, and passes dropped ones to the logRemover. After
// startup, only the replicaManager's goroutine modifies the set of recovered logs.
type logManager struct {
	cfg         Config
	replicas    *hosted.Table
	checkpoints *checkpoints
	remover     *logRemover
	tails       *partition.Tails // bounds the memory of the logs' tails
	commons     *partition.Commons

	recovered  map[string]*recoveredLog // logs found at startup that no replica has claimed yet, by directory
	watermarks offsetCheckpoint         // the checkpointed high watermarks found at startup
}

// tailMemory limits the memory in which a broker caches the tails of its logs, for fetchers that read near the end.
const tailMemory = 64 << 20

func newLogManager(cfg Config, replicas *hosted.Table, checkpoints *checkpoints, failed func(error)) *logManager {
	return &logManager{
		cfg: cfg, replicas: replicas, checkpoints: checkpoints, remover: newLogRemover(cfg.FS, checkpoints.beforeRemoval, failed),
		tails: partition.NewTails(tailMemory), commons: new(partition.Commons), recovered: map[string]*recoveredLog{},
	}
}

// An assignedLog is a replica's log, together with the offsets that the replica starts from.
type assignedLog struct {
	*partition.Log
	highWatermark int64
	unreadBelow   int64 // recovery did not read the log below this offset
}

// open returns the log for a replica: the one that was found on the disk, or else a new one.
func (m *logManager) open(name metadata.TopicPartition, topic metadata.UUID, config partition.Config, state metadata.Partition) (assignedLog, error) {
	mark := m.watermarks[name]
	if err := m.checkTopicIdentity(name, topic, state, mark); err != nil {
		return assignedLog{}, err
	}
	delete(m.watermarks, name) // a later log with this name belongs to another topic
	found := m.claim(name.String(), topic)
	if found == nil {
		log, err := m.create(name, config)
		return assignedLog{Log: log}, err // a checkpointed high watermark belonged to another topic, so it is ignored
	}
	if err := m.repairMissingStart(name, found, state); err != nil {
		return assignedLog{}, err
	}
	log := assignedLog{found.log, mark, found.log.RecoveryPoint()}
	log.SetConfig(config)
	if !found.topicVerified {
		return log, log.ConfirmTopic()
	}
	return log, nil
}

// create creates a new log. This is the only place where the metadata follower waits for the disk.
func (m *logManager) create(name metadata.TopicPartition, config partition.Config) (*partition.Log, error) {
	m.remover.wait(name.String())
	if err := m.checkpoints.beforeCreation(name); err != nil {
		return nil, err
	}
	log, _, err := partition.Open(m.cfg.FS, name.String(), config)
	if errors.Is(err, metadata.ErrInconsistentTopicID) && vfs.NameRulesOf(m.cfg.FS).IgnoresCase {
		err = fmt.Errorf("%w: two topics differ only in case, which this file system ignores: "+
			"move the data directory to one that does not, or name another directory", err)
	}
	if err != nil {
		return nil, fmt.Errorf("creating the log %s: %w", name, err)
	}
	return log, nil
}

// discard schedules the removal of a log. If its topic is still in im, the partition was reassigned to other brokers.
// The removal then starts without the usual delay, and emits an event when it is done.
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
	m.remover.add(r)
}

// config converts a topic's config to the config of its logs.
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

// checkpointAll makes every log durable, so that the next start need not read it, and returns the log end offsets by
// directory.
func (m *logManager) checkpointAll() (map[string]int64, error) {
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
	for h := range m.replicas.All() {
		logs[h.Dir] = h.Log
	}
	for dir, found := range m.recovered {
		logs[dir] = found.log
	}
	return logs
}
