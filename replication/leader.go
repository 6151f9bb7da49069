package replication

import (
	"fmt"
	"slices"
	"time"

	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/metadata"
)

// A Leader is the state machine of a partition's leader. It tracks the followers' positions and decides on the high
// watermark and the ISR. Its methods take events and return the actions for the caller to perform.
//
// One Leader serves all leaderships of a replica; Begin starts each. It is not safe for concurrent
// use.
type Leader struct {
	self     int32
	id       metadata.TopicIDPartition
	settings LeaderSettings

	state      metadata.Partition // the committed state, from the metadata log
	epochStart int64              // log end offset when the leader epoch began
	logStart   int64
	logEnd     int64
	hw         int64
	followers  followers

	proposed pendingISR
}

// LeaderSettings holds the inputs of a Leader's decisions other than the partition state.
type LeaderSettings struct {
	MinISR     int           // effective min.insync.replicas
	LagTimeMax time.Duration // replica.lag.time.max.ms
	SelfEpoch  int64         // the leader's own broker epoch
}

// An EventContext is the context of an event: the current time and the broker registrations at that time.
type EventContext struct {
	Now     time.Time
	Brokers BrokerLookup
}

// A BrokerLookup returns the newest registration of a broker. *metadata.Image implements it.
type BrokerLookup interface {
	Broker(id int32) (metadata.Broker, bool)
}

// Actions lists what the caller of a Leader must do after an event.
type Actions struct {
	Advanced bool      // the high watermark moved
	Trimmed  bool      // a follower's log start moved
	Propose  *Proposal // to send to the coordinator
}

// NewLeader returns the Leader of a partition for broker self. Call Begin to start a leadership.
func NewLeader(self int32, id metadata.TopicIDPartition) *Leader {
	return &Leader{self: self, id: id}
}

// Configure replaces the settings. They take effect at the next event.
func (l *Leader) Configure(s LeaderSettings) { l.settings = s }

// Begin starts the leadership that state announces. logEnd is the log end offset, where the leader
// epoch begins. hw is the high watermark as far as the replica knows it, and becomes the leader's
// first one.
func (l *Leader) Begin(state metadata.Partition, logEnd, hw int64, at EventContext) Actions {
	l.state, l.proposed = state, pendingISR{}
	l.epochStart, l.logEnd, l.hw = logEnd, logEnd, min(hw, logEnd)
	l.followers = l.followers.forAssignment(state.Replicas, l.self)
	if guard.FetchedInEpoch.Holds() {
		for i := range l.followers {
			l.followers[i] = unknownFollower(l.followers[i].broker)
		}
	}
	for i := range l.followers {
		// ISR members get a full replica.lag.time.max.ms to start fetching from the new leader.
		if f := &l.followers[i]; slices.Contains(state.ISR, f.broker) {
			f.caughtUp = at.Now
		}
	}
	return l.advanceAndExpand(at)
}

// StartsAt notes that the leader's own log starts at offset.
func (l *Leader) StartsAt(offset int64) { l.logStart = offset }

// Appended notes that the leader's own log now ends at logEnd.
func (l *Leader) Appended(logEnd int64, at EventContext) Actions {
	if logEnd <= l.logEnd {
		return Actions{}
	}
	for i := range l.followers {
		// This follower had all records until now, so its lag starts now, even if its last fetch was long ago.
		if f := &l.followers[i]; f.logEnd >= l.logEnd {
			f.caughtUp = at.Now
		}
	}
	l.logEnd = logEnd
	return Actions{Advanced: l.advance(at)}
}

