package transactions

// Admission is the former name of [Verification].
//
// Deprecated: use Verification.
type Admission = Verification
