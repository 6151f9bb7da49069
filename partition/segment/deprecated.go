package segment

// Aborted is the former name of [AbortedTransaction].
//
// Deprecated: use AbortedTransaction.
type Aborted = AbortedTransaction

// Cut is the former name of [TruncationPoint].
//
// Deprecated: use TruncationPoint.
type Cut = TruncationPoint

// Milestone is the former name of [HeaderChecksum].
//
// Deprecated: use HeaderChecksum.
type Milestone = HeaderChecksum

// MilestoneCheck is the former name of [HeaderVerifier].
//
// Deprecated: use HeaderVerifier.
type MilestoneCheck = HeaderVerifier

// AlteredError is the former name of [HeaderMismatchError].
//
// Deprecated: use HeaderMismatchError.
type AlteredError = HeaderMismatchError

// Unvouched is the former name of [ReasonUnverifiedHeader].
//
// Deprecated: use ReasonUnverifiedHeader.
const Unvouched = ReasonUnverifiedHeader

// Unfinished is the former name of [ReasonIncompleteAppend].
//
// Deprecated: use ReasonIncompleteAppend.
const Unfinished = ReasonIncompleteAppend

// Found is the former name of [Unchecked].
//
// Deprecated: use Unchecked.
type Found = Unchecked

// Seal is the former name of [Checkpoint].
//
// Deprecated: use Checkpoint.
type Seal = Checkpoint

// Outline is the former name of [BasicCheckpoint].
//
// Deprecated: use BasicCheckpoint.
type Outline = BasicCheckpoint

// Checksum is the former name of [IndexChecksum].
//
// Deprecated: use IndexChecksum.
type Checksum = IndexChecksum

// Window is the former name of [ScanWindowBytes].
//
// Deprecated: use ScanWindowBytes.
const Window = ScanWindowBytes

// WriteMilestone is the former name of [Segment.WriteHeaderChecksums].
//
// Deprecated: use WriteHeaderChecksums.
func (s *Segment) WriteMilestone(end int64, gaps bool) error {
	return s.WriteHeaderChecksums(end, gaps)
}

// SyncMilestonesFirst is the former name of [Segment.SyncHeaderChecksumsFirst].
//
// Deprecated: use SyncHeaderChecksumsFirst.
func (s *Segment) SyncMilestonesFirst() { s.SyncHeaderChecksumsFirst() }

// CheckMilestones is the former name of [Unchecked.CheckHeaderChecksums].
//
// Deprecated: use CheckHeaderChecksums.
func (u Unchecked) CheckMilestones(from int64, known []HeaderChecksum) HeaderVerifier {
	return u.CheckHeaderChecksums(from, known)
}

// CompleteMilestones is the former name of [Unchecked.CompleteHeaderChecksums].
//
// Deprecated: use CompleteHeaderChecksums.
func (u Unchecked) CompleteMilestones() error { return u.CompleteHeaderChecksums() }

// CutMilestones is the former name of [Unchecked.CutHeaderChecksums].
//
// Deprecated: use CutHeaderChecksums.
func (u Unchecked) CutMilestones(end HeaderChecksum) error { return u.CutHeaderChecksums(end) }

// MilestoneAt is the former name of [Segment.HeaderChecksumAt].
//
// Deprecated: use HeaderChecksumAt.
func (s *Segment) MilestoneAt(position int64) HeaderChecksum { return s.HeaderChecksumAt(position) }
