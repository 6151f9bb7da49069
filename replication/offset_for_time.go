package replication

import (
	"fmt"

	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition"
)

// OffsetForTime serves ListOffsets for a timestamp. It returns the first committed record whose timestamp is at
// least ms, or partition.NoTimedOffset if there is none. It returns the same errors as Read, and
// ErrOffsetNotAvailable if it finds no record while a new leader does not yet know how much is committed (KIP-207).
func (r *Replica) OffsetForTime(currentLeaderEpoch int32, ms int64) (partition.TimedOffset, error) {
	return r.searchByTime(currentLeaderEpoch, func(int64) (partition.TimedOffset, error) { return r.cfg.Log.OffsetForTime(ms) })
}

// OffsetOfMaxTime answers ListOffsets for the largest timestamp (KIP-734) among
// the committed records. Errors as for OffsetForTime.
func (r *Replica) OffsetOfMaxTime(currentLeaderEpoch int32) (partition.TimedOffset, error) {
	if _, _, err := r.EndOffset(currentLeaderEpoch); err != nil {
		return partition.NoTimedOffset, err // a record that is not known to be committed may be newer
	}
	return r.searchByTime(currentLeaderEpoch, r.cfg.Log.OffsetOfMaxTime)
}

// searchByTime looks something up in the leader's log, below the high watermark.
func (r *Replica) searchByTime(currentLeaderEpoch int32, search func(hw int64) (partition.TimedOffset, error)) (partition.TimedOffset, error) {
	epoch, hw, err := r.checkLeadership(currentLeaderEpoch)
	if err != nil {
		return partition.NoTimedOffset, err
	}
	found, err := search(hw)
	if err != nil {
		return partition.NoTimedOffset, r.readFailed(err, epoch)
	}
	if !r.stillLeads(epoch) {
		return partition.NoTimedOffset, fmt.Errorf("%s: leader epoch %d ended during the search: %w", r, epoch, metadata.ErrNotLeaderOrFollower)
	}
	if found.Offset >= 0 && found.Offset < hw {
		return found, nil
	}
	_, _, err = r.EndOffset(currentLeaderEpoch)
	return partition.NoTimedOffset, err
}
