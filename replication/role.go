package replication

import (
	"sync"
	"sync/atomic"

	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition"
)

// A Role is what a replica does for its partition.
type Role int8

const (
	// NoRole: no state was applied yet, a role change is pending, or the replica is closed.
	NoRole Role = iota
	// Following: the replica copies the leader's log, or waits for a leader to appear.
	Following
	// Leading: the replica takes appends and serves reads.
	Leading
)

func (r Role) String() string {
	switch r {
	case Following:
		return "follower"
	case Leading:
		return "leader"
	default:
		return "none"
	}
}

// A roleState is a replica's in-memory view of its partition and the resulting role. Its methods do not use the
// log, so they never wait for the disk.
type roleState struct {
	highWatermark Watermark // for callers that wait
	lowWatermark  Watermark // likewise

	mu       sync.Mutex         // only the mutexes of the watermarks are taken under it
	state    metadata.Partition // the newest that was applied
	applied  bool               // a state was applied
	pending  atomic.Bool        // the role assigned by state has not begun yet; may be read without mu
	closed   bool
	role     Role // NoRole while pending
	leader   *Leader
	follower Follower
	catchUp  catchUp
	damage   *partition.CorruptError // the corruption that was last reported
}

// leaderEpoch returns the leader epoch of the newest state.
func (r *roleState) leaderEpoch() int32 {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.state.LeaderEpoch
}

func (r *roleState) isPending() bool { return r.pending.Load() }

func (r *roleState) highWatermarkLocked() int64 {
	if r.role == Leading {
		return r.leader.HighWatermark()
	}
	return r.follower.HighWatermark()
}

func (r *roleState) stillLeads(epoch int32) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.role == Leading && r.leader.state.LeaderEpoch == epoch
}

func (r *roleState) mayAppend(acks int16, in int32) (epoch int32, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case r.role != Leading, in != AnyEpoch && in != r.leader.state.LeaderEpoch && guard.AppendInEpoch.Holds():
		return 0, metadata.ErrNotLeaderOrFollower
	case acks == acksAll && r.leader.UnderMinISR():
		return 0, metadata.ErrNotEnoughReplicas
	}
	return r.leader.state.LeaderEpoch, nil
}

// needsTickLocked reports whether a Tick may have work to do even if no other event occurs.
func (r *roleState) needsTickLocked(at EventContext) bool {
	return r.isPending() || r.damage != nil || r.role == Leading && r.leader.NeedsTick(at)
}

// publishLocked publishes the current state to the callers that wait for the high watermark.
func (r *roleState) publishLocked() {
	if r.role != Leading {
		r.highWatermark.set(watermarkState{})
		r.lowWatermark.set(watermarkState{})
		return
	}
	r.highWatermark.set(watermarkState{leading: true, epoch: r.state.LeaderEpoch, offset: r.leader.HighWatermark(), underMinISR: r.leader.Short()})
}
