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
func (c *run) rewrite(group []*segment.Segment) (fresh segment.Replacement, err error) {
	fresh, err = group[0].CreateReplacement()
	if err != nil {
		return fresh, err
	}
	defer func() {
		if err != nil {
			fresh.Discard()
		}
	}()
	c.out = c.out[:0]
	read, kept := c.filter.read, c.filter.kept
	before := int64(0)
	for i, s := range group {
		before += s.Size()
		if err := c.copyRetained(fresh, s, onlyEmpty(group[i+1:])); err != nil {
			return fresh, err
		}
	}
	if err := c.flush(fresh); err != nil {
		return fresh, err
	}
	if err := fresh.Finish(); err != nil {
		return fresh, err
	}
	c.done.RecordsBefore += c.filter.read - read
	c.done.RecordsAfter += c.filter.kept - kept
	c.done.BytesBefore += before
	c.done.BytesAfter += fresh.Size()
	return fresh, nil
}

// copyRetained writes what remains of s to fresh. last is true if no batch follows in the group.
func (c *run) copyRetained(fresh segment.Replacement, s *segment.Segment, last bool) error {
	size := s.Size()
	return c.batches(s, 0, func(b record.Batch, at int64) (err error) {
		if b.Control() && !c.filter.transactions.markerObsolete(b) {
			if a, ok := s.AbortedBy(b.BaseOffset()); ok {
				fresh.NoteAborted(a)
			}
		}
		filled := len(c.out)
		if c.out, err = c.filter.clean(c.out, b, last && at+int64(len(b)) == size); err != nil {
			return s.WithPosition(err, at)
		}
		if len(c.out) > filled {
			fresh.Note(record.Batch(c.out[filled:]), fresh.Size()+int64(filled), c.job.IndexInterval)
		}
		if len(c.out) >= ioBytes {
			return c.flush(fresh)
		}
		return nil
	})
}

// flush writes the batches that were gathered.
func (c *run) flush(fresh segment.Replacement) error {
	err := fresh.Write(c.out)
	c.out = c.out[:0]
	return err
}
