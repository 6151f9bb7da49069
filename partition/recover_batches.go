package partition

import (
	"cmp"
	"fmt"

	"github.com/brokersim/brokersim/partition/record"
	"github.com/brokersim/brokersim/partition/segment"
)

// readBatches checks and indexes the batches of a segment from a position on. It returns
// where the valid ones end, and why the next one is invalid. It compares the headers with the header
// checksums in the segment's file, and then with those in known.
func (att *attempt) readBatches(s segment.Unchecked, from, size int64, known []segment.HeaderChecksum) (good int64, why string, err error) {
	interval := att.indexInterval
	t := s.CheckHeaderChecksums(from, known)
	att.stream.Begin(s.Segment)
	for good = from; good < size; {
		h, why, err := att.checkBatch(s.Segment, good, size)
		if err == nil && why == "" && !s.Follows(h) && !(h.BaseOffset() == att.next && att.checkpoint.matchesEpoch(h)) {
			why = t.Leaps(good)
		}
		if err != nil || why != "" {
			return good, why, cmp.Or(err, t.End(size))
		}
		att.acceptBatch(s.Segment, h, good, interval)
		good += h.Size()
		if err := t.Compare(good); err != nil {
			return good, "", err
		}
	}
	return good, "", t.End(size)
}

// checkBatch returns the header of the batch at a position, or why the batch is invalid. A control batch is
// returned whole.
func (att *attempt) checkBatch(s *segment.Segment, at, size int64) (h record.Batch, why string, err error) {
	if att.altered != nil && att.altered.Base == s.Base && att.altered.At == at {
		return nil, att.altered.Why, nil
	}
	head, err := att.stream.Window(at, record.HeaderSize, size)
	if err != nil {
		return nil, "", err
	}
	if why := att.checkHeader(record.Batch(head), size-at); why != "" {
		return nil, why, nil
	}
	h = record.Batch(att.header[:copy(att.header[:], head)]) // the window may move
	ok, err := att.stream.ChecksumFits(at, h.Size(), size)
	if err == nil && !ok {
		why = "its checksum is wrong"
	}
	if ok && h.Control() {
		h, err = att.stream.Window(at, h.Size(), size)
	}
	return h, why, err
}

// acceptBatch adds a valid batch to the indexes. It updates the epochs and the producers only from the
// recovery point on, since the snapshot covers the batches below.
func (att *attempt) acceptBatch(s *segment.Segment, h record.Batch, position int64, interval int) {
	s.Note(h, position, interval)
	if h.BaseOffset() >= att.recoveryPoint {
		if a, aborts := att.producers.record(incomingBatch{Batch: h}); aborts {
			s.NoteAborted(a)
		}
		att.epochs = att.epochs.assign(h.LeaderEpoch(), h.BaseOffset())
	}
	att.next = h.NextOffset()
}

// checkHeader returns why a header cannot be that of the log's next batch, or "" if it can. room is the
// number of bytes left in the file.
func (att *attempt) checkHeader(h record.Batch, room int64) string {
	if why := h.FaultIn(room); why != "" {
		return why
	}
	switch {
	case h.BaseOffset() < att.next, h.BaseOffset() > att.next && !att.gaps:
		return fmt.Sprintf("offset %d follows offset %d", h.BaseOffset(), att.next-1)
	case h.BaseOffset() < att.recoveryPoint:
		return att.checkAgainstSnapshot(h)
	case h.LeaderEpoch() < att.epochs.latest():
		return fmt.Sprintf("epoch %d follows epoch %d", h.LeaderEpoch(), att.epochs.latest())
	}
	return ""
}

// checkAgainstSnapshot returns why a batch below the recovery point contradicts the snapshot, or "" if it
// does not. No two batches of one epoch have the same offset, so a batch that matches also confirms
// the batches before it.
func (att *attempt) checkAgainstSnapshot(h record.Batch) string {
	if h.NextOffset() > att.recoveryPoint {
		return fmt.Sprintf("it extends past offset %d, where the log once ended", att.recoveryPoint)
	}
	return att.snapshot.epochs.checkEpoch(h)
}
