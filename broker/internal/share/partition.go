package share

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brokersim/brokersim/broker/internal/hosted"
	"github.com/brokersim/brokersim/broker/internal/sharepartition"
	"github.com/brokersim/brokersim/broker/internal/sharestate"
	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/internal/check/sharecheck"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/replication"
)

// A partition drives a share partition in one leader epoch and one state epoch.
type partition struct {
	server      *Server
	key         sharestate.Key
	leaderEpoch int32
	replica     *replication.Replica
	ctx         context.Context // its cause is the error of the acknowledgements that were not stored
	cancel      context.CancelCauseFunc
	work        chan struct{} // capacity 1; wakes the partition's goroutine
	failure     error         // guarded by Server.mu; if set, fetches report it instead of loading the state again
	storedStart atomic.Int64  // the start offset that the share coordinator has

	reading        chan struct{} // a semaphore of size 1, held from choosing an offset to locking the records that were read
	bytesPerRecord int64         // guarded by reading; from the latest read

	mu         sync.Mutex
	records    *sharepartition.Partition // nil until the state is loaded, and after the end
	stateEpoch int32
	settings   settings
	watchers   []*watcher
	stored     uint64        // the number of the newest change that is stored
	onStored   chan struct{} // closed and replaced when stored changes
	timerAt    time.Time     // when the goroutine wakes to end locks; zero if it does not
	lettering  bool          // dead letters are being written

	// A confirmation is a request to the share coordinator that shows that both epochs are still current.
	confirmationsBegun, confirmationsWanted, confirmationsDone uint64
	confirmedAt                                                time.Time
}

// A watcher is a session's use of a partition. The partition's mu guards it.
type watcher struct {
	partition *partition
	session   *session
	gone      bool
	trusted   bool   // the partition's state was read or confirmed after the session was opened
	awaited   uint64 // the confirmation that the session waits for; 0 if there is none
}

func (s *Server) newPartitionLocked(key sharestate.Key) (*partition, error) {
	replica, leaderEpoch, err := s.leadingLocked(key.TopicIDPartition)
	if err != nil {
		return nil, err
	}
	p := &partition{
		server: s, key: key, leaderEpoch: leaderEpoch, replica: replica,
		work: make(chan struct{}, 1), reading: make(chan struct{}, 1), onStored: make(chan struct{}),
	}
	p.ctx, p.cancel = context.WithCancelCause(s.ctx)
	return p, nil
}

// leadingLocked returns the replica and the leader epoch of a partition that this broker leads.
func (s *Server) leadingLocked(tp metadata.TopicIDPartition) (*replication.Replica, int32, error) {
	replica, _, err := s.cfg.Lookup.Replica(s.image, hosted.TopicRef{ID: tp.Topic, ByID: true}, tp.Partition)
	if err != nil {
		return nil, -1, err
	}
	state, ok := s.image.Partition(tp)
	if !ok || state.Leader != s.cfg.ID {
		return nil, -1, fmt.Errorf("%w: broker %d does not lead %s", metadata.ErrNotLeaderOrFollower, s.cfg.ID, replica)
	}
	return replica, state.LeaderEpoch, nil
}

func (p *partition) notLeader(why string) error {
	return fmt.Errorf("%w: share partition %s in leader epoch %d: %s", metadata.ErrNotLeaderOrFollower, p.replica, p.leaderEpoch, why)
}

// News implements [replication.Subscriber].
func (p *partition) News(_ *replication.Replica, what replication.Change) {
	if what&replication.HighWatermarkMoved != 0 {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.wakeLocked()
	}
}

// wakeLocked makes the waiting fetches try again. The first to be woken changes, so that members take turns.
func (p *partition) wakeLocked() {
	for _, w := range p.watchers {
		signal(w.session.wake)
	}
	if n := len(p.watchers); n > 1 {
		first := p.watchers[0]
		copy(p.watchers, p.watchers[1:])
		p.watchers[n-1] = first
	}
}

func (p *partition) watch(ses *session) *watcher {
	p.mu.Lock()
	defer p.mu.Unlock()
	w := &watcher{partition: p, session: ses, trusted: len(p.watchers) == 0 && p.records == nil}
	p.watchers = append(p.watchers, w)
	return w
}

// leave releases the member's records.
func (w *watcher) leave() {
	p := w.partition
	p.mu.Lock()
	defer p.mu.Unlock()
	if now, ok := p.beginLocked(); ok {
		p.records.CloseSession(w.session.member)
		p.finishLocked(sharecheck.Step{Time: now})
	}
	w.gone, p.watchers = true, slices.DeleteFunc(p.watchers, func(other *watcher) bool { return other == w })
}

func (w *watcher) holds() bool {
	w.partition.mu.Lock()
	defer w.partition.mu.Unlock()
	return w.partition.records != nil && w.partition.records.Holds(w.session.member)
}

// distrust makes the session wait for a confirmation, because the offsets may have been reset while its member was away.
func (w *watcher) distrust() {
	w.partition.mu.Lock()
	defer w.partition.mu.Unlock()
	w.trusted, w.awaited = false, 0
}

// confirmationValid is how long a session may act on a confirmation that it has asked for.
const confirmationValid = time.Second

