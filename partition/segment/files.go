package segment

// runInOrder runs the steps one after the other, and stops at the first error.
func runInOrder(steps ...func() error) error {
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// FlushIndexes brings the files of the indexes up to date.
func (s *Segment) FlushIndexes() error {
	return runInOrder(s.index.flush, s.times.flush, s.aborted.flush, s.checksums.flush)
}

// syncIndexes brings the index files up to date and makes them durable.
func (s *Segment) syncIndexes() error {
	return runInOrder(s.index.sync, s.times.sync, s.aborted.sync, s.checksums.save)
}

// Sync flushes the indexes and fsyncs the batches. If necessary, it fsyncs the header checksums first.
func (s *Segment) Sync() error {
	return runInOrder(s.FlushIndexes, s.checksums.sync, s.File.Sync)
}

// WriteHeaderChecksums writes the header checksums up to end, the position at which an upcoming append will end.
// It does nothing unless the checksum file covers the segment from its beginning.
func (s *Segment) WriteHeaderChecksums(end int64, gaps bool) error {
	if !s.checksums.covered {
		return nil
	}
	s.checksums.addEntry(end)
	if err := s.checksums.flush(); err != nil {
		return err
	}
	s.checksums.syncFirst.CompareAndSwap(false, gaps) // without gaps, the epoch checkpoint also confirms the batch
	return nil
}

// SyncHeaderChecksumsFirst makes the next Sync fsync the header checksums before the batches.
func (s *Segment) SyncHeaderChecksumsFirst() { s.checksums.syncFirst.Store(true) }

// FinishTimes adds the last entry of the time index, before the segment is sealed or closed.
func (s *Segment) FinishTimes() { s.times.addEntry() }
