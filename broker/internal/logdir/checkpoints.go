package logdir

import (
	"context"
	"errors"
	"time"

	"github.com/brokersim/brokersim/broker/internal/hosted"
	"github.com/brokersim/brokersim/internal/base/clock"
	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/replication"
)

// checkpointEvery is how often the high watermarks are written: Kafka's
// replica.high.watermark.checkpoint.interval.ms.
const checkpointEvery = 5 * time.Second

// recoveryPointsEvery is how often the recovery points are written: Kafka's
// log.flush.offset.checkpoint.interval.ms.
const recoveryPointsEvery = time.Minute

// recoveryPointsFile records up to which offset each log is durable, in the same Kafka format as the high watermark
// checkpoint. It is written only for Kafka's tools and for people. Recovery here uses the snapshots in each log's
// directory, which cannot be ahead of the log.
const recoveryPointsFile = "recovery-point-offset-checkpoint"

// checkpoints writes the broker's checkpoint files, which hold the offsets of each log that the log's own files do
// not record. Periodic writes happen on the goroutine that calls run. The other methods are safe for concurrent use.
type checkpoints struct {
	replicas *hosted.Table
	failed   func(error) // reports a disk failure

	highWatermarks highWatermarks
	logStarts      logStarts
	cleanerOffsets cleanerOffsets
	recoveryPoints checkpointFile
}

func newCheckpoints(disk vfs.FS, replicas *hosted.Table, failed func(error)) *checkpoints {
	return &checkpoints{
		replicas: replicas, failed: failed,
		highWatermarks: highWatermarks{newCheckpointFile(disk, highWatermarksFile)},
		logStarts:      logStarts{newCheckpointFile(disk, logStartsFile)},
		cleanerOffsets: cleanerOffsets{checkpointFile: newCheckpointFile(disk, cleanerOffsetsFile)},
		recoveryPoints: newCheckpointFile(disk, recoveryPointsFile),
	}
}

// run writes the high watermarks and the log starts every few seconds, if anything has happened, and
// the recovery points every minute, until ctx ends.
func (c *checkpoints) run(ctx context.Context, passGate func() error, changedSince func(uint64) (uint64, bool)) error {
	var version uint64
	var written time.Time // when the recovery points were last written
	for {
		if err := clock.Sleep(ctx, checkpointEvery); err != nil {
			return err
		}
		if err := passGate(); err != nil {
			return err
		}
		if now := time.Now(); now.Sub(written) >= recoveryPointsEvery {
			written = now
			if err := c.writeRecoveryPoints(); err != nil {
				return err
			}
		}
		var changed bool
		if version, changed = changedSince(version); !changed {
			continue
		}
		if err := c.SaveLogStarts(); err != nil {
			return err
		}
		if err := c.writeHighWatermarks(); err != nil {
			return err
		}
	}
}

// writeAll writes every file whose content has changed, before a clean stop.
func (c *checkpoints) writeAll() error {
	if err := c.writeHighWatermarks(); err != nil {
		return err
	}
	if err := c.SaveLogStarts(); err != nil {
		return err
	}
	return c.writeRecoveryPoints()
}

func (c *checkpoints) writeRecoveryPoints() error {
	defer c.recoveryPoints.lock()()
	return c.recoveryPoints.replace(c.offsets(func(h *hosted.Replica) int64 { return h.Log.RecoveryPoint() }))
}

// writeHighWatermarks writes the checkpoint of the high watermarks, if it has changed. Until it is
// known which logs belong here, the file is left as it was found.
func (c *checkpoints) writeHighWatermarks() error {
	if !c.replicas.Complete() {
		return nil
	}
	return c.highWatermarks.write(func() offsetCheckpoint {
		return c.offsets(func(h *hosted.Replica) int64 { return h.Replica.HighWatermark() })
	})
}

// SaveLogStarts implements replication.LogStartStore: it writes the checkpoint of the log starts, if it has
// changed. An error means that the disk has failed, and takes the broker down.
func (c *checkpoints) SaveLogStarts() error {
	starts := func() offsetCheckpoint {
		return c.offsets(func(h *hosted.Replica) int64 { return h.Log.LogStartOffset() })
	}
	err := c.logStarts.write(starts, func(starts offsetCheckpoint) {
		for h := range c.replicas.All() {
			if start, known := starts[h.Name()]; known {
				h.Replica.SetDurableStart(start)
			}
		}
	})
	if err != nil {
		c.failed(err)
	}
	return err
}

// LowerLogStart implements replication.LogStartStore.
func (c *checkpoints) LowerLogStart(r *replication.Replica, offset int64, change func() error) error {
	return c.logStarts.lowerStartOffset(metadata.TopicPartition{Topic: r.Topic(), Partition: r.ID().Partition}, offset, func() error {
		if err := change(); err != nil {
			return err
		}
		r.SetDurableStart(offset) // the name of the log's first segment file records the offset
		return nil
	})
}

// beforeRemoval deletes the high watermark and cleaner entries of a log that is about to be removed.
func (c *checkpoints) beforeRemoval(tp metadata.TopicPartition) error {
	if c.highWatermarks.has(tp) { // one write deletes the entries of all logs that have been dropped so far
		if err := c.writeHighWatermarks(); err != nil {
			return err
		}
	}
	return errors.Join(c.highWatermarks.forget(tp), c.cleanerOffsets.forget(tp))
}

// beforeCreation deletes the entries of an earlier log that had the same name as a new one.
func (c *checkpoints) beforeCreation(tp metadata.TopicPartition) error {
	return errors.Join(c.logStarts.forget(tp), c.cleanerOffsets.forget(tp), c.highWatermarks.forget(tp))
}

// offsets returns a checkpoint that maps each replica to the result of calling of on it.
func (c *checkpoints) offsets(of func(*hosted.Replica) int64) offsetCheckpoint {
	all := offsetCheckpoint{}
	for h := range c.replicas.All() {
		all[h.Name()] = of(h)
	}
	return all
}

// highWatermarksFile records each replica's high watermark every few seconds, in the format of
// Kafka's replication-offset-checkpoint: a version, a count, and a line "topic partition offset"
// for each. A high watermark that is too low only has to be learned again. One above the log's end
// shows that the log has lost something (incarnation.go), and is clamped.
const highWatermarksFile = "replication-offset-checkpoint"

// highWatermarks maintains highWatermarksFile. A log that ends below its checkpointed high watermark is considered to
// have lost data, so an entry must be removed together with its log. The methods are safe for concurrent use.
type highWatermarks struct{ checkpointFile }

// write updates the file with the result of collect. It calls collect only once it holds the lock, because a log may
// be removed while write waits for the lock.
func (w *highWatermarks) write(collect func() offsetCheckpoint) error {
	defer w.lock()()
	return w.replace(collect())
}

func (w *highWatermarks) has(tp metadata.TopicPartition) bool {
	defer w.lock()()
	_, there := w.written[tp]
	return there
}
