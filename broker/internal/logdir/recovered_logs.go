package logdir

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition"
)

// A recoveredLog is a log that was on the disk when the broker started.
type recoveredLog struct {
	topic          metadata.UUID // the zero id if the log's directory has no topic id
	topicVerified  bool          // the topic id has a valid checksum
	log            *partition.Log
	missingRecords int64 // how many records are missing at the start of the log; see repairMissingStart
}

// start returns where the log starts, or would if nothing were missing.
func (l *recoveredLog) start() int64 { return l.log.LogStartOffset() - l.missingRecords }

// recover opens every log on the disk and returns what recovery found, by directory. A log that is missing although
// its high watermark was checkpointed counts as empty. The remains of logs that were being removed are deleted.
// recover stops at the first I/O error.
func (m *Manager) recover() (map[string]logEvidence, error) {
	names, err := m.cfg.FS.List(".")
	if err != nil {
		return nil, fmt.Errorf("listing the logs: %w", err)
	}
	var dirs []string
	for _, name := range names {
		dir, isDir := strings.CutSuffix(name, "/")
		if _, isLog := parseLogDir(dir); isDir && isLog {
			dirs = append(dirs, dir)
		} else if isDir && isDeleteDir(dir) {
			if err := vfs.RemoveAll(m.cfg.FS, dir); err != nil {
				return nil, fmt.Errorf("removing what is left of a log: %w", err)
			}
		}
	}
	opened, err := m.openLogs(dirs)
	if err != nil {
		return nil, err
	}
	for dir, o := range opened { // register them first, so that Manager.Close closes them after an error
		m.recovered[dir] = &recoveredLog{log: o.log}
	}
	results := map[string]logEvidence{}
	for _, dir := range dirs {
		tp, _ := parseLogDir(dir)
		result, err := m.recoverLog(dir, tp, opened[dir])
		if err != nil {
			return nil, fmt.Errorf("opening the log %s: %w", dir, err)
		}
		results[dir] = result
	}
	for tp, committed := range m.watermarks {
		if _, there := results[tp.String()]; !there {
			results[tp.String()] = logEvidence{committed: committed}
		}
	}
	return results, nil
}

func (m *Manager) recoverLog(dir string, tp metadata.TopicPartition, opened openedLog) (logEvidence, error) {
	id, topicVerified, err := partition.ReadTopicID(m.cfg.FS, dir)
	if err != nil {
		return logEvidence{}, err
	}
	log, recovery := opened.log, opened.recovery
	m.recovered[dir] = &recoveredLog{topic: id, topicVerified: topicVerified, log: log}
	if err := m.checkpoints.logStarts.restore(tp, log); err != nil {
		return logEvidence{}, err
	}
	if err := m.checkMetadataFiles(tp, m.recovered[dir], &recovery); err != nil {
		return logEvidence{}, err
	}
	for _, c := range recovery.Corrupt {
		m.cfg.Logger.Warn("damage found in a log", "log", dir, "error", c)
		m.emit(event.LogDamaged, tp, map[string]any{"error": c})
	}
	m.emit(event.LogRecovered, tp, map[string]any{"leo": recovery.LogEndOffset, "torn": recovery.TornBytes})
	return logEvidence{end: recovery.LogEndOffset, corrupt: len(recovery.Corrupt) > 0, garbled: recovery.Garbled, committed: m.watermarks[tp]}, nil
}

// checkMetadataFiles adds to r the damage that only the log start checkpoint or the topic id file reveals.
func (m *Manager) checkMetadataFiles(tp metadata.TopicPartition, found *recoveredLog, r *partition.Recovery) error {
	damage := func(file, why string) {
		r.Corrupt = append(r.Corrupt, &partition.CorruptError{File: file, Why: why})
	}
	switch {
	case r.Missing == 0:
	case m.checkpoints.logStarts.written[tp] > r.LogStartOffset-r.Missing: // the missing records were deleted on purpose
		if err := found.log.AcceptStart(); err != nil {
			return err
		}
	default:
		found.missingRecords = r.Missing
		damage(tp.String(), fmt.Sprintf("its first %d records are missing", r.Missing))
	}
	if found.topic.IsZero() && r.LogEndOffset > 0 {
		damage(tp.String()+"/"+partition.TopicFile, "it does not contain a topic id")
	}
	return nil
}

