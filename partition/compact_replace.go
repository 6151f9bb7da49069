package partition

import (
	"syscall"

	"github.com/brokersim/brokersim/internal/base/errno"
	"github.com/brokersim/brokersim/partition/segment"
)

// replace replaces the segments of group with fresh, unless the log has changed meanwhile.
func (c *compactionRun) replace(group []*segment.Segment, fresh segment.Replacement) error {
	l := c.log
	defer l.logEnd.lockWriter()()
	err := l.dir.checkWritable()
	if err == nil && l.view.generation.Load() != c.generation {
		err = ErrCompactionAborted
	}
	if err == nil {
		err = l.gaps.allow(l.view.active())
	}
	if err == nil {
		err = c.removeSnapshots()
	}
	if err != nil {
		fresh.Discard()
		return err
	}
	if err := fresh.Announce(); err != nil {
		fresh.Close()
		return l.dir.fail("swap a segment in", err)
	}
	l.view.replace(fresh.Segment, group)
	c.generation = l.view.generation.Load()
	return l.dir.fail("swap a segment in", fresh.TakePlace(group))
}

// removeSnapshots durably removes the snapshots, before a segment that they describe is replaced. This
// ensures that a segment differs from a snapshot only if it is damaged. In a log with gaps, nothing else
// would reveal the damage. The caller holds the writer's lock.
func (c *compactionRun) removeSnapshots() error {
	l := c.log
	if len(l.snapshots.offsets) == 0 {
		return nil
	}
	var err error
	// Ignore snapshots below c.end: they may list a transaction as open whose marker the compaction drops.
	if c.snapshot, c.at, err = l.snapshots.newest(c.end, l.view.active().Base); err != nil {
		return l.dir.fail("read a snapshot", err)
	}
	return l.dir.fail("remove a snapshot", l.snapshots.removeFrom(0))
}

// renewSnapshot writes a snapshot of the present segments, at the offset of the newest one that
// removeSnapshots removed. If the log was truncated meanwhile, or the disk is full, it writes nothing, and
// the next roll writes a snapshot.
func (c *compactionRun) renewSnapshot() error {
	l := c.log
	defer l.logEnd.lockWriter()()
	if c.at == 0 || l.dir.checkWritable() != nil || l.snapshots.distrusted || l.view.generation.Load() != c.generation || len(l.snapshots.offsets) > 0 {
		return nil
	}
	var checkpoints []segment.Checkpoint
	for _, s := range l.view.list() {
		if s.Base >= c.at || s.Size() == 0 {
			continue
		}
		known, err := c.renewedCheckpoint(s)
		if err != nil {
			return l.dir.fail("sync a segment", err)
		}
		checkpoints = append(checkpoints, known)
	}
	c.snapshot.checkpoints = checkpoints
	err := l.snapshots.write(c.at, c.snapshot)
	if errno.Is(err, syscall.ENOSPC) {
		return nil
	}
	return l.dir.fail("write a snapshot", err)
}

// renewedCheckpoint returns a segment's checkpoint for the renewed snapshot. A segment that the compaction has not reached keeps
// its old checkpoint, because the snapshot may be from a clean shutdown, and the segment may have grown since.
func (c *compactionRun) renewedCheckpoint(s *segment.Segment) (segment.Checkpoint, error) {
	if known, found := c.snapshot.checkpointOf(s.Base); found && s.Base >= c.end {
		return known, nil
	}
	known, _, err := s.Seal(true)
	return known, err
}
