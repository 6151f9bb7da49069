package record

// Candidate is the former name of [NextPossibleHeader].
//
// Deprecated: use NextPossibleHeader.
func Candidate(b []byte) int { return NextPossibleHeader(b) }

// Fault is the former name of [InvalidReason].
//
// Deprecated: use InvalidReason.
type Fault = InvalidReason
