package replication

import (
	"fmt"
	"sync/atomic"
	"time"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/guard"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition"
)

// A ReplicaConfig is what a replica is made from. Its functions are called often, from any
// goroutine, and never while a mutex is held; they must not block.
type ReplicaConfig struct {
	Topic         string
	ID            metadata.TopicIDPartition
	Self          int32        // this broker
	SelfEpoch     func() int64 // its broker epoch
	Log           *partition.Log
	HighWatermark int64 // the checkpointed one
	Image         func() *metadata.Image
	Config        func() metadata.TopicConfig // as it is now; called under a lock, like the two functions beside it
	LagTimeMax    func() time.Duration        // replica.lag.time.max.ms
	Propose       func(Proposal)              // sends a proposal to the coordinator; the answer goes to Answered
	Starts        LogStartStore               // nil: only the log's own files tell where it starts
	Events        event.Sink
	Node          string      // of events
	Failed        func(error) // the disk failed or is damaged: the broker must go down

	// OnTickNeeded is called when Tick has something to look at, so that idle replicas cost nothing:
	// 30,000 of them use about 1 % of a core (idle-% of BenchmarkManyPartitions in bench). If it is nil,
	// Tick is called in any case.
	OnTickNeeded func()

	// Cut, if not nil, is called when the log was truncated or reset to an offset, before anything
	// is appended there. Unlike the other functions it may wait for the disk. An error means that
	// the disk has failed.
	Cut func(to int64) error
}

// A Replica is one broker's copy of a partition: a log, the role that the metadata log gives it,
// and the callers that wait for it. It has no goroutine. All methods are safe for concurrent use.
//
// A mutex and a slot keep it in order. The mutex guards what is known, and is never held during a
// disk call. The slot is held by the goroutine that changes the log, for as long as its disk calls
// take, or that changes the role. So a batch that is being written when the role changes ends up
// wholly in the old leadership, and the new one starts after it. An append is staged while the slot
// is held, but waits without the slot for its write and for the sync that it owes, so that more can
// be written together. A new role waits until everything that was staged in the old one is written,
// and syncs what that still owed.
type Replica struct {
	cfg           ReplicaConfig
	slot          slot         // held while the log or the role is being changed
	durableStart  atomic.Int64 // the log start that the disk remembers
	subscribers   subscribers
	tickRequested atomic.Bool // ReplicaConfig.OnTickNeeded was called since the last Tick

	roleState // what is known, guarded by its mutex
}

// NewReplica returns a replica without a role. The checkpointed high watermark counts only as far
// as the log still goes.
func NewReplica(cfg ReplicaConfig) *Replica {
	if cfg.Events == nil {
		cfg.Events = event.Discard
	}
	r := &Replica{cfg: cfg}
	r.leader = NewLeader(cfg.Self, cfg.ID)
	r.follower.hw = min(max(cfg.HighWatermark, cfg.Log.LogStartOffset()), cfg.Log.LogEndOffset())
	r.durableStart.Store(cfg.Log.LogStartOffset())
	return r
}

// ID returns the id of the partition.
func (r *Replica) ID() metadata.TopicIDPartition { return r.cfg.ID }

// Topic returns the name of the partition's topic.
func (r *Replica) Topic() string { return r.cfg.Topic }

// Log returns the replica's log. Only the replica changes it, except for syncs, configs, and what
// retention and compaction remove.
func (r *Replica) Log() *partition.Log { return r.cfg.Log }

