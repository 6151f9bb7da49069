package partition

import (
	"errors"

	"github.com/brokersim/brokersim/partition/segment"
)

// reconciledEpochs returns the epochs of the log, based on the snapshot, the batches after it and the
// checkpoint. Only the checkpoint has the epochs of a log that retention has emptied, and the epochs
// whose batches Kafka has compacted away. own is true if only this package has compacted the log.
// If the log's first records are missing, their epochs stay in the checkpoint, so that later calls of
// Open also report them in Recovery.Missing.
func (att *attempt) reconciledEpochs(own bool) epochStarts {
	epochs, kept := att.epochs, att.checkpoint
	start, end := att.found.LogStartOffset, att.found.LogEndOffset
	switch {
	case start < end && att.gaps && !own && att.recoveryPoint == 0:
		epochs = epochs.mergeCheckpoint(kept).truncateFromEnd(end)
	case start < end:
		epochs = epochs.truncateFromEnd(end)
	case start > 0 && kept != nil:
		epochs = kept.truncateFromEnd(start + 1)
	}
	epochs = epochs.truncateFromStart(start) // retention may have removed segments since the snapshot
	if att.found.Missing > 0 {
		epochs = kept.truncateFromEnd(start).followedBy(epochs)
	}
	return epochs
}

// missingOffsets returns how many offsets the log lacks at the front. Code that removes the oldest segments on
// purpose first writes the new log start to the epoch checkpoint.
func (r *recovery) missingOffsets() int64 {
	if len(r.bases) == 0 || len(r.checkpoint) == 0 {
		return 0
	}
	return max(0, r.bases[0]-r.checkpoint[0].Offset)
}

// rebuildEarlyEpochs rebuilds the epochs of batches below the first epoch that the snapshot knows,
// from their headers. There are such batches if the log start had been moved up past them.
func (att *attempt) rebuildEarlyEpochs() error {
	known := att.snapshot.epochs
	if len(known) == 0 || att.recoveryPoint == 0 {
		return nil
	}
	var early epochStarts
	for _, s := range att.segments {
		if s.Base >= known[0].Offset {
			break
		}
		sc := s.Scan(0, nil)
		for b := range sc.Headers() {
			if b.BaseOffset() >= known[0].Offset {
				break
			}
			if b.LeaderEpoch() < early.latest() || b.LeaderEpoch() > known[0].Epoch {
				return errSnapshotMismatch
			}
			early = early.assign(b.LeaderEpoch(), b.BaseOffset())
		}
		err := sc.CheckSeen()
		if _, damaged := errors.AsType[*segment.CorruptError](err); damaged {
			return errSnapshotMismatch
		}
		if err != nil {
			return err
		}
	}
	if len(early) > 0 && early.latest() == att.epochs[0].Epoch {
		att.epochs = att.epochs[1:]
	}
	att.epochs = append(early, att.epochs...)
	return nil
}
