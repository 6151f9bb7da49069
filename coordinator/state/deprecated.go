package state

// Once is the former name of [DeduplicatedRequest].
//
// Deprecated: use DeduplicatedRequest.
type Once = DeduplicatedRequest

// MorePartitions is the former name of [NewPartitions].
//
// Deprecated: use NewPartitions.
type MorePartitions = NewPartitions
