package replication

import (
	"errors"
	"fmt"
	"time"

	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/internal/base/slab"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition"
	"github.com/brokersim/brokersim/partition/record"
)

// Consumer is the value of ReadRequest.Follower for every reader that is not a replica.
const Consumer int32 = -1

// A ReadRequest asks for records.
type ReadRequest struct {
	Offset             int64
	MaxBytes           int
	AtLeastOne         bool  // return the first batch whole even if it is larger than MaxBytes
	CurrentLeaderEpoch int32 // the leader epoch that the reader knows; -1: not known
	LastFetchedEpoch   int32 // epoch of the record before Offset; -1: none or not known
	Follower           int32 // broker id, or Consumer
	FollowerEpoch      int64 // the follower's broker epoch
	FollowerSession    int64 // FollowerFetch.Session
	FollowerLogStart   int64
	// Committed says that a consumer reads with read_committed: below the last stable offset, and
	// with the aborted transactions.
	Committed bool
	// AnyReplica is true if a follower may serve this consumer (nearest.go).
	AnyReplica bool
	// Again is true if this request was already read once without an error and then waited for data. The follower's
	// position was recorded the first time and may be stale now, so Read does not record it again.
	Again bool
	// LendTo, if not nil, receives the records without a copy if partition.Log.Lend has them in memory (see package
	// slab).
	LendTo []slab.Span
}

// A ReadResult is the result of a ReadRequest. If Err is set, the offsets are -1, except for the log start offset
// with ErrOffsetOutOfRange.
type ReadResult struct {
	Records          []byte                         // the buffer given to Read, with records appended
	Lent             []slab.Span                    // ReadRequest.LendTo with records appended; nil if they were not lent
	Aborted          []partition.AbortedTransaction // aborted transactions that overlap the records, if ReadRequest.Committed is set
	HighWatermark    int64
	LastStableOffset int64
	LogStartOffset   int64
	LogEndOffset     int64
	Diverging        *partition.EpochEnd // instead of records
	Err              error
}

// Read appends whole batches to buf, starting at req.Offset. A consumer gets batches below the high watermark, a
// follower up to the log end. A follower's read also records its position, if its log matches the leader's and
// req.Again is not set. Errors:
//   - ErrNotLeaderOrFollower: this broker does not lead, or has just lost the leadership, and may not serve the
//     read as a follower.
//   - ErrFencedLeaderEpoch, ErrUnknownLeaderEpoch: the reader's leader epoch is older, or newer, than this
//     broker's.
//   - ErrOffsetOutOfRange: the offset is below the log's start, or (consumers) above its end or of a newer epoch.
func (r *Replica) Read(buf []byte, req ReadRequest, now time.Time) ReadResult {
	as, err := r.readRoleFor(&req)
	if err != nil {
		return failedRead(buf, err)
	}
	log, epoch, hw := r.cfg.Log, as.epoch, as.hw
	res := ReadResult{Records: buf, HighWatermark: hw, LogStartOffset: log.LogStartOffset(), LogEndOffset: log.LogEndOffset()}
	res.LastStableOffset = log.LastStableOffset(hw)
	if as.role == Leading && req.Follower == Consumer && req.LastFetchedEpoch > epoch {
		return failedRead(buf, fmt.Errorf("%s: the last fetched epoch %d is newer than the leader epoch %d: %w",
			r, req.LastFetchedEpoch, epoch, metadata.ErrOffsetOutOfRange))
	}
	// A follower cannot tell a reader that diverges from one that is ahead. As in Kafka, a consumer before the log start
	// offset is out of range, whether or not it diverges.
	if as.role == Leading && (req.Follower != Consumer || req.Offset >= res.LogStartOffset) {
		res.Diverging = r.divergence(req)
	}
	if res.Diverging != nil {
		if req.Follower != Consumer && !guard.DivergingIsNoProgress.Holds() {
			_, _ = r.trackFollower(req, epoch, now)
		}
		return res
	}
	if req.Offset < res.LogStartOffset || req.Offset > res.LogEndOffset {
		start := res.LogStartOffset
		res = failedRead(buf, fmt.Errorf("%s: offset %d is not within %d to %d: %w",
			r, req.Offset, start, res.LogEndOffset, metadata.ErrOffsetOutOfRange))
		res.LogStartOffset = start
		return res
	}
	limit := hw
	if req.Follower != Consumer {
		if !req.Again {
			if res.HighWatermark, err = r.trackFollower(req, epoch, now); err != nil {
				return failedRead(buf, err)
			}
			res.LastStableOffset = log.LastStableOffset(res.HighWatermark)
		}
		limit = res.LogEndOffset
	} else if !guard.ReadCommitted.Holds() {
		limit = res.LogEndOffset
	} else if req.Committed && guard.ReadStable.Holds() {
		limit = res.LastStableOffset
	}
	if req.Offset >= limit {
		return res
	}
	if req.Committed {
		err = res.readCommitted(log, buf, req, limit)
	} else {
		err = res.read(log, buf, req, limit)
	}
	if err != nil {
		return failedRead(buf, r.readFailed(err, epoch))
	}
	// The log only grows while the replica keeps its role and epoch. So if both are unchanged, no truncation
	// happened during the read.
	if !r.stillHasReadRole(as) {
		return failedRead(buf, fmt.Errorf("%s: leader epoch %d ended during the read: %w", r, epoch, metadata.ErrNotLeaderOrFollower))
	}
	return res
}

