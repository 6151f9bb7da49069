package segment

// A HeaderVerifier compares the batches of a segment with its header checksums while recovery reads them.
type HeaderVerifier struct {
	s         *Segment
	ahead     []HeaderChecksum // the checksums that are not reached yet
	known     int              // how many checksums at the end of ahead are from the snapshot and not from the file
	verified  int64            // position of the last checksum that matched
	firstJump int64            // position of the first batch since then whose offset or epoch jumps, or noPosition
}

const noPosition = -1

// A HeaderMismatchError ends a recovery attempt that has already accepted the batches from a position on, and then
// finds that they differ from what was written. The log has to end at that position.
type HeaderMismatchError struct {
	Base, At int64 // the segment and the position
	Why      string
}

func (e *HeaderMismatchError) Error() string { return e.Why }

// The reasons for which a HeaderVerifier rejects a batch.
const (
	ReasonUnverifiedHeader = "nothing vouches for its offset and epoch" // it was never synced, or has changed
	ReasonIncompleteAppend = "its append was not finished"
	headersChanged         = "a batch header at or after this position has changed since it was written"
)

// CheckHeaderChecksums begins a check of the header checksums at a position. known adds checksums after those in the file.
func (u Unchecked) CheckHeaderChecksums(from int64, known []HeaderChecksum) HeaderVerifier {
	verified, ahead := u.checksums.floor(from)
	return HeaderVerifier{u.Segment, append(ahead[:len(ahead):len(ahead)], known...), len(known), verified.Position(), noPosition}
}

// Leaps is called for a batch whose offset or epoch follows neither from the previous batch nor from the
// epoch checkpoint. It returns a reason to reject the batch if the checksum file covers the segment but has
// no later checksum that could confirm the batch.
func (v *HeaderVerifier) Leaps(at int64) (why string) {
	m := &v.s.checksums
	if len(v.ahead) == 0 && m.covered {
		return ReasonUnverifiedHeader
	}
	m.incomplete = m.incomplete || len(v.ahead) <= v.known
	if v.firstJump == noPosition {
		v.firstJump = at
	}
	return ""
}

// Compare compares the headers up to a position with the header checksum there, if there is one.
func (v *HeaderVerifier) Compare(at int64) error {
	if len(v.ahead) == 0 || at < v.ahead[0].Position() {
		return nil
	}
	if v.ahead[0] == v.s.HeaderChecksumAt(at) {
		v.verified, v.firstJump, v.ahead = at, noPosition, v.ahead[1:]
		return nil
	}
	if v.firstJump == noPosition {
		v.firstJump = v.verified
	}
	return v.mismatchError(headersChanged)
}

// End is called at the end of a segment of that size. It fails if a batch that was passed to Leaps
// is still unconfirmed, because the check has not reached the next header checksum.
func (v *HeaderVerifier) End(size int64) error {
	switch {
	case v.firstJump == noPosition || len(v.ahead) == 0:
		return nil
	case size < v.ahead[0].Position():
		return v.mismatchError(ReasonIncompleteAppend)
	}
	return v.mismatchError(headersChanged)
}

func (v *HeaderVerifier) mismatchError(why string) error {
	return &HeaderMismatchError{v.s.Base, v.firstJump, why}
}