// Apply takes over the newest state of the partition from the metadata log; an older one changes
// nothing. It never waits for the disk. If a new leader epoch has begun, the old role serves nobody
// from now on, and the new role begins at once if that needs no disk and the slot is free.
// Otherwise Apply returns false, and the role is begun by the goroutine that holds the slot, by the
// next request, or by BeginPendingRole.
func (r *Replica) Apply(state metadata.Partition, now time.Time) (begun bool) {
	r.mu.Lock()
	switch {
	case r.closed || r.applied && state.PartitionEpoch <= r.state.PartitionEpoch:
		defer r.mu.Unlock()
		return !r.isPending()
	case r.applied && state.LeaderEpoch == r.state.LeaderEpoch:
		r.state = state
		pending := r.isPending()
		r.mu.Unlock()
		r.withLeader(now, func(l *Leader, at Moment) Consequence {
			l.Configure(r.settingsLocked())
			return l.StateCommitted(state, at)
		})
		return !pending
	case r.role == Leading && !guard.StepDown.Holds():
		r.mu.Unlock()
		return true
	}
	if r.role == Leading {
		r.follower.hw = r.leader.HighWatermark()
	}
	r.state, r.applied, r.role = state, true, NoRole
	r.pending.Store(true)
	r.publishLocked()
	r.mu.Unlock()
	r.notify(anyChange)

	if state.Leader == r.cfg.Self || !r.slot.tryTake() {
		return false
	}
	r.beginRole()
	r.release()
	return !r.isPending()
}

// BeginPendingRole begins a role that Apply left pending, unless the slot is taken. It may wait for
// the disk. Every request does the same, so calling BeginPendingRole only saves time.
func (r *Replica) BeginPendingRole() {
	if r.mayBeginRole() && r.slot.tryTake() {
		r.beginRole()
		r.release()
	}
}

// beginRole begins the pending role, if it may begin. The caller holds the slot.
func (r *Replica) beginRole() {
	for r.mayBeginRole() {
		r.mu.Lock()
		state := r.state
		r.mu.Unlock()
		leading := state.Leader == r.cfg.Self
		if err := r.prepare(state, leading); err != nil {
			r.failed(err)
			return
		}
		end := r.cfg.Log.LogEndOffset()

		r.mu.Lock()
		if r.closed || r.state.LeaderEpoch != state.LeaderEpoch {
			r.mu.Unlock()
			continue // the role has changed again
		}
		var c Consequence
		at := r.momentLocked(time.Now())
		r.pending.Store(false)
		if leading {
			r.role = Leading
			r.leader.Configure(r.settingsLocked())
			r.leader.StartsAt(r.cfg.Log.LogStartOffset())
			c = r.leader.Begin(r.state, end, r.follower.hw, at)
		} else {
			r.role, r.catchUp = Following, catchUp{}
			r.follower.Begin(state.LeaderEpoch, min(r.follower.hw, end))
		}
		r.publishLocked()
		r.publishLowLocked(at)
		r.mu.Unlock()
		if leading {
			r.emit(event.EpochStarted, state.LeaderEpoch, map[string]any{"epoch": state.LeaderEpoch, "offset": end})
		}
		r.carryOut(c)
		r.notify(anyChange)
		return
	}
}

// prepare does to the log what a role needs before it begins. A leader notes where its epoch
// begins. A follower's log stays as it is (before KIP-101 it was truncated to the high watermark).
func (r *Replica) prepare(state metadata.Partition, leading bool) error {
	if leading {
		return r.cfg.Log.StartEpoch(state.LeaderEpoch)
	}
	if !guard.TruncateByEpoch.Holds() {
		_, err := r.cfg.Log.Truncate(r.HighWatermark())
		return err
	}
	return nil
}

// Close ends the role for good and wakes every waiter with ErrNotLeaderOrFollower.
// It does not close the log.
func (r *Replica) Close() { r.end() }

// end is Close, and reports whether this was the first call.
func (r *Replica) end() (first bool) {
	r.mu.Lock()
	first = !r.closed
	if r.role == Leading {
		r.follower.hw = r.leader.HighWatermark()
	}
	r.closed, r.role = true, NoRole
	r.pending.Store(false)
	r.publishLocked()
	r.mu.Unlock()
	r.notify(anyChange)
	return first
}

// String returns the partition's name for people: orders-0.
func (r *Replica) String() string { return fmt.Sprintf("%s-%d", r.cfg.Topic, r.cfg.ID.Partition) }
