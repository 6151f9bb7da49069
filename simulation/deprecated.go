package simulation

// Extent is the former name of [Coverage].
//
// Deprecated: use Coverage.
type Extent = Coverage

// Shown is the former name of [FetchedOffset].
//
// Deprecated: use FetchedOffset.
type Shown = FetchedOffset

// Forgotten is the former name of [DeletionBounds].
//
// Deprecated: use DeletionBounds.
type Forgotten = DeletionBounds

// Tally is the former name of [Counts].
//
// Deprecated: use Counts.
type Tally = Counts

// Owner is the former name of [MemberProcess].
//
// Deprecated: use MemberProcess.
type Owner = MemberProcess