// read stores the records below limit in res. It shares the log's memory if possible, and otherwise copies them to
// buf.
func (res *ReadResult) read(log *partition.Log, buf []byte, req ReadRequest, limit int64) (err error) {
	if req.LendTo != nil {
		lent, ok := log.Lend(req.LendTo, req.Offset, limit, req.MaxBytes, req.AtLeastOne)
		if ok {
			res.Lent = lent
			return nil
		}
	}
	res.Records, err = log.Read(buf, req.Offset, limit, req.MaxBytes, req.AtLeastOne)
	return err
}

// readCommitted is like read, and also collects the aborted transactions that overlap the records.
func (res *ReadResult) readCommitted(log *partition.Log, buf []byte, req ReadRequest, limit int64) (err error) {
	res.Aborted = log.WithAborted(req.Offset, func() (next int64) {
		res.Records, res.Lent = buf, nil
		err = res.read(log, buf, req, limit)
		last := res.Records[len(buf):]
		if n := len(res.Lent); n > 0 {
			last = res.Lent[n-1].Bytes()
		}
		for b := range record.Batches(last) {
			next = b.NextOffset()
		}
		return next
	})
	return err
}

func failedRead(buf []byte, err error) ReadResult {
	return ReadResult{Records: buf, HighWatermark: -1, LastStableOffset: -1, LogStartOffset: -1, LogEndOffset: -1, Err: err}
}

// divergence returns where the reader's log diverges from this one, or nil if it does not. A
// consumer may not know its last epoch, and is not checked then.
func (r *Replica) divergence(req ReadRequest) *partition.EpochEnd {
	if !guard.FetchedEpoch.Holds() || req.Follower == Consumer && req.LastFetchedEpoch < 0 {
		return nil
	}
	return findDivergingEpoch(req, r.cfg.Log)
}

// trackFollower records a follower's position, and returns the resulting high watermark.
func (r *Replica) trackFollower(req ReadRequest, epoch int32, now time.Time) (hw int64, err error) {
	r.mu.Lock()
	at := r.eventContextLocked(now)
	if r.role != Leading || r.leader.state.LeaderEpoch != epoch {
		r.mu.Unlock()
		return -1, fmt.Errorf("%s: %w", r, metadata.ErrNotLeaderOrFollower)
	}
	c, err := r.leader.Fetched(FollowerFetch{
		Broker: req.Follower, BrokerEpoch: req.FollowerEpoch, Session: req.FollowerSession, Offset: req.Offset, LogStart: req.FollowerLogStart,
	}, at)
	if c.Advanced {
		r.publishLocked()
	}
	if c.Trimmed {
		r.publishLowLocked(at)
	}
	hw = r.leader.HighWatermark()
	needsTick := r.leader.NeedsTick(at)
	r.mu.Unlock()
	if err != nil {
		return -1, fmt.Errorf("%s: %w", r, err)
	}
	if needsTick {
		r.requestTick()
	}
	r.applyConsequence(c)
	if c.Advanced {
		r.notify(HighWatermarkMoved)
	}
	return hw, nil
}

