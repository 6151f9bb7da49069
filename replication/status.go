package replication

import (
	"time"

	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition"
)

// A Status is a snapshot of one replica's state.
type Status struct {
	Topic          string
	ID             metadata.TopicIDPartition
	Broker         int32
	Role           Role
	Leader         int32 // the leader according to this replica; metadata.NoLeader if none
	LeaderEpoch    int32
	PartitionEpoch int32
	LogStartOffset int64
	LogEndOffset   int64
	HighWatermark  int64
	EpochStarts    []partition.EpochStart
	Gaps           bool    // compaction may have left out offsets
	ISR            []int32 // committed, as this replica knows it

	LastStableOffset int64
	Open             []partition.OpenTransaction // at the log's end, oldest first

	// Only a leader knows these.
	EpochStartOffset int64            // where its leader epoch began
	LowWatermark     int64            // see Replica.LowWatermark; -1 for a follower, or if not known
	MaximalISR       []int32          // the ISR and the replicas that are proposed for it
	Followers        []FollowerStatus // in the order of assignment
}

// A FollowerStatus is what a leader knows of one follower.
type FollowerStatus struct {
	Broker       int32
	LogStart     int64     // durable log start offset; -1: it has not fetched in this leader epoch
	LogEndOffset int64     // -1: it has not fetched in this leader epoch
	LastCaughtUp time.Time // zero: never in this leader epoch
	InSync       bool      // in the committed ISR
}

// HighWatermark returns the high watermark as far as this replica knows it, whatever its role.
func (r *Replica) HighWatermark() int64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.highWatermarkLocked()
}

// Status returns a snapshot of the replica's state, for display, tests and invariant checks. The snapshot is not
// atomic: the log may change while it is taken.
func (r *Replica) Status() Status {
	s := Status{Topic: r.cfg.Topic, ID: r.cfg.ID, Broker: r.cfg.Self, Leader: metadata.NoLeader}
	r.mu.Lock()
	s.LowWatermark = r.lowWatermarkLocked(r.eventContextLocked(time.Now()))
	s.Role, s.HighWatermark = r.role, r.highWatermarkLocked()
	if r.applied {
		s.Leader, s.LeaderEpoch, s.PartitionEpoch, s.ISR = r.state.Leader, r.state.LeaderEpoch, r.state.PartitionEpoch, r.state.ISR
	}
	if r.role == Leading {
		s.EpochStartOffset, s.MaximalISR, s.Followers = r.leader.EpochStart(), r.leader.MaximalISR(), r.leader.Followers()
	}
	r.mu.Unlock()
	log := r.cfg.Log
	s.LogStartOffset, s.LogEndOffset, s.EpochStarts = log.LogStartOffset(), log.LogEndOffset(), log.Epochs()
	s.Gaps = log.Gaps()
	if s.Role != Leading { // during a reset, the log already has its new start offset
		s.HighWatermark = max(s.HighWatermark, s.LogStartOffset)
	}
	s.LastStableOffset, s.Open = log.LastStableOffset(s.HighWatermark), log.OpenTransactions()
	return s
}
