package batchtest

// Seal is the former name of [FixLengthAndCRC].
//
// Deprecated: use FixLengthAndCRC.
func Seal(b []byte) []byte { return FixLengthAndCRC(b) }