// checkLeadership checks that this replica leads in the requested epoch, or in any epoch if asked is -1. It returns
// the epoch and the high watermark.
func (r *Replica) checkLeadership(asked int32) (epoch int32, hw int64, err error) {
	if r.isPending() {
		r.BeginPendingRole()
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	epoch = r.state.LeaderEpoch
	switch {
	case asked >= 0 && asked < epoch && guard.LeaderEpoch.Holds():
		err = metadata.ErrFencedLeaderEpoch
	case asked > epoch && guard.LeaderEpoch.Holds():
		err = metadata.ErrUnknownLeaderEpoch
	case r.role != Leading:
		err = metadata.ErrNotLeaderOrFollower
	default:
		return epoch, r.leader.HighWatermark(), nil
	}
	return -1, -1, fmt.Errorf("%s at leader epoch %d, asked for %d: %w", r, epoch, asked, err)
}

// Leading reports whether this replica leads, and in which leader epoch.
func (r *Replica) Leading() (epoch int32, ok bool) {
	epoch, _, err := r.checkLeadership(-1)
	return epoch, err == nil
}

// EndOffset answers ListOffsets for the latest offset: the high watermark, and the
// leader epoch. Errors as for Read, and ErrOffsetNotAvailable while a new leader
// does not know yet how much is committed (KIP-207).
func (r *Replica) EndOffset(currentLeaderEpoch int32) (offset int64, epoch int32, err error) {
	if epoch, _, err = r.checkLeadership(currentLeaderEpoch); err != nil {
		return -1, -1, err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if offset, err = r.leader.EndOffset(); err != nil {
		return -1, -1, fmt.Errorf("%s: %w", r, err)
	}
	return offset, epoch, nil
}

// StartOffset answers ListOffsets for the earliest offset, with the leader epoch of the record
// there, or -1 if there is none. Errors as for Read.
func (r *Replica) StartOffset(currentLeaderEpoch int32) (offset int64, epoch int32, err error) {
	if _, _, err = r.checkLeadership(currentLeaderEpoch); err != nil {
		return -1, -1, err
	}
	return r.OwnOffset(currentLeaderEpoch, false)
}

// OwnOffset returns the start or end offset of this replica's log with its leader epoch, regardless of the role and
// the high watermark. It fails if currentLeaderEpoch is set and differs from the replica's.
func (r *Replica) OwnOffset(currentLeaderEpoch int32, end bool) (offset int64, epoch int32, err error) {
	if _, _, err = r.checkLeadership(currentLeaderEpoch); err != nil && !errors.Is(err, metadata.ErrNotLeaderOrFollower) {
		return -1, -1, err
	}
	if end {
		return r.cfg.Log.LogEndOffset(), r.leaderEpoch(), nil
	}
	offset, epoch = r.cfg.Log.LogStartOffset(), -1
	for _, start := range r.cfg.Log.Epochs() {
		if start.Offset <= offset {
			epoch = start.Epoch
		}
	}
	return offset, epoch, nil
}

// EndOffsetForEpoch answers OffsetForLeaderEpoch: where the newest epoch up to
// the given one ends in the leader's log. Errors as for Read.
func (r *Replica) EndOffsetForEpoch(currentLeaderEpoch, epoch int32) (partition.EpochEnd, error) {
	if _, _, err := r.checkLeadership(currentLeaderEpoch); err != nil {
		return partition.EpochEnd{Epoch: -1, Offset: -1}, err
	}
	return r.cfg.Log.EndOffsetForEpoch(epoch), nil
}
