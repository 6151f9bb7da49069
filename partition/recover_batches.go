package partition

import (
	"cmp"
	"fmt"

	"github.com/brokersim/brokersim/partition/record"
	"github.com/brokersim/brokersim/partition/segment"
)

// readBatches checks the batches of a segment from a position on and takes note of them. It returns
// where the good ones end, and why the next one is not good. It compares the headers with the
// segment's milestones and, after these, with the known ones.
func (r *attempt) readBatches(s segment.Found, from, size int64, known []segment.Milestone) (good int64, why string, err error) {
	interval := r.indexInterval
	t := s.CheckMilestones(from, known)
	r.stream.Begin(s.Segment)
	for good = from; good < size; {
		h, why, err := r.good(s.Segment, good, size)
		if err == nil && why == "" && !s.Follows(h) && !(h.BaseOffset() == r.next && r.checkpoint.expects(h)) {
			why = t.Leaps(good)
		}
		if err != nil || why != "" {
			return good, why, cmp.Or(err, t.End(size))
		}
		r.take(s.Segment, h, good, interval)
		good += h.Size()
		if err := t.Compare(good); err != nil {
			return good, "", err
		}
	}
	return good, "", t.End(size)
}

// good returns the header of the batch at a position, or why it is not good. A control batch is
// returned whole.
func (r *attempt) good(s *segment.Segment, at, size int64) (h record.Batch, why string, err error) {
	if r.altered != nil && r.altered.Base == s.Base && r.altered.At == at {
		return nil, r.altered.Why, nil
	}
	head, err := r.stream.Window(at, record.HeaderSize, size)
	if err != nil {
		return nil, "", err
	}
	if why := r.refuses(record.Batch(head), size-at); why != "" {
		return nil, why, nil
	}
	h = record.Batch(r.header[:copy(r.header[:], head)]) // the window may move
	ok, err := r.stream.ChecksumFits(at, h.Size(), size)
	if err == nil && !ok {
		why = "its checksum is wrong"
	}
	if ok && h.Control() {
		h, err = r.stream.Window(at, h.Size(), size)
	}
	return h, why, err
}

// take takes note of a good batch. The epochs and the producers already have what lies below the
// recovery point.
func (r *attempt) take(s *segment.Segment, h record.Batch, position int64, interval int) {
	s.Note(h, position, interval)
	if h.BaseOffset() >= r.point {
		if a, aborts := r.producers.record(offer{Batch: h}); aborts {
			s.NoteAborted(a)
		}
		r.epochs = r.epochs.assign(h.LeaderEpoch(), h.BaseOffset())
	}
	r.next = h.NextOffset()
}

// refuses says why a batch cannot be the log's next one, as far as its header
// tells, with room bytes left in the file; "" if it can.
func (r *attempt) refuses(h record.Batch, room int64) string {
	if why := h.FaultIn(room); why != "" {
		return why
	}
	switch {
	case h.BaseOffset() < r.next, h.BaseOffset() > r.next && !r.gaps:
		return fmt.Sprintf("offset %d follows offset %d", h.BaseOffset(), r.next-1)
	case h.BaseOffset() < r.point:
		return r.contradicts(h)
	case h.LeaderEpoch() < r.epochs.latest():
		return fmt.Sprintf("epoch %d follows epoch %d", h.LeaderEpoch(), r.epochs.latest())
	}
	return ""
}

// contradicts says why a batch below the recovery point is not the one that the snapshot knows;
// "" if it may be. No two batches of one epoch have the same offset, so one that is right vouches
// for those before it.
func (r *attempt) contradicts(h record.Batch) string {
	if h.NextOffset() > r.point {
		return fmt.Sprintf("it reaches over offset %d, where the log once ended", r.point)
	}
	return r.proof.epochs.contradict(h)
}
