package partition

import (
	"github.com/brokersim/brokersim/partition/record"
	"github.com/brokersim/brokersim/partition/segment"
)

// A log may start within a batch, because DeleteRecords accepts any offset and batches are never split.
// A follower that begins at such a start receives the whole batch, whose first records lie below
// the start. The follower's log has no readable records yet, so it recreates its first segment at the
// batch's base offset and leaves the log start offset unchanged. From then on the log start offset is
// stored only in the broker's checkpoint, and not in any file of the log.

// alignToBatch returns the offset that the first fetched batch must have. That is normally the log's
// end. If the end lies within the batch and the log is empty, alignToBatch recreates the first segment
// at the batch's base offset and returns that offset. The caller holds the writer's lock.
func (l *Log) alignToBatch(first record.Batch) (next int64, err error) {
	end := l.logEnd.written.next
	within := first.BaseOffset() < end && end < first.NextOffset()
	if !within || l.view.start.Load() != end {
		return end, nil
	}
	defer l.logEnd.lockSync()()
	gone := l.view.list()
	l.view.publish(func() { l.view.segments.Store(new([]*segment.Segment)) })
	return first.BaseOffset(), l.replaceAllSegments(gone, first.BaseOffset(), end)
}
