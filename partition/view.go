package partition

import (
	"slices"
	"sync/atomic"

	"github.com/brokersim/brokersim/partition/record"
	"github.com/brokersim/brokersim/partition/segment"
)

// A view is what readers see of a log. Everything below end has been written, and stays unchanged
// until generation changes. generation works like a seqlock: a reader loads it first, and the read is valid
// only if it was even and is still the same afterwards. Readers take no lock; the writer's lock is needed
// to change a view.
type view struct {
	dir        *directory
	start, end atomic.Int64
	segments   atomic.Pointer[[]*segment.Segment] // oldest first
	generation atomic.Uint64
}

func (v *view) list() []*segment.Segment { return *v.segments.Load() }

// active returns the segment that is appended to.
func (v *view) active() *segment.Segment {
	list := v.list()
	return list[len(list)-1]
}

// publish applies a change that removes data from the view. Reads that overlap with it are repeated,
// and later ones cannot reach the removed data, so the files may be changed once publish returns. During
// the change, generation is odd.
func (v *view) publish(change func()) {
	v.generation.Add(1)
	change()
	v.generation.Add(1)
}

// changed reports whether a read that began at this generation may have overlapped with a call of publish.
func (v *view) changed(generation uint64) bool {
	return generation%2 != 0 || v.generation.Load() != generation
}

// lastEpoch returns the epoch of the last batch; -1 if there is no batch.
func (v *view) lastEpoch() (epoch int32, err error) {
	for _, s := range slices.Backward(v.list()) {
		if epoch, err = s.LastEpoch(); epoch >= 0 || err != nil {
			break
		}
	}
	return epoch, err
}

func (v *view) close() {
	for _, s := range v.list() {
		s.Close()
	}
}

// from returns the segments that hold what lies at or above offset.
func (v *view) from(offset int64) []*segment.Segment { return segment.From(v.list(), offset) }

// searchConsistently calls search, and calls it again if part of the log was removed meanwhile.
func (v *view) searchConsistently(search func() (segment.TimedOffset, error)) (segment.TimedOffset, error) {
	for {
		generation := v.generation.Load()
		found, err := search()
		if v.changed(generation) {
			continue
		}
		if err != nil {
			return segment.NoTimedOffset, v.dir.readError(err)
		}
		return found, nil
	}
}

func (v *view) firstSince(ms int64) (segment.TimedOffset, error) {
	start, end := v.start.Load(), v.end.Load()
	for _, s := range v.from(start) {
		if s.Newest() < ms && ms >= 0 {
			continue
		}
		if found, err := s.FirstSince(ms, start, end); err != nil || found.Offset >= 0 {
			return found, err
		}
	}
	return segment.NoTimedOffset, nil
}

// newestBelow returns the largest timestamp from the log start to limit.
func (v *view) newestBelow(limit int64) (int64, error) {
	start, newest := v.start.Load(), int64(record.NoTimestamp)
	limit = min(limit, v.end.Load())
	segments := v.from(start)
	for i, s := range segments {
		if s.Base >= limit {
			break
		}
		if s.Newest() <= newest {
			continue
		}
		if s.Base >= start && i+1 < len(segments) && segments[i+1].Base <= limit {
			newest = s.Newest()
			continue
		}
		in, err := s.NewestWithin(start, limit)
		if err != nil {
			return 0, err
		}
		newest = max(newest, in)
	}
	return newest, nil
}

// replace replaces the segments of group with fresh in the view. The caller holds the writer's lock.
func (v *view) replace(fresh *segment.Segment, group []*segment.Segment) {
	list := v.list()
	i := slices.Index(list, group[0])
	fresh.InheritAge(group)
	changed := slices.Concat(list[:i], []*segment.Segment{fresh}, list[i+len(group):])
	v.publish(func() { v.segments.Store(&changed) })
}
