package segment

// A TruncationPoint describes where a segment is to be truncated.
type TruncationPoint struct {
	At  HeaderChecksum // the end of the last batch that stays
	End int64          // the log end offset after it

	newest           timeEntry // the newest timestamp of the remaining batches
	removedChecksums bool
}

// FindCut finds the last batch that lies wholly below to.
func (s *Segment) FindCut(to int64) (TruncationPoint, error) {
	sc := s.ScanFrom(to, nil, false)
	c := TruncationPoint{At: HeaderChecksum{uint32(sc.Pos), sc.sum}, End: to}
	for b := range sc.Headers() { // if there is none, compaction has left the offset out
		c.End = min(to, b.BaseOffset())
		break
	}
	return c, sc.CheckSeen()
}

// FindNewest stores in c the newest timestamp of the batches that will remain. It must be called before Cut.
func (s *Segment) FindNewest(c *TruncationPoint) (err error) {
	c.newest, err = s.newestBefore(c.End)
	return err
}

// Cut truncates the segment's state in memory. CutFile must follow.
func (s *Segment) Cut(c *TruncationPoint) {
	s.size.Store(c.At)
	s.index.truncate(c.At.Position())
	s.times.truncate(c.End-s.Base, c.newest)
	s.aborted.truncate(c.End)
	s.sealed = nil
	c.removedChecksums = s.checksums.cut(c.At)
}

// CutFile truncates the .log file to match Cut. The next sync truncates the other files.
func (s *Segment) CutFile(c *TruncationPoint) error {
	if err := s.File.Truncate(c.At.Position()); err != nil || !c.removedChecksums {
		return err
	}
	// The header checksums must be removed after their batches are durably gone, and before new batches are synced.
	s.checksums.syncFirst.Store(true)
	return s.File.Sync()
}