// Fetched records a follower's position. Errors:
//   - ErrUnknownLeaderEpoch: the broker is not a replica. Either it or the leader has a stale assignment, which the
//     metadata log will update.
//   - ErrNotLeaderOrFollower: the fetch is stale. An earlier incarnation of the broker sent it, or a later fetch
//     arrived first.
func (l *Leader) Fetched(f FollowerFetch, at EventContext) (Actions, error) {
	r := l.followers.of(f.Broker)
	if r == nil {
		return Actions{}, fmt.Errorf("broker %d is no replica at partition epoch %d: %w",
			f.Broker, l.state.PartitionEpoch, metadata.ErrUnknownLeaderEpoch)
	}
	if f.BrokerEpoch < r.brokerEpoch {
		return Actions{}, fmt.Errorf("broker %d fetches with broker epoch %d, known as %d: %w",
			f.Broker, f.BrokerEpoch, r.brokerEpoch, metadata.ErrNotLeaderOrFollower)
	}
	if f.BrokerEpoch == r.brokerEpoch && f.Session < r.session {
		return Actions{}, fmt.Errorf("broker %d fetches in session %d, known in %d: %w",
			f.Broker, f.Session, r.session, metadata.ErrNotLeaderOrFollower)
	}
	if f.BrokerEpoch == r.brokerEpoch && f.BrokerEpoch >= 0 && f.Offset < r.logEnd {
		// The session check above misses a delayed fetch that opens a session, because it gets its number on
		// arrival. A log that matches the leader's only grows, so a lower offset shows that the fetch is stale.
		return Actions{}, fmt.Errorf("broker %d fetches from %d, known to have everything up to %d: %w",
			f.Broker, f.Offset, r.logEnd, metadata.ErrNotLeaderOrFollower)
	}
	moved := f.Offset != r.logEnd || f.BrokerEpoch != r.brokerEpoch
	trimmed := f.LogStart != r.logStart
	r.progress(f, l.logEnd, at.Now)
	if !moved && l.inISR(r.broker) {
		return Actions{Trimmed: trimmed}, nil
	}
	c := l.advanceAndExpand(at)
	c.Trimmed = trimmed
	return c, nil
}

// advanceAndExpand advances the high watermark, and proposes a larger ISR if replicas may join.
func (l *Leader) advanceAndExpand(at EventContext) Actions {
	advanced := l.advance(at)
	return Actions{Advanced: advanced, Propose: l.propose(at, false)}
}

// HighWatermark returns the first offset that is not committed.
func (l *Leader) HighWatermark() int64 { return l.hw }

// EpochStart returns the log end offset at which the leader epoch began.
func (l *Leader) EpochStart() int64 { return l.epochStart }

// EndOffset returns the end offset that clients may see. It fails with ErrOffsetNotAvailable until the high
// watermark reaches the start of the leader's epoch, because the previous leader may have reported a higher offset
// (KIP-207).
func (l *Leader) EndOffset() (int64, error) {
	if l.hw < l.epochStart && guard.EpochReached.Holds() {
		return -1, fmt.Errorf("high watermark %d has not reached %d, where leader epoch %d begins: %w",
			l.hw, l.epochStart, l.state.LeaderEpoch, metadata.ErrOffsetNotAvailable)
	}
	return l.hw, nil
}

// advance raises the high watermark to the smallest log end offset among the maximal ISR and the followers that are
// about to join, and reports whether it moved. The high watermark is frozen while the ISR is smaller than
// min.insync.replicas (KIP-966). So a replica that leaves the ISR during that time keeps all committed records and
// can be in the ELR.
func (l *Leader) advance(at EventContext) bool {
	if l.UnderMinISR() {
		return false
	}
	hw := l.logEnd
	for i := range l.followers {
		f := &l.followers[i]
		if f.logEnd < hw && (l.inMaximalISR(f.broker) || l.aboutToJoin(f, at)) {
			hw = f.logEnd
		}
	}
	if hw <= l.hw {
		return false
	}
	l.hw = hw
	return true
}

// UnderMinISR reports whether the committed ISR is too small for acks=all.
func (l *Leader) UnderMinISR() bool { return len(l.state.ISR) < l.settings.MinISR }

// Short reports whether even the maximal ISR is smaller than min.insync.replicas. A producer then gets
// NOT_ENOUGH_REPLICAS_AFTER_APPEND although its batch is committed.
func (l *Leader) Short() bool {
	return l.UnderMinISR() && len(l.MaximalISR()) < l.settings.MinISR
}
