package replication

import (
	"context"

	"github.com/brokersim/brokersim/internal/observe/trace"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition/record"
)

// The methods in this file report to the viewer's recorder, if there is one. The caller must not hold mu.

func (r *Replica) traced() bool { return r.cfg.Trace.On() && !metadata.InternalTopic(r.cfg.Topic) }

func (r *Replica) addToTrace(e trace.Entry) {
	e.Broker, e.Topic, e.Partition = r.cfg.Self, r.cfg.Topic, r.cfg.ID.Partition
	r.cfg.Trace.Add(e)
}

// tracePosition reports the whole state of the log. The caller holds the write lock, so the log does not grow.
func (r *Replica) tracePosition(truncated bool) {
	if !r.traced() {
		return
	}
	log := trace.Log{Start: r.cfg.Log.LogStartOffset(), End: r.cfg.Log.LogEndOffset(), Epochs: r.tracedEpochs(), Truncated: truncated}
	log.Gaps = r.tracedGaps(log.End)
	r.mu.Lock()
	log.HighWatermark, log.Leads, log.MinISR = r.highWatermarkLocked(), r.role == Leading, r.settingsLocked().MinISR
	r.mu.Unlock()
	r.addToTrace(trace.Entry{Kind: trace.Position, Log: &log, Image: r.cfg.Image()})
}

func (r *Replica) tracedEpochs() (epochs [][2]int64) {
	for _, e := range r.cfg.Log.Epochs() {
		epochs = append(epochs, [2]int64{int64(e.Epoch), e.Offset})
	}
	return epochs
}

// traceAppend reports a batch, unless staging it has failed. The caller holds the write lock, so batches are
// reported in the order of their offsets, and before a follower can copy them.
func (r *Replica) traceAppend(ctx context.Context, a AppendResult, err error, acks int16, batch []byte) {
	if err == nil && r.traced() {
		r.addToTrace(trace.Entry{
			Kind: trace.Appended, Client: trace.ClientOf(ctx), Epoch: a.Epoch, First: a.BaseOffset, Next: a.LastOffset + 1,
			Acks: acks, Duplicate: a.Duplicate, Batch: batch,
		})
	}
}

// traceMarker is traceAppend for a transaction marker.
func (r *Replica) traceMarker(a AppendResult, err error, m metadata.Marker) {
	if err == nil && r.traced() {
		r.addToTrace(trace.Entry{Kind: trace.Appended, Epoch: a.Epoch, First: a.BaseOffset, Next: a.LastOffset + 1, Marker: new(m)})
	}
}

// traceCopy reports the records that a follower has appended, if any.
func (r *Replica) traceCopy(req FetchPartition, next, hw int64) {
	if next <= req.FetchOffset || !r.traced() {
		return
	}
	e := trace.Entry{Kind: trace.Copied, First: req.FetchOffset, Next: next, HighWatermark: hw}
	if r.cfg.Log.LatestEpoch() != req.LastFetchedEpoch {
		e.Log = &trace.Log{Epochs: r.tracedEpochs()}
	}
	r.mu.Lock()
	e.Peer = r.state.Leader
	r.mu.Unlock()
	r.addToTrace(e)
}

func (r *Replica) traceHighWatermark() {
	if r.traced() {
		r.addToTrace(trace.Entry{Kind: trace.Advanced, HighWatermark: r.HighWatermark()})
	}
}

// traceCompaction reports the records that are missing after a compaction up to an offset.
func (r *Replica) traceCompaction(to int64) {
	if r.traced() {
		r.addToTrace(trace.Entry{Kind: trace.Compacted, Log: &trace.Log{Gaps: r.tracedGaps(to)}})
	}
}

// Limits on the part of a log that tracedGaps reads.
const (
	maxGapOffsets = 1000
	maxGapBytes   = 1 << 20
)

// tracedGaps returns the ranges of offsets just from just below end on that have no record. It leaves out what it cannot
// read. It reads beyond end, because only the next batch shows where a gap ends.
func (r *Replica) tracedGaps(end int64) (gaps [][2]int64) {
	if !r.cfg.Log.Gaps() {
		return nil
	}
	next := max(r.cfg.Log.LogStartOffset(), end-maxGapOffsets)
	batches, err := r.cfg.Log.Read(nil, next, r.cfg.Log.LogEndOffset(), maxGapBytes, true)
	if err != nil {
		return nil
	}
	found := func(first, after int64) {
		if next < first {
			gaps = append(gaps, [2]int64{next, first})
		}
		next = max(next, after)
	}
	for b := range record.Batches(batches) {
		if int64(b.Count()) == b.NextOffset()-b.BaseOffset() {
			found(b.BaseOffset(), b.NextOffset())
			continue
		}
		for kv, err := range record.KeyValues(b) {
			if err != nil {
				return gaps
			}
			found(kv.Offset, kv.Offset+1)
		}
		found(b.NextOffset(), b.NextOffset())
	}
	return gaps
}
