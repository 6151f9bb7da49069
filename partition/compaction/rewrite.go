package compaction

import (
	"math"

	"github.com/brokersim/brokersim/partition/record"
	"github.com/brokersim/brokersim/partition/segment"
)

// maxRelativeOffset is the largest offset, relative to a segment's base, that fits into an index.
const maxRelativeOffset = math.MaxInt32

// rewrite makes the segment that is to replace a group. The segment is durable, except for the
// names of its files. If rewrite fails, it leaves no new file.
func (r *run) rewrite(group []*segment.Segment) (fresh segment.Replacement, err error) {
	fresh, err = group[0].CreateReplacement()
	if err != nil {
		return fresh, err
	}
	defer func() {
		if err != nil {
			fresh.Discard()
		}
	}()
	r.out = r.out[:0]
	read, kept := r.filter.read, r.filter.kept
	before := int64(0)
	for i, s := range group {
		before += s.Size()
		if err := r.copyRetained(fresh, s, onlyEmpty(group[i+1:])); err != nil {
			return fresh, err
		}
	}
	if err := r.flush(fresh); err != nil {
		return fresh, err
	}
	if err := fresh.Finish(); err != nil {
		return fresh, err
	}
	r.done.RecordsBefore += r.filter.read - read
	r.done.RecordsAfter += r.filter.kept - kept
	r.done.BytesBefore += before
	r.done.BytesAfter += fresh.Size()
	return fresh, nil
}

// copyRetained writes what remains of s to fresh. last is true if no batch follows in the group.
func (r *run) copyRetained(fresh segment.Replacement, s *segment.Segment, last bool) error {
	size := s.Size()
	return r.batches(s, 0, func(b record.Batch, at int64) (err error) {
		if b.Control() && !r.filter.transactions.markerObsolete(b) {
			if a, ok := s.AbortedBy(b.BaseOffset()); ok {
				fresh.NoteAborted(a)
			}
		}
		filled := len(r.out)
		if r.out, err = r.filter.clean(r.out, b, last && at+int64(len(b)) == size); err != nil {
			return s.WithPosition(err, at)
		}
		if len(r.out) > filled {
			fresh.Note(record.Batch(r.out[filled:]), fresh.Size()+int64(filled), r.job.IndexInterval)
		}
		if len(r.out) >= ioBytes {
			return r.flush(fresh)
		}
		return nil
	})
}

// flush writes the batches that were gathered.
func (r *run) flush(fresh segment.Replacement) error {
	err := fresh.Write(r.out)
	r.out = r.out[:0]
	return err
}