// confirmedLocked reports whether a confirmation that the session has asked for is complete, and otherwise asks for one.
func (w *watcher) confirmedLocked(now time.Time) bool {
	p := w.partition
	done := w.awaited != 0 && w.awaited <= p.confirmationsDone
	if done && (!w.trusted || now.Sub(p.confirmedAt) < confirmationValid) {
		w.trusted, w.awaited = true, 0
		return true
	}
	if done || w.awaited == 0 {
		w.awaited = p.confirmationsBegun + 1
		p.confirmationsWanted = w.awaited
		signal(p.work)
	}
	return false
}

// available returns the offset from which to read for the session. ok is false if there is nothing to deliver at the
// moment.
func (w *watcher) available() (offset int64, readCommitted, ok bool) {
	p := w.partition
	highWatermark, logStart := p.replica.HighWatermark(), p.replica.Log().LogStartOffset()
	p.mu.Lock()
	defer p.mu.Unlock()
	now, ok := p.beginLocked()
	if !ok || w.gone || !w.trusted && !w.confirmedLocked(now) {
		return 0, false, false
	}
	p.records.TrimTo(logStart)
	p.finishLocked(sharecheck.Step{Time: now})
	offset, ok = p.records.Next()
	return offset, p.settings.readCommitted, ok && offset < highWatermark
}

// acquire locks records that were read from an offset on. skipped reports that other offsets were archived instead.
func (w *watcher) acquire(d *sharepartition.Demand, from int64, batches []sharepartition.Batch, highWatermark int64) (acquired []sharepartition.Range, skipped bool) {
	p := w.partition
	leaseEnd := p.server.cfg.LeaseEnd()
	p.mu.Lock()
	defer p.mu.Unlock()
	now, ok := p.beginLocked()
	if !ok || w.gone {
		return nil, false
	}
	// After its lease, this broker may have been replaced, and its successor's members may have accepted the records.
	if !now.Before(leaseEnd) && guard.ConfirmLeadership.Holds() && !w.confirmedLocked(now) {
		return nil, false
	}
	acquired = p.records.Acquire(d, from, batches, now)
	return acquired, has(p.finishLocked(sharecheck.Step{Time: now, HighWatermark: highWatermark, Together: d.Taken}), sharepartition.Skipped)
}

// acknowledge applies a member's acknowledgements, and returns the change to pass to awaitStored.
func (p *partition) acknowledge(member string, acks []sharepartition.Ack) (change uint64, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	now, ok := p.beginLocked()
	if !ok {
		return 0, fmt.Errorf("%w: no records are in flight in leader epoch %d", metadata.ErrInvalidRecordState, p.leaderEpoch)
	}
	change, err = p.records.Acknowledge(member, acks, now)
	p.finishLocked(sharecheck.Step{Time: now})
	return change, err
}

// awaitStored waits until the share coordinator has stored a change. After an error the change may still be stored.
func (p *partition) awaitStored(ctx context.Context, change uint64) error {
	for {
		p.mu.Lock()
		stored, changed, ended := p.stored >= change, p.onStored, p.ctx.Err() != nil
		p.mu.Unlock()
		switch {
		case stored || !guard.AckAfterStore.Holds():
			return nil
		case ended && p.server.ctx.Err() != nil:
			return p.notLeader("the broker is stopping")
		case ended:
			return context.Cause(p.ctx)
		}
		select {
		case <-changed:
		case <-p.ctx.Done():
		case <-ctx.Done():
			return fmt.Errorf("%w: the share coordinator has not stored the acknowledgement in time; it may still take effect", metadata.ErrCoordinatorNotAvailable)
		}
	}
}

// beginLocked prepares a change of the records: it applies the current configs and ends expired locks. ok is false if
// the state is not loaded. Otherwise the caller must call finishLocked.
func (p *partition) beginLocked() (now time.Time, ok bool) {
	if p.records == nil {
		return now, false
	}
	if im := p.server.cfg.Image(); im != p.settings.image {
		p.settings = p.server.settingsOf(im, p.key.Group)
		p.records.Config = p.settings.Config
	}
	now = time.Now()
	p.records.Expire(now)
	p.finishLocked(sharecheck.Step{Time: now})
	return now, true
}

// finishLocked reports what has changed, and wakes the fetches and the goroutine if the change concerns them.
// step has the time of the change, and for a delivery its circumstances.
func (p *partition) finishLocked(step sharecheck.Step) []sharepartition.Transition {
	transitions := p.records.Transitions()
	if len(transitions) == 0 {
		return nil
	}
	p.reportLocked(transitions, step)
	if has(transitions, sharepartition.LockExpired) {
		p.wakeLocked()
	}
	deadline := p.records.Deadline()
	if p.records.HasUnstored() || !deadline.IsZero() && (p.timerAt.IsZero() || deadline.Before(p.timerAt)) {
		signal(p.work)
	}
	return transitions
}

func has(transitions []sharepartition.Transition, cause sharepartition.Cause) bool {
	return slices.ContainsFunc(transitions, func(t sharepartition.Transition) bool { return t.Cause == cause })
}

func (p *partition) unused() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.watchers) == 0 && (p.records == nil || !p.records.HasUnstored() && len(p.records.DeadLetters()) == 0)
}

// end drops the state, and with it all locks.
func (p *partition) end(err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.cancel(err)
	if p.records != nil {
		p.observeLocked(sharecheck.Step{Kind: sharecheck.Unloaded})
	}
	p.records = nil
	p.traceLocksLocked()
	p.wakeLocked()
}
