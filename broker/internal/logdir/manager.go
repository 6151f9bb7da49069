package logdir

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/brokersim/brokersim/broker/internal/hosted"
	"github.com/brokersim/brokersim/broker/internal/worker"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/base/gate"
	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition"
	"github.com/brokersim/brokersim/replication"
)

// Config is what a Manager needs from its broker. Only Gate may be nil.
type Config struct {
	ID        int32
	ClusterID string
	FS        vfs.FS
	Gate      *gate.Gate
	Events    event.Sink
	Logger    *slog.Logger
	Configs   func() *metadata.BrokerConfig // returns the current configs, which may change at any time
	Replicas  *hosted.Table

	// ChangedSince reports whether any replica may have changed since the call that returned version, and returns the
	// version to pass next time. An idle broker therefore writes no checkpoints.
	ChangedSince func(version uint64) (now uint64, changed bool)
	// Failed reports a disk failure, which must stop the broker.
	Failed func(error)
}

// A Manager owns the log directory of one broker. It recovers the logs on the disk, creates new ones, and removes
// dropped ones. Only the goroutine that changes Config.Replicas may call Open and the Discard methods.
type Manager struct {
	cfg         Config
	checkpoints *checkpoints
	remover     *logRemover
	flusher     *flusher
	cleaner     *cleaner
	scrubber    *scrubber
	tails       *partition.TailBudget // bounds the memory of the logs' tails
	commons     *partition.SharedResources

	recovered  map[string]*recoveredLog // logs found at startup that no replica has claimed yet, by directory
	watermarks offsetCheckpoint         // the checkpointed high watermarks found at startup
}

// tailMemory limits the memory in which a broker caches the tails of its logs, for fetchers that read near the end.
const tailMemory = 64 << 20

// NewManager returns a Manager. It does not access the disk, and starts no goroutine.
func NewManager(cfg Config) *Manager {
	c := newCheckpoints(cfg.FS, cfg.Replicas, cfg.Failed)
	return &Manager{
		cfg: cfg, checkpoints: c, remover: newLogRemover(cfg.FS, c.beforeRemoval, cfg.Failed),
		flusher: newFlusher(cfg.Gate.Pass), cleaner: newCleaner(cfg, cfg.Replicas, &c.cleanerOffsets), scrubber: newScrubber(cfg.Gate.Pass),
		tails: partition.NewTailBudget(tailMemory), commons: new(partition.SharedResources), recovered: map[string]*recoveredLog{},
	}
}

// Loops returns the background tasks. The broker runs them after Recover, and joins them before WriteCleanShutdown
// and Close.
func (m *Manager) Loops() []worker.Loop {
	retention := &retention{cfg: m.cfg, replicas: m.cfg.Replicas, checkpoints: m.checkpoints}
	return []worker.Loop{
		{What: "deleting old segments", Run: retention.run},
		{What: "compacting", Run: m.cleaner.run},
		{What: "writing checkpoints", Run: func(ctx context.Context) error { return m.checkpoints.run(ctx, m.cfg.Gate.Pass, m.cfg.ChangedSince) }},
		{What: "expiring producers", Run: retention.expireProducers},
		{What: "removing logs", Run: m.remover.run},
		{What: "scrubbing logs", Run: m.scrubber.run},
		{What: "flushing", Run: m.flusher.run},
	}
}

// LogStarts returns the store that makes log start offsets durable.
func (m *Manager) LogStarts() replication.LogStartStore { return m.checkpoints }

// A Log is a replica's log, together with the offsets that the replica starts from.
type Log struct {
	*partition.Log
	HighWatermark int64
	unreadBelow   int64 // recovery did not read the log below this offset
}

// Open returns the log for a replica: the one that was found on the disk, or else a new one.
func (m *Manager) Open(name metadata.TopicPartition, topic metadata.UUID, config partition.Config, state metadata.Partition) (Log, error) {
	mark := m.watermarks[name]
	if err := m.checkTopicIdentity(name, topic, state, mark); err != nil {
		return Log{}, err
	}
	delete(m.watermarks, name) // a later log with this name belongs to another topic
	found := m.claim(name.String(), topic)
	if found == nil {
		log, err := m.create(name, config)
		return Log{Log: log}, err // a checkpointed high watermark belonged to another topic, so it is ignored
	}
	if err := m.repairMissingStart(name, found, state); err != nil {
		return Log{}, err
	}
	log := Log{found.log, mark, found.log.RecoveryPoint()}
	log.SetConfig(config)
	if !found.topicVerified {
		return log, log.ConfirmTopic()
	}
	return log, nil
}

// Maintain starts to scrub and flush the log that Open returned for the replica h. It never blocks.
func (m *Manager) Maintain(h *hosted.Replica, log Log) {
	m.scrubber.add(h, log.unreadBelow)
	if flushInterval(h) < maxFlushInterval {
		m.flusher.configured.Add(h)
	}
}

// TopicConfigChanged applies the current flush.ms of a replica. It never blocks.
func (m *Manager) TopicConfigChanged(h *hosted.Replica) { m.flusher.configured.Add(h) }

// BrokerConfigChanged makes the cleaner read its backoff config again. It never blocks.
func (m *Manager) BrokerConfigChanged() { worker.Signal(m.cleaner.wake) }

// Truncated records durably that a log was truncated, or reset, to an offset. Call it before the next append.
func (m *Manager) Truncated(name metadata.TopicPartition, to int64) error {
	return m.checkpoints.cleanerOffsets.recordTruncation(name, to)
}

// create creates a new log. This is the only place where the metadata follower waits for the disk.
func (m *Manager) create(name metadata.TopicPartition, config partition.Config) (*partition.Log, error) {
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

// Discard schedules the removal of a log. If its topic is still in im, the partition was reassigned to other brokers.
// The removal then starts without the usual delay, and emits an event when it is done.
func (m *Manager) Discard(im *metadata.Image, topic metadata.UUID, dir string, log *partition.Log) {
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

// LogConfig converts a topic's config to the config of its logs.
func (m *Manager) LogConfig(topic *metadata.TopicConfig, id metadata.UUID) partition.Config {
	c := partition.ConfigOf(*topic)
	c.ProducerIDExpiration = m.cfg.Configs().ProducerIDExpiration
	c.OwnerExpiresProducers = m.cfg.Configs().ProducerIDCheck > 0
	c.TopicID, c.Tails, c.Commons = id, m.tails, m.commons
	return c
}

// Close closes the files without syncing them.
func (m *Manager) Close() {
	for _, log := range m.logsByDir() {
		log.Close()
	}
}

// checkpointAll makes every log durable, so that the next start need not read it, and returns the log end offsets by
// directory. It leaves out the unused logs, which have nothing to lose.
func (m *Manager) checkpointAll() (map[string]int64, error) {
	ends, now := map[string]int64{}, time.Now()
	for dir, log := range m.logsByDir() {
		if log.Unused() {
			continue
		}
		if err := log.Checkpoint(now); err != nil {
			return nil, fmt.Errorf("syncing the log %s: %w", dir, err)
		}
		ends[dir] = log.LogEndOffset()
	}
	return ends, nil
}

// logsByDir returns every log that is not being removed, by directory.
func (m *Manager) logsByDir() map[string]*partition.Log {
	logs := map[string]*partition.Log{}
	for h := range m.cfg.Replicas.All() {
		logs[h.Dir] = h.Log
	}
	for dir, found := range m.recovered {
		logs[dir] = found.log
	}
	return logs
}
