package logdir

// This file manages the top-level files of the disk, which record which broker the disk belongs to and how the
// previous process ended.

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"

	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition"
)

// A Restart is what Recover found on the disk.
type Restart struct {
	Directory  metadata.UUID // the id of the disk
	LastEpoch  int64         // the last broker epoch on the disk; -1 if there is none
	CleanEpoch int64         // the epoch to present when registering: LastEpoch, or -1 if data may have been lost
}

// Recover prepares the disk for this start of the broker: it checks that the disk belongs to this broker, recovers
// every log, and decides whether the restart is clean. If the broker dies before it registers, the files that Recover
// leaves on disk lead to the same verdict at the next start. The caller must call Close even if Recover fails.
func (m *Manager) Recover() (Restart, error) {
	identity, err := m.loadIdentity()
	if err != nil {
		return Restart{}, err
	}
	last := readOptionalFile(m.cfg, lastRunFile, parseLastRun)
	stopped := readOptionalFile(m.cfg, cleanShutdownFile, parseCleanShutdown)
	logs, startsKnown, err := m.recoverWithCheckpoints()
	if err != nil {
		return Restart{}, err
	}
	v := classifyRestart(last, stopped, m.trustedBootID(), logs)
	// The first start writes the log start checkpoint, and a new log start is reported only once it is saved there.
	// So without that file, the broker may have forgotten a deletion.
	if !startsKnown && v.clean {
		v.clean, v.why = false, "the log start offsets are unknown"
	}
	if v.epoch >= 0 {
		bootID := "" // an empty boot id makes the next restart unclean too
		if v.clean {
			bootID = m.cfg.FS.Session()
		}
		err = m.writeLastRun(lastRun{v.epoch, bootID})
	}
	if err == nil {
		err = m.removeFile(cleanShutdownFile)
	}
	if err != nil {
		return Restart{}, err
	}
	m.cfg.Logger.Info("starting", "clean", v.clean, "why", v.why, "last-epoch", v.epoch)
	return Restart{Directory: identity.directory, LastEpoch: v.epoch, CleanEpoch: v.previousEpoch()}, nil
}

// recoverWithCheckpoints loads the checkpoints, recovers every log, and returns what recovery found in each.
// startsKnown is false if the log start checkpoint is missing or malformed.
func (m *Manager) recoverWithCheckpoints() (logs map[string]logEvidence, startsKnown bool, err error) {
	if marks := readOptionalFile(m.cfg, highWatermarksFile, parseOffsetCheckpoint); marks != nil {
		m.watermarks, m.checkpoints.highWatermarks.written = *marks, maps.Clone(*marks)
	}
	starts := readOptionalFile(m.cfg, logStartsFile, parseOffsetCheckpoint)
	if starts != nil {
		m.checkpoints.logStarts.written = *starts
	}
	if logs, err = m.recover(); err != nil {
		return nil, false, err
	}
	if err := m.checkpoints.logStarts.writeRecovered(starts != nil, m.recovered); err != nil {
		return nil, false, err
	}
	cleaned := readOptionalFile(m.cfg, cleanerOffsetsFile, parseOffsetCheckpoint)
	return logs, starts != nil, m.checkpoints.cleanerOffsets.restore(cleaned, m.recovered)
}

// trustedBootID returns the disk's boot id, or "" with Strict. In Kafka only a clean shutdown proves that a broker has
// lost no data, so Strict must not use an unchanged boot id as proof.
func (m *Manager) trustedBootID() string {
	if m.cfg.Configs().Strict {
		return ""
	}
	return m.cfg.FS.Session()
}

// loadIdentity reads meta.properties, or writes it on a new disk.
func (m *Manager) loadIdentity() (metaProperties, error) {
	text, err := vfs.ReadFile(m.cfg.FS, metaPropertiesFile)
	if errors.Is(err, fs.ErrNotExist) {
		p := metaProperties{m.cfg.ClusterID, m.cfg.ID, newUUID()}
		return p, vfs.WriteFileSynced(m.cfg.FS, metaPropertiesFile, p.encode())
	} else if err != nil {
		return metaProperties{}, err
	}
	p, err := parseMetaProperties(text)
	if err != nil {
		return p, fmt.Errorf("%s: %w", metaPropertiesFile, err)
	}
	return p, p.check(m.cfg.ClusterID, m.cfg.ID)
}

// readOptionalFile reads and parses a file that the broker can start without. It returns nil if the file is missing,
// unreadable or malformed.
func readOptionalFile[T any](cfg Config, name string, parse func([]byte) (T, error)) *T {
	text, err := vfs.ReadFile(cfg.FS, name)
	if err == nil {
		var v T
		if v, err = parse(text); err == nil {
			return &v
		}
	}
	if !errors.Is(err, fs.ErrNotExist) {
		cfg.Logger.Warn("ignoring a file", "file", name, "error", err)
	}
	return nil
}

// SaveEpoch records on the disk that this broker was registered under epoch.
func (m *Manager) SaveEpoch(epoch int64) error {
	return m.writeLastRun(lastRun{epoch, m.cfg.FS.Session()})
}

func (m *Manager) writeLastRun(r lastRun) error {
	if r.epoch < 0 {
		return nil
	}
	if err := vfs.WriteFileSynced(m.cfg.FS, lastRunFile, r.encode()); err != nil {
		return fmt.Errorf("writing %s: %w", lastRunFile, err)
	}
	return nil
}

// MarkUnclean makes the next restart unclean if err, a failed sync or corruption, may have lost written data. After a
// failed sync, unsynced bytes may be gone although the disk's boot id is unchanged. MarkUnclean rewrites lastRunFile
// without a boot id. If that fails, for example on a full disk, it removes the file, which has the same effect.
// epoch is the broker's newest epoch.
func (m *Manager) MarkUnclean(err error, epoch int64) {
	_, damaged := errors.AsType[*partition.CorruptError](err)
	if e, ok := errors.AsType[*fs.PathError](err); !damaged && (!ok || e.Op != "sync") {
		return
	}
	err = m.writeLastRun(lastRun{epoch: epoch})
	if err != nil {
		err = m.removeFile(lastRunFile)
	}
	if err != nil {
		m.cfg.Logger.Warn("cannot record on the disk that data may have been lost", "error", err)
	}
}

// removeFile durably removes a file, if it exists.
func (m *Manager) removeFile(name string) error {
	if err := m.cfg.FS.Remove(name); err != nil {
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return fmt.Errorf("removing %s: %w", name, err)
	}
	return m.cfg.FS.SyncDir(".")
}

// WriteCleanShutdown makes all logs and checkpoints durable, and then writes the clean-shutdown file.
func (m *Manager) WriteCleanShutdown(epoch int64) error {
	ends, err := m.checkpointAll()
	if err != nil {
		return err
	}
	if err := m.checkpoints.writeAll(); err != nil {
		return err
	}
	if epoch < 0 {
		return nil // without an epoch, the cluster does not rely on any data on this disk
	}
	stopped := cleanShutdown{BrokerEpoch: epoch, Logs: ends}
	if err := vfs.WriteFileSynced(m.cfg.FS, cleanShutdownFile, stopped.encode()); err != nil {
		return fmt.Errorf("writing %s: %w", cleanShutdownFile, err)
	}
	return nil
}

// newUUID returns a random id that no other disk or directory has.
func newUUID() metadata.UUID {
	return metadata.NewUUID(rand.New(rand.NewPCG(rand.Uint64(), rand.Uint64())))
}
