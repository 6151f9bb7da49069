package replication

import (
	"fmt"
	"sync/atomic"
	"time"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/internal/observe/trace"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition"
)

// A ReplicaConfig configures a Replica. Its functions are called often and from any goroutine, and must not block.
// SelfEpoch, Image, Config and LagTimeMax may be called with the replica's mutex held; the others never are.
type ReplicaConfig struct {
	Topic         string
	ID            metadata.TopicIDPartition
	Self          int32        // this broker
	SelfEpoch     func() int64 // its broker epoch
	Log           *partition.Log
	HighWatermark int64 // the checkpointed one
	Image         func() *metadata.Image
	Config        func() metadata.TopicConfig // the topic's current config
	LagTimeMax    func() time.Duration        // replica.lag.time.max.ms
	Propose       func(Proposal)              // sends a proposal to the coordinator; the response goes to Answered
	Starts        LogStartStore               // nil: only the segment files determine the log start offset
	Events        event.Sink
	Trace         trace.Tap   // the zero value reports nothing
	Node          string      // the node name in events
	Failed        func(error) // the disk failed or is damaged: the broker must go down

	// OnTickNeeded is called when Tick has work to do, so that the broker can skip idle replicas (idle-% of
	// BenchmarkManyPartitions in bench). If it is nil, the owner must call Tick unconditionally.
	OnTickNeeded func()

	// Cut, if not nil, is called when the log was truncated or reset to an offset, before anything
	// is appended there. Unlike the other functions it may wait for the disk. An error means that
	// the disk has failed.
	Cut func(to int64) error
}

// A Replica is one broker's copy of a partition: a log, the role that the metadata log gives it,
// and the callers that wait for it. It has no goroutine. All methods are safe for concurrent use.
//
// A Replica has two locks. The mutex guards the in-memory state and is never held during disk I/O. The write lock
// is held by the goroutine that changes the log, including its disk I/O, or that changes the role. So a batch that
// is being written during a role change belongs entirely to the old leadership, and the new one starts after it. An
// append is staged under the write lock, but waits for its write and fsync without it, so that several appends can
// share them. A new role waits until all batches staged in the old role are written, and fsyncs those that still
// need it.
type Replica struct {
	cfg           ReplicaConfig
	writeLock     writeLock    // held while the log or the role is being changed
	durableStart  atomic.Int64 // the checkpointed log start offset
	subscribers   subscribers
	tickRequested atomic.Bool // ReplicaConfig.OnTickNeeded was called since the last Tick

	roleState // the in-memory state, guarded by its mutex
}

// NewReplica returns a replica without a role. It limits the checkpointed high watermark to the log's offset range.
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

// Apply applies the latest partition state from the metadata log, and ignores older states. It never waits for the
// disk. If the leader epoch has changed, the old role stops serving requests immediately. The new role begins
// during the call if it needs no disk I/O and the write lock is free. Otherwise Apply returns false, and the holder
// of the write lock, the next request or BeginPendingRole begins the role.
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
		r.withLeader(now, func(l *Leader, at EventContext) Actions {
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

	if state.Leader == r.cfg.Self || !r.writeLock.tryAcquire() {
		return false
	}
	r.beginRole()
	r.releaseWriteLock()
	return !r.isPending()
}

// BeginPendingRole begins a role that Apply left pending, unless the write lock is held. It may wait for the disk.
// Every request does the same, so calling BeginPendingRole only saves time.
func (r *Replica) BeginPendingRole() {
	if r.mayBeginRole() && r.writeLock.tryAcquire() {
		r.beginRole()
		r.releaseWriteLock()
	}
}

// beginRole begins the pending role, if it may begin. The caller holds the write lock.
func (r *Replica) beginRole() {
	for r.mayBeginRole() {
		r.mu.Lock()
		state := r.state
		r.mu.Unlock()
		leading := state.Leader == r.cfg.Self
		if err := r.prepare(state, leading); err != nil {
			r.fail(err)
			return
		}
		end := r.cfg.Log.LogEndOffset()

		r.mu.Lock()
		if r.closed || r.state.LeaderEpoch != state.LeaderEpoch {
			r.mu.Unlock()
			continue // the role has changed again
		}
		var c Actions
		at := r.eventContextLocked(time.Now())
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
		r.tracePosition(false)
		if leading {
			r.emit(event.EpochStarted, state.LeaderEpoch, map[string]any{"epoch": state.LeaderEpoch, "offset": end})
		}
		r.applyConsequence(c)
		r.notify(anyChange)
		return
	}
}

// prepare readies the log for a new role. A leader records the start offset of its epoch. A follower leaves its log
// unchanged (before KIP-101, Kafka truncated it to the high watermark).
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
func (r *Replica) Close() { r.closeOnce() }

// closeOnce implements Close, and reports whether this was the first call.
func (r *Replica) closeOnce() (first bool) {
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

// String returns the partition's name, such as orders-0.
func (r *Replica) String() string { return fmt.Sprintf("%s-%d", r.cfg.Topic, r.cfg.ID.Partition) }
