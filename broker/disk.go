package broker

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"

	"github.com/brokersim/brokersim/internal/vfs"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition"
)

// A brokerDisk manages the top-level files of a broker's disk, which record which broker the disk belongs to and how
// the previous process ended.
type brokerDisk struct {
	cfg         Config
	logs        *logManager
	checkpoints *checkpoints
}

// open prepares the disk for this start of the broker: it checks that the disk belongs to this broker, recovers every
// log, and decides whether the restart is clean. If the broker dies before it registers, the files that open leaves
// behind lead to the same verdict at the next start.
func (d *brokerDisk) open() (metaProperties, restartVerdict, error) {
	identity, err := d.loadIdentity()
	if err != nil {
		return identity, restartVerdict{}, err
	}
	last := readOptionalFile(d.cfg, lastRunFile, parseLastRun)
	stopped := readOptionalFile(d.cfg, cleanShutdownFile, parseCleanShutdown)
	logs, startsKnown, err := d.openLogs()
	if err != nil {
		return identity, restartVerdict{}, err
	}
	v := classifyRestart(last, stopped, d.trustedSession(), logs)
	// The first start writes the log start checkpoint, and a new log start is reported only once it is saved there.
	// So without that file, the broker may have forgotten a deletion.
	if !startsKnown && v.clean {
		v.clean, v.why = false, "the log start offsets are unknown"
	}
	if v.epoch >= 0 {
		session := "" // an empty disk session makes the next restart unclean too
		if v.clean {
			session = d.cfg.FS.Session()
		}
		err = d.writeLastRun(lastRun{v.epoch, session})
	}
	if err == nil {
		err = d.remove(cleanShutdownFile)
	}
	return identity, v, err
}

// openLogs recovers every log with the help of the checkpoints, and returns what recovery found in each. startsKnown
// is false if the log start checkpoint is missing or malformed.
func (d *brokerDisk) openLogs() (logs map[string]logEvidence, startsKnown bool, err error) {
	if marks := readOptionalFile(d.cfg, highWatermarksFile, parseOffsetCheckpoint); marks != nil {
		d.logs.watermarks, d.checkpoints.highWatermarks.written = *marks, maps.Clone(*marks)
	}
	starts := readOptionalFile(d.cfg, logStartsFile, parseOffsetCheckpoint)
	if starts != nil {
		d.checkpoints.logStarts.written = *starts
	}
	if logs, err = d.logs.recover(); err != nil {
		return nil, false, err
	}
	if err := d.checkpoints.logStarts.writeRecovered(starts != nil, d.logs.recovered); err != nil {
		return nil, false, err
	}
	cleaned := readOptionalFile(d.cfg, cleanerOffsetsFile, parseOffsetCheckpoint)
	return logs, starts != nil, d.checkpoints.cleanerOffsets.restore(cleaned, d.logs.recovered)
}

// trustedSession returns the disk session, or "" with Strict. In Kafka only a clean shutdown proves that a broker has
// lost no data, so Strict must not use an unchanged disk session as proof.
func (d *brokerDisk) trustedSession() string {
	if d.cfg.config().Strict {
		return ""
	}
	return d.cfg.FS.Session()
}

// loadIdentity reads meta.properties, or writes it on a new disk.
func (d *brokerDisk) loadIdentity() (metaProperties, error) {
	text, err := vfs.ReadFile(d.cfg.FS, metaPropertiesFile)
	if errors.Is(err, fs.ErrNotExist) {
		m := metaProperties{d.cfg.ClusterID, d.cfg.ID, newUUID()}
		return m, vfs.WriteFileSynced(d.cfg.FS, metaPropertiesFile, m.encode())
	} else if err != nil {
		return metaProperties{}, err
	}
	m, err := parseMetaProperties(text)
	if err != nil {
		return m, fmt.Errorf("%s: %w", metaPropertiesFile, err)
	}
	return m, m.check(d.cfg.ClusterID, d.cfg.ID)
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

// saveEpoch records on the disk that this broker was registered under epoch.
func (d *brokerDisk) saveEpoch(epoch int64) error {
	return d.writeLastRun(lastRun{epoch, d.cfg.FS.Session()})
}

func (d *brokerDisk) writeLastRun(r lastRun) error {
	if r.epoch < 0 {
		return nil
	}
	if err := vfs.WriteFileSynced(d.cfg.FS, lastRunFile, r.encode()); err != nil {
		return fmt.Errorf("writing %s: %w", lastRunFile, err)
	}
	return nil
}

// markUnclean makes the next restart unclean if err, a failed sync or corruption, may have lost written data. After a
// failed sync, unsynced bytes may be gone although the disk session is unchanged. markUnclean rewrites lastRunFile
// without a disk session. If that fails, for example on a full disk, it removes the file, which has the same effect.
// epoch is the broker's newest epoch.
func (d *brokerDisk) markUnclean(err error, epoch int64) {
	_, damaged := errors.AsType[*partition.CorruptError](err)
	if e, ok := errors.AsType[*fs.PathError](err); !damaged && (!ok || e.Op != "sync") {
		return
	}
	err = d.writeLastRun(lastRun{epoch: epoch})
	if err != nil {
		err = d.remove(lastRunFile)
	}
	if err != nil {
		d.cfg.Logger.Warn("cannot record on the disk that data may have been lost", "error", err)
	}
}

// remove durably removes a file, if it exists.
func (d *brokerDisk) remove(name string) error {
	if err := d.cfg.FS.Remove(name); err != nil {
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return fmt.Errorf("removing %s: %w", name, err)
	}
	return d.cfg.FS.SyncDir(".")
}

// writeCleanShutdown makes all logs and checkpoints durable, and then writes the clean-shutdown file.
func (d *brokerDisk) writeCleanShutdown(epoch int64) error {
	ends, err := d.logs.checkpointAll()
	if err != nil {
		return err
	}
	if err := d.checkpoints.writeAll(); err != nil {
		return err
	}
	if epoch < 0 {
		return nil // without an epoch, the cluster does not rely on any data on this disk
	}
	stopped := cleanShutdown{BrokerEpoch: epoch, Logs: ends}
	if err := vfs.WriteFileSynced(d.cfg.FS, cleanShutdownFile, stopped.encode()); err != nil {
		return fmt.Errorf("writing %s: %w", cleanShutdownFile, err)
	}
	return nil
}

// newUUID returns a random id that no other process or disk has.
func newUUID() metadata.UUID {
	return metadata.NewUUID(rand.New(rand.NewPCG(rand.Uint64(), rand.Uint64())))
}
