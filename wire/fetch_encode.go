package wire

import (
	"encoding/binary"
	"fmt"
	"iter"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/base/slab"
)

// Fetch responses are encoded here because kmsg would copy the records. The bytes equal kmsg's in every version
// (TestResponseFrame_MatchesKmsg), except that unknown tags are left out; our Fetch responses have none.

// minZeroCopyBytes is the total record size from which referencing the records is cheaper than copying them.
const minZeroCopyBytes = 1 << 10

// fetch encodes a Fetch response into f. The version must already be set on resp.
func (f *responseFrame) fetch(h Header, resp *kmsg.FetchResponse, records [][]slab.Span) error {
	partitions, size := 0, 0
	for p := range partitionsOf(resp) {
		if partitions < len(records) {
			size += slab.Size(records[partitions])
		} else {
			size += len(p.RecordBatches)
		}
		partitions++
	}
	if records != nil && len(records) != partitions {
		return fmt.Errorf("records of %d partitions, in a response of %d", len(records), partitions)
	}
	e := fetchEncoder{encoder: encoder{beginResponse(f.head[:0], h.CorrelationID, resp), resp.IsFlexible()}, version: resp.Version,
		gaps: f.gaps, lent: f.lent, zeroCopy: size >= minZeroCopyBytes}
	e.response(resp, records)
	f.head, f.gaps, f.lent = e.b, e.gaps, e.lent
	binary.BigEndian.PutUint32(f.head, uint32(len(f.head)-4+slab.Size(f.lent)))
	return nil
}

// partitionsOf yields the partitions of a response, in its order.
func partitionsOf(fetch *kmsg.FetchResponse) iter.Seq[*kmsg.FetchResponseTopicPartition] {
	return func(yield func(*kmsg.FetchResponseTopicPartition) bool) {
		for i := range fetch.Topics {
			for j := range fetch.Topics[i].Partitions {
				if !yield(&fetch.Topics[i].Partitions[j]) {
					return
				}
			}
		}
	}
}

// A fetchEncoder appends a Fetch response to b. If zeroCopy is set, it leaves the records out and notes their
// positions in gaps.
type fetchEncoder struct {
	encoder
	version  int16
	zeroCopy bool
	lent     []slab.Span
	gaps     []gap // positions in b; the records are in lent
}

func (e *fetchEncoder) response(r *kmsg.FetchResponse, records [][]slab.Span) {
	if e.version >= 1 {
		e.int32(r.ThrottleMillis)
	}
	if e.version >= 7 {
		e.int16(r.ErrorCode)
		e.int32(r.SessionID)
	}
	e.length(len(r.Topics))
	for i := range r.Topics {
		t := &r.Topics[i]
		if e.version < 13 {
			e.text(t.Topic)
		} else {
			e.b = append(e.b, t.TopicID[:]...)
		}
		e.length(len(t.Partitions))
		for j := range t.Partitions {
			e.partition(&t.Partitions[j])
			if records == nil {
				e.ownRecords(t.Partitions[j].RecordBatches)
			} else {
				e.records(records[0])
				records = records[1:]
			}
			e.partitionTags(&t.Partitions[j])
		}
		e.noTags()
	}
	e.brokers(r.Brokers)
}

// partition appends what comes before the records of a partition.
func (e *fetchEncoder) partition(p *kmsg.FetchResponseTopicPartition) {
	e.int32(p.Partition)
	e.int16(p.ErrorCode)
	e.int64(p.HighWatermark)
	if e.version >= 4 {
		e.int64(p.LastStableOffset)
	}
	if e.version >= 5 {
		e.int64(p.LogStartOffset)
	}
	if e.version >= 4 {
		if p.AbortedTransactions == nil {
			e.length(-1)
		} else {
			e.length(len(p.AbortedTransactions))
		}
		for i := range p.AbortedTransactions {
			a := &p.AbortedTransactions[i]
			e.int64(a.ProducerID)
			e.int64(a.FirstOffset)
			e.noTags()
		}
	}
	if e.version >= 11 {
		e.int32(p.PreferredReadReplica)
	}
}

// records copies the records into b and releases them, or leaves a gap for them.
func (e *fetchEncoder) records(spans []slab.Span) {
	size := slab.Size(spans)
	e.length(size)
	if !e.zeroCopy || size == 0 {
		e.b = slab.AppendTo(e.b, spans)
		for _, s := range spans {
			s.GiveBack()
		}
		return
	}
	from := len(e.lent)
	e.lent = append(e.lent, spans...)
	e.gaps = append(e.gaps, gap{at: len(e.b), from: from, to: len(e.lent)})
}

// ownRecords encodes b, a partition's RecordBatches field, as that partition's records. It is used when the caller has
// not supplied the records separately as spans. A nil b is encoded as null.
func (e *fetchEncoder) ownRecords(b []byte) {
	if b == nil {
		e.length(-1)
		return
	}
	e.records([]slab.Span{slab.Borrow(b)})
}

// partitionTags appends the tagged fields of a partition that do not have their defaults.
func (e *fetchEncoder) partitionTags(p *kmsg.FetchResponseTopicPartition) {
	if !e.flexible {
		return
	}
	at := len(e.b)
	e.b = append(e.b, 0)
	if d := &p.DivergingEpoch; d.Epoch != -1 || d.EndOffset != -1 {
		e.b[at]++
		e.b = append(e.b, 0, 13) // the tag, and its size
		e.int32(d.Epoch)
		e.int64(d.EndOffset)
		e.noTags()
	}
	if l := &p.CurrentLeader; l.LeaderID != -1 || l.LeaderEpoch != -1 {
		e.b[at]++
		e.b = append(e.b, 1, 9)
		e.int32(l.LeaderID)
		e.int32(l.LeaderEpoch)
		e.noTags()
	}
	if s := &p.SnapshotID; s.EndOffset != -1 || s.Epoch != -1 {
		e.b[at]++
		e.b = append(e.b, 2, 13)
		e.int64(s.EndOffset)
		e.int32(s.Epoch)
		e.noTags()
	}
}

// brokers appends the only tagged field of the response itself.
func (e *fetchEncoder) brokers(brokers []kmsg.FetchResponseBroker) {
	if !e.flexible || len(brokers) == 0 {
		e.noTags()
		return
	}
	e.b = append(e.b, 1, 0)
	at := len(e.b)
	e.length(len(brokers))
	for i := range brokers {
		b := &brokers[i]
		e.int32(b.NodeID)
		e.text(b.Host)
		e.int32(b.Port)
		if b.Rack == nil {
			e.b = append(e.b, 0)
		} else {
			e.text(*b.Rack)
		}
		e.noTags()
	}
	e.b = slices.Insert(e.b, at, binary.AppendUvarint(nil, uint64(len(e.b)-at))...)
}
