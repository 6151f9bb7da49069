package segment

// inOrder does one thing after the other, until one fails.
func inOrder(steps ...func() error) error {
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// FlushIndexes brings the files of the indexes up to date.
func (s *Segment) FlushIndexes() error {
	return inOrder(s.index.flush, s.times.flush, s.aborted.flush, s.milestones.flush)
}

// syncIndexes brings the index files up to date and makes them durable.
func (s *Segment) syncIndexes() error {
	return inOrder(s.index.sync, s.times.sync, s.aborted.sync, s.milestones.save)
}

// Sync makes everything that is written durable, as far as it has to be.
func (s *Segment) Sync() error {
	return inOrder(s.FlushIndexes, s.milestones.sync, s.File.Sync)
}

// WriteMilestone writes the milestones up to end, where an append will end that is not written yet, if
// there is a file that vouches for the segment from its beginning on.
func (s *Segment) WriteMilestone(end int64, gaps bool) error {
	if !s.milestones.vouches {
		return nil
	}
	s.milestones.mark(end)
	if err := s.milestones.flush(); err != nil {
		return err
	}
	s.milestones.ahead.CompareAndSwap(false, gaps) // without gaps, the epochs' checkpoint vouches too
	return nil
}

// SyncMilestonesFirst says that the milestones have to be synced before the batches are.
func (s *Segment) SyncMilestonesFirst() { s.milestones.ahead.Store(true) }

// FinishTimes adds the last entry of the time index, before the segment is sealed or closed.
func (s *Segment) FinishTimes() { s.times.mark() }
