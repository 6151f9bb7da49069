package segment

// A Seal is a snapshot's description of a segment, at a time when all of it was durable. After further
// appends, the seal still describes a prefix of the segment.
type Seal struct {
	Outline
	Aborted Checksum // checksum of the .txnindex file
}

// An Outline is the part of a seal that every snapshot has.
type Outline struct {
	Base, Size   int64
	Index, Times Checksum
	Newest       int64  // the largest timestamp, record.NoTimestamp if there is none
	NewestAt     int64  // see timeIndex
	Headers      uint32 // the checksum of the segment's headers; see Milestone
}

// End returns the header checksum at the end of the range that the seal describes.
func (x Seal) End() Milestone { return Milestone{uint32(x.Size), x.Headers} }

// A Checksum is the number of entries in an index and the checksum of their bytes.
type Checksum struct {
	Entries int32
	CRC     uint32
}

// Seal makes a segment durable and returns its seal. For the active segment the caller syncs the
// batches itself, and passes false for batches. fresh is false if the segment was sealed already.
// The caller holds the writer's lock.
func (s *Segment) Seal(batches bool) (known Seal, fresh bool, err error) {
	if s.sealed != nil && s.sealed.Size == s.Size() {
		return *s.sealed, false, nil
	}
	s.checksums.addEntry(s.Size())
	if batches {
		err = s.File.Sync()
	}
	if err == nil {
		err = s.syncIndexes()
	}
	if err != nil {
		return known, false, err
	}
	s.sealed = &Seal{Aborted: s.aborted.sum(), Outline: Outline{
		Base: s.Base, Size: s.Size(),
		Index: s.index.sum(), Times: s.times.sum(),
		Newest: s.times.newest.Load(), NewestAt: s.times.newestAt, Headers: s.checksums.sum,
	}}
	s.checksums.next = NoOffset // the next batch needs a header checksum
	return *s.sealed, true, nil
}
