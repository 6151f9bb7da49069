package replication

import (
	"fmt"
	"syscall"
	"time"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/base/errno"
	"github.com/brokersim/brokersim/partition"
)

// Dirtiness returns how much of the log could be compacted now, in any role. It counts only records that this
// replica knows to be committed. firstDirty is the offset where the last compaction ended.
func (r *Replica) Dirtiness(now time.Time, firstDirty int64) partition.Dirtiness {
	return r.cfg.Log.Dirtiness(now, r.compaction(firstDirty))
}

// Compact compacts the log with cleaner. It does not take the replica's write lock, and blocks the replica only
// while a new segment replaces old ones. A full disk (syscall.ENOSPC) does not fail the replica. Corruption is
// handled in the same way as when a read finds it.
func (r *Replica) Compact(cleaner *partition.Cleaner, now time.Time, firstDirty int64, check func() error) (partition.CompactionResult, error) {
	how := r.compaction(firstDirty)
	how.Check = check
	done, err := cleaner.Compact(r.cfg.Log, now, how)
	epoch := r.leaderEpoch()
	switch {
	case errno.Is(err, syscall.ENOSPC):
		return done, fmt.Errorf("%s: %w", r, err)
	case err != nil:
		return done, r.readFailed(err, epoch)
	}
	r.traceCompaction(done.To)
	r.emit(event.LogCompacted, epoch, map[string]any{
		"from": done.From, "to": done.To, "records": done.RecordsBefore, "kept": done.RecordsAfter,
		"bytes": done.BytesBefore, "left": done.BytesAfter,
	})
	return done, nil
}

func (r *Replica) compaction(firstDirty int64) partition.Compaction {
	config := r.cfg.Config()
	r.mu.Lock()
	defer r.mu.Unlock()
	return partition.Compaction{
		FirstDirty: firstDirty, Committed: r.highWatermarkLocked(),
		KeepMarkers:     !r.applied || len(r.state.ISR) < len(r.state.Replicas),
		DeleteRetention: config.DeleteRetention, MinLag: config.MinCompactionLag, MaxLag: config.MaxCompactionLag,
	}
}
