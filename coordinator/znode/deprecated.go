package znode

// Begins is the former name of [HasMagicByte].
//
// Deprecated: use HasMagicByte.
func Begins(b []byte) bool { return HasMagicByte(b) }

// Reap is the former name of [DeleteExpiredNodes].
//
// Deprecated: use DeleteExpiredNodes.
const Reap = DeleteExpiredNodes

// Unkept is the former name of [UnsupportedACL].
//
// Deprecated: use UnsupportedACL.
const Unkept = UnsupportedACL

// Silence is the former name of [SessionTracker].
//
// Deprecated: use SessionTracker.
type Silence = SessionTracker

// Done is the former name of [OpResult].
//
// Deprecated: use OpResult.
type Done = OpResult