// emit emits an event about what was found in a log.
func (m *Manager) emit(kind event.Kind, tp metadata.TopicPartition, data map[string]any) {
	node := event.BrokerNode(m.cfg.ID)
	m.cfg.Events.Emit(event.Event{
		Kind: kind, Node: node, Topic: tp.Topic, Part: tp.Partition,
		Data: data, Because: []event.Key{event.StartKey(node)},
	})
}

// checkTopicIdentity returns an error if this broker would replace a log with an empty one while the cluster relies
// on its data. That is the case if the broker is in the ISR or the ELR or is the last known leader, has checkpointed
// committed records, and the recovered log with that name does not carry this topic's id. The log would be removed,
// and the other replicas would then truncate their copies. There is no error if a valid checksum proves that the log
// belongs to another, deleted topic, because then the new topic has no data here to lose.
func (m *Manager) checkTopicIdentity(name metadata.TopicPartition, topic metadata.UUID, state metadata.Partition, committed int64) error {
	found := m.recovered[name.String()]
	self := m.cfg.ID
	counted := slices.Contains(state.ISR, self) || slices.Contains(state.ELR, self) || state.LastKnownLeader == self
	if found == nil || found.topic == topic || found.topicVerified || committed == 0 || !counted {
		return nil
	}
	why := fmt.Sprintf("it names the topic %s instead of %s", found.topic, topic)
	if found.topic.IsZero() {
		why = fmt.Sprintf("it does not name the topic %s", topic)
	}
	return &partition.CorruptError{File: name.String() + "/" + partition.TopicFile, Why: why}
}

// repairMissingStart handles a log whose first records are missing. If another replica has the committed records, the
// log is emptied, so that it fetches everything again. Otherwise the log continues with the records that remain.
func (m *Manager) repairMissingStart(name metadata.TopicPartition, found *recoveredLog, state metadata.Partition) error {
	if found.missingRecords == 0 {
		return nil
	}
	another := func(broker int32) bool { return broker != m.cfg.ID && broker != metadata.NoLeader }
	if !slices.ContainsFunc(slices.Concat(state.ISR, state.ELR, []int32{state.LastKnownLeader}), another) {
		return found.log.AcceptStart()
	}
	start := found.start()
	return errors.Join(found.log.Reset(start), m.checkpoints.cleanerOffsets.recordTruncation(name, start))
}

// claim returns the log that was found in dir, if it belongs to the topic with that id. A log of
// the same name that belongs to another topic is removed: its topic was deleted while the broker
// was away.
func (m *Manager) claim(dir string, topic metadata.UUID) *recoveredLog {
	found := m.recovered[dir]
	if found == nil {
		return nil
	}
	delete(m.recovered, dir)
	if found.topic == topic {
		return found
	}
	m.cfg.Logger.Info("removing the log of a deleted topic", "log", dir, "topic-id", found.topic)
	m.remover.add(removal{dir: dir, log: found.log})
	return nil
}

// DiscardDeleted removes the recovered logs whose topic names are not in im. Call it before any log is created: on a
// case-insensitive disk, a new topic whose name differs only in case needs the same directory.
func (m *Manager) DiscardDeleted(im *metadata.Image) {
	for dir, found := range m.recovered {
		if tp, _ := parseLogDir(dir); im.TopicByName(tp.Topic) == nil {
			m.cfg.Logger.Info("removing the log of a deleted topic", "log", dir, "topic-id", found.topic)
			m.remover.add(removal{dir: dir, log: found.log})
			delete(m.recovered, dir)
		}
	}
}

// DiscardUnclaimed removes the recovered logs that are no longer assigned to this broker.
func (m *Manager) DiscardUnclaimed(im *metadata.Image) {
	for dir, found := range m.recovered {
		m.cfg.Logger.Info("removing a log that is not assigned to this broker", "log", dir)
		m.Discard(im, found.topic, dir, found.log)
	}
	clear(m.recovered)
}
