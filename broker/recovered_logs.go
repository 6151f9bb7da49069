package broker

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/vfs"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition"
)

// A recoveredLog is a log that was on the disk when the broker started.
type recoveredLog struct {
	topic   metadata.UUID // the zero id if the directory does not say
	sure    bool          // topic has a checksum that is right
	log     *partition.Log
	missing int64 // how many records it lacks at the front; see complete
}

// start returns where the log starts, or would if nothing were missing.
func (f *recoveredLog) start() int64 { return f.log.LogStartOffset() - f.missing }

// recover opens every log on the disk and returns what it found, by directory. A log that is
// missing although its high watermark was checkpointed counts as an empty one. What is left of logs
// that were being removed is removed. The first error of the disk itself ends recover.
func (m *logManager) recover() (map[string]evidence, error) {
	names, err := m.cfg.FS.List(".")
	if err != nil {
		return nil, fmt.Errorf("listing the logs: %w", err)
	}
	var dirs []string
	for _, name := range names {
		dir, isDir := strings.CutSuffix(name, "/")
		if _, isLog := parseLogDir(dir); isDir && isLog {
			dirs = append(dirs, dir)
		} else if isDir && isDoomed(dir) {
			if err := vfs.RemoveAll(m.cfg.FS, dir); err != nil {
				return nil, fmt.Errorf("removing what is left of a log: %w", err)
			}
		}
	}
	opened, err := m.openLogs(dirs)
	if err != nil {
		return nil, err
	}
	for dir, o := range opened { // so that close closes them
		m.recovered[dir] = &recoveredLog{log: o.log}
	}
	results := map[string]evidence{}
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
			results[tp.String()] = evidence{committed: committed}
		}
	}
	return results, nil
}

func (m *logManager) recoverLog(dir string, tp metadata.TopicPartition, opened openedLog) (evidence, error) {
	id, sure, err := partition.ReadTopicID(m.cfg.FS, dir)
	if err != nil {
		return evidence{}, err
	}
	log, recovery := opened.log, opened.recovery
	m.recovered[dir] = &recoveredLog{topic: id, sure: sure, log: log}
	if err := m.checkpoints.logStarts.restore(tp, log); err != nil {
		return evidence{}, err
	}
	if err := m.examine(tp, m.recovered[dir], &recovery); err != nil {
		return evidence{}, err
	}
	for _, c := range recovery.Corrupt {
		m.cfg.Logger.Warn("damage found in a log", "log", dir, "error", c)
		m.emit(event.LogDamaged, tp, map[string]any{"error": c})
	}
	m.emit(event.LogRecovered, tp, map[string]any{"leo": recovery.LogEndOffset, "torn": recovery.TornBytes})
	return evidence{end: recovery.LogEndOffset, corrupt: len(recovery.Corrupt) > 0, garbled: recovery.Garbled, committed: m.watermarks[tp]}, nil
}

// examine looks for damage that shows only in the files around a log.
func (m *logManager) examine(tp metadata.TopicPartition, found *recoveredLog, r *partition.Recovery) error {
	damage := func(file, why string) {
		r.Corrupt = append(r.Corrupt, &partition.CorruptError{File: file, Why: why})
	}
	switch {
	case r.Missing == 0:
	case m.checkpoints.logStarts.written[tp] > r.LogStartOffset-r.Missing: // they were deleted on purpose
		if err := found.log.AcceptStart(); err != nil {
			return err
		}
	default:
		found.missing = r.Missing
		damage(tp.String(), fmt.Sprintf("its first %d records are missing", r.Missing))
	}
	if found.topic.IsZero() && r.LogEndOffset > 0 {
		damage(tp.String()+"/"+partition.TopicFile, "it does not say which topic's the log is")
	}
	return nil
}

// emit emits an event about what was found in a log.
func (m *logManager) emit(kind event.Kind, tp metadata.TopicPartition, data map[string]any) {
	node := event.BrokerNode(m.cfg.ID)
	m.cfg.Events.Emit(event.Event{
		Kind: kind, Node: node, Topic: tp.Topic, Part: tp.Partition,
		Data: data, Because: []event.Key{event.StartKey(node)},
	})
}

// missing returns an error if this broker would begin a partition anew although others count on it.
// This is so if the broker is in the ISR or the ELR, or is the last known leader, and remembers
// committed records, but the log that it has found under that name does not say that it is this
// topic's. That log would be removed, and with it everything that the other replicas have. Only if
// the log is for certain another topic's, which was deleted, the new topic has nothing here to lose.
func (m *logManager) missing(name metadata.TopicPartition, topic metadata.UUID, state metadata.Partition, committed int64) error {
	found := m.recovered[name.String()]
	self := m.cfg.ID
	counted := slices.Contains(state.ISR, self) || slices.Contains(state.ELR, self) || state.LastKnownLeader == self
	if found == nil || found.topic == topic || found.sure || committed == 0 || !counted {
		return nil
	}
	why := fmt.Sprintf("it names the topic %s instead of %s", found.topic, topic)
	if found.topic.IsZero() {
		why = fmt.Sprintf("it does not name the topic %s", topic)
	}
	return &partition.CorruptError{File: name.String() + "/" + partition.TopicFile, Why: why}
}

// complete deals with a log that lacks its first records. If another replica has what is
// committed, the log is emptied, so that it fetches everything again. If not, what is left is all
// that there is, and the log goes on with it.
func (m *logManager) complete(name metadata.TopicPartition, found *recoveredLog, state metadata.Partition) error {
	if found.missing == 0 {
		return nil
	}
	another := func(broker int32) bool { return broker != m.cfg.ID && broker != metadata.NoLeader }
	if !slices.ContainsFunc(slices.Concat(state.ISR, state.ELR, []int32{state.LastKnownLeader}), another) {
		return found.log.AcceptStart()
	}
	start := found.start()
	return errors.Join(found.log.Reset(start), m.checkpoints.cleanerOffsets.cut(name, start))
}

// claim returns the log that was found in dir, if it belongs to the topic with that id. A log of
// the same name that belongs to another topic is removed: its topic was deleted while the broker
// was away.
func (m *logManager) claim(dir string, topic metadata.UUID) *recoveredLog {
	found := m.recovered[dir]
	if found == nil {
		return nil
	}
	delete(m.recovered, dir)
	if found.topic == topic {
		return found
	}
	m.cfg.Logger.Info("removing the log of a deleted topic", "log", dir, "topic-id", found.topic)
	m.removals.add(removal{dir: dir, log: found.log})
	return nil
}

// discardDeleted removes the found logs whose topic names are not in im. Call it before any log is
// created: on a disk that ignores case, a topic with a similar name needs the same directory.
func (m *logManager) discardDeleted(im *metadata.Image) {
	for dir, found := range m.recovered {
		if tp, _ := parseLogDir(dir); im.TopicByName(tp.Topic) == nil {
			m.cfg.Logger.Info("removing the log of a deleted topic", "log", dir, "topic-id", found.topic)
			m.removals.add(removal{dir: dir, log: found.log})
			delete(m.recovered, dir)
		}
	}
}

// discardUnclaimed removes the found logs that are no longer assigned to this broker.
func (m *logManager) discardUnclaimed(im *metadata.Image) {
	for dir, found := range m.recovered {
		m.cfg.Logger.Info("removing a log that is not assigned to this broker", "log", dir)
		m.discard(im, found.topic, dir, found.log)
	}
	clear(m.recovered)
}
