package segment

// A Cut is where a segment is to be cut off.
type Cut struct {
	At  Milestone // the end of the last batch that stays
	End int64     // the log end offset after it

	newest          timeEntry // of what stays
	fewerMilestones bool
}

// FindCut finds the last batch that lies wholly below to.
func (s *Segment) FindCut(to int64) (Cut, error) {
	sc := s.ScanFrom(to, nil, false)
	c := Cut{At: Milestone{uint32(sc.Pos), sc.sum}, End: to}
	for b := range sc.Headers() { // if there is none, compaction has left the offset out
		c.End = min(to, b.BaseOffset())
		break
	}
	return c, sc.CheckSeen()
}

// FindNewest finds the newest timestamp of what a cut leaves. It has to be known before the cut.
func (s *Segment) FindNewest(c *Cut) (err error) {
	c.newest, err = s.newestBefore(c.End)
	return err
}

// Cut forgets the batches behind a cut. CutFile must follow.
func (s *Segment) Cut(c *Cut) {
	s.size.Store(c.At)
	s.index.truncate(c.At.Position())
	s.times.truncate(c.End-s.Base, c.newest)
	s.aborted.truncate(c.End)
	s.sealed = nil
	c.fewerMilestones = s.milestones.cut(c.At)
}

// CutFile removes what Cut has forgotten from the file with the batches. The next sync does the rest.
func (s *Segment) CutFile(c *Cut) error {
	if err := s.File.Truncate(c.At.Position()); err != nil || !c.fewerMilestones {
		return err
	}
	s.milestones.ahead.Store(true) // they go when their batches are gone for good, and before others take their place
	return s.File.Sync()
}
