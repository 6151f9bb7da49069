package segment

// A Checkpoint is a snapshot's description of a segment, at a time when all of it was durable. After further
// appends, the checkpoint still describes a prefix of the segment.
type Checkpoint struct {
	Outline // the [BasicCheckpoint]; the field keeps the former name of its type

	Aborted IndexChecksum // checksum of the .txnindex file
}

// A BasicCheckpoint is the part of a Checkpoint that every snapshot has.
type BasicCheckpoint struct {
	Base, Size   int64
	Index, Times IndexChecksum
	Newest       int64  // the largest timestamp, record.NoTimestamp if there is none
	NewestAt     int64  // see timeIndex
	Headers      uint32 // the checksum of the segment's headers; see HeaderChecksum
}

// End returns the header checksum at the end of the range that the checkpoint describes.
func (c Checkpoint) End() HeaderChecksum { return HeaderChecksum{uint32(c.Size), c.Headers} }

// An IndexChecksum is the number of entries in an index and the checksum of their bytes.
type IndexChecksum struct {
	Entries int32
	CRC     uint32
}

// Seal makes a segment durable and returns its Checkpoint. For the active segment the caller syncs the
// batches itself, and passes false for batches. fresh is false if the segment was sealed already.
// The caller holds the writer's lock.
func (s *Segment) Seal(batches bool) (known Checkpoint, fresh bool, err error) {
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
	s.sealed = &Checkpoint{Aborted: s.aborted.sum(), Outline: BasicCheckpoint{
		Base: s.Base, Size: s.Size(),
		Index: s.index.sum(), Times: s.times.sum(),
		Newest: s.times.newest.Load(), NewestAt: s.times.newestAt, Headers: s.checksums.sum,
	}}
	s.checksums.next = NoOffset // the next batch needs a header checksum
	return *s.sealed, true, nil
}
