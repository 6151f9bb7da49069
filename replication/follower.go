package replication

import (
	"errors"
	"fmt"

	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition"
)

// A Follower is the state machine of a follower replica: it decides what to fetch and what to do with the response.
// It only reads the log; its caller makes the changes. It is not safe for concurrent use.
type Follower struct {
	epoch int32 // leader epoch
	hw    int64
}

// An EpochLog is what a Follower needs to know about a log. *partition.Log implements it.
type EpochLog interface {
	LogStartOffset() int64
	LogEndOffset() int64
	LatestEpoch() int32
	EndOffsetForEpoch(epoch int32) partition.EpochEnd
}

// A Step is what a follower does next with its log.
type Step struct {
	Kind StepKind
	To   int64  // TruncateTo, ResetTo: the new log end offset
	Why  string // human-readable reason
	Err  error  // TryLater: the reason
}

// A StepKind says what a Step does.
type StepKind int8

const (
	// AppendRecords: append the records, then adopt the leader's high watermark.
	AppendRecords StepKind = iota
	// TruncateTo: truncate the log and ask again.
	TruncateTo
	// ResetTo: drop the whole log and continue at an offset.
	ResetTo
	// TryLater: the leader cannot serve this partition now.
	TryLater
	// Ignore: the response is stale; fetch again.
	Ignore
)

// Begin starts following in a leader epoch. It does not truncate the log: the next fetches find where the log
// diverges from the leader's.
func (f *Follower) Begin(epoch int32, hw int64) { f.epoch, f.hw = epoch, hw }

// Position returns where the follower continues: at the end of its log, with the epoch of the
// record before that.
func (f *Follower) Position(log EpochLog) FetchPartition {
	return FetchPartition{
		CurrentLeaderEpoch: f.epoch,
		FetchOffset:        log.LogEndOffset(),
		LastFetchedEpoch:   log.LatestEpoch(),
		LogStartOffset:     log.LogStartOffset(), // Replica.position lowers it to the durable log start offset
	}
}

// Answer decides what to do with the leader's response to req.
func (f *Follower) Answer(req FetchPartition, resp FetchedPartition, log EpochLog) Step {
	switch {
	case req.CurrentLeaderEpoch != f.epoch || req.FetchOffset != log.LogEndOffset():
		return Step{Kind: Ignore}
	case resp.Err != nil:
		return onError(resp, log)
	case resp.Diverging != nil:
		return truncationStep(*resp.Diverging, log)
	}
	return Step{Kind: AppendRecords}
}

// onError decides how to handle a partition error. If the leader's log starts after the end of the follower's, the
// missing records were deleted, so the follower resets its log. All other errors are retried later.
func onError(resp FetchedPartition, log EpochLog) Step {
	if isOutOfRange(resp.Err) && resp.LogStartOffset > log.LogEndOffset() {
		return Step{Kind: ResetTo, To: resp.LogStartOffset,
			Why: fmt.Sprintf("the leader's log starts at %d only", resp.LogStartOffset)}
	}
	return Step{Kind: TryLater, Err: resp.Err}
}

// truncationStep finds the truncation offset. The leader has returned its latest epoch that is not above the follower's
// last one, and the end offset of that epoch. If the follower has this epoch too, the logs match up to the smaller
// of the two end offsets. If not, the leader has no records of the follower's later epochs. The follower then
// truncates to the end of its own latest epoch below the returned one, and fetches again with that epoch (KIP-279).
func truncationStep(leader partition.EpochEnd, log EpochLog) Step {
	end := log.LogEndOffset()
	own := log.EndOffsetForEpoch(leader.Epoch)
	if own.Epoch != leader.Epoch && own.Epoch >= 0 && guard.EpochFallback.Holds() {
		return Step{Kind: TruncateTo, To: min(own.Offset, end),
			Why: fmt.Sprintf("the leader has nothing of epoch %d", log.LatestEpoch())}
	}
	to := min(leader.Offset, end)
	if own.Epoch == leader.Epoch {
		to = min(to, own.Offset)
	}
	return Step{Kind: TruncateTo, To: max(to, 0),
		Why: fmt.Sprintf("epoch %d ends at %d on the leader", leader.Epoch, leader.Offset)}
}

// HighWatermark returns the high watermark as far as this replica knows it.
func (f *Follower) HighWatermark() int64 { return f.hw }

// Advance adopts the leader's high watermark, capped at the replica's own log end, and reports whether the
// replica's high watermark moved. It never moves back, even if a new leader reports a lower one, because committed
// records stay committed.
func (f *Follower) Advance(leaderHW, logEnd int64) bool {
	hw := min(leaderHW, logEnd)
	if hw <= f.hw {
		return false
	}
	f.hw = hw
	return true
}

// Truncated notes that the log now ends at logEnd. Only after an unclean election may this be below
// the high watermark.
func (f *Follower) Truncated(logEnd int64) { f.hw = min(f.hw, logEnd) }

// Reset notes that the log is empty now and continues at offset.
func (f *Follower) Reset(offset int64) { f.hw = offset }

// findDivergingEpoch is the leader's side of truncationStep. It compares the reader's last epoch with the leader's
// log and returns where the two logs diverge, or nil if the fetch continues from a point that both
// share.
func findDivergingEpoch(req ReadRequest, log EpochLog) *partition.EpochEnd {
	end := log.EndOffsetForEpoch(req.LastFetchedEpoch)
	if req.LastFetchedEpoch >= 0 && end.Epoch < 0 {
		// The epoch is newer than any in this log, so the two can share only what this log has.
		end = log.EndOffsetForEpoch(log.LatestEpoch())
	}
	switch {
	case req.LastFetchedEpoch < 0:
		if req.Offset <= log.LogEndOffset() {
			return nil
		}
		end = partition.EpochEnd{Epoch: log.LatestEpoch(), Offset: log.LogEndOffset()}
	case end.Offset < req.Offset:
	case end.Epoch < req.LastFetchedEpoch && guard.EpochFallback.Holds():
	default:
		return nil
	}
	result := end // copy, so that end escapes to the heap only on this path
	return &result
}

// isOutOfRange reports whether err is ErrOffsetOutOfRange.
func isOutOfRange(err error) bool { return errors.Is(err, metadata.ErrOffsetOutOfRange) }
