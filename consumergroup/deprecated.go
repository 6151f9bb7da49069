package consumergroup

import (
	"time"

	"github.com/brokersim/brokersim/metadata"
)

// Commit is the former name of [Committer].
//
// Deprecated: use Committer.
type Commit = Committer

// Answer is the former name of [Response].
//
// Deprecated: use Response.
type Answer = Response

// Moment is the former name of [LogicalTime].
//
// Deprecated: use LogicalTime.
type Moment = LogicalTime

// Facts is the former name of [Metadata].
//
// Deprecated: use Metadata.
type Facts = Metadata

// Fact is the former name of [Record].
//
// Deprecated: use Record.
type Fact = Record

// Formed is the former name of [GenerationFormed].
//
// Deprecated: use GenerationFormed.
type Formed = GenerationFormed

// Rebalancing is the former name of [RebalanceStarted].
//
// Deprecated: use RebalanceStarted.
type Rebalancing = RebalanceStarted

// Assigned is the former name of [AssignmentStored].
//
// Deprecated: use AssignmentStored.
type Assigned = AssignmentStored

// Replaced is the former name of [StaticMemberReplaced].
//
// Deprecated: use StaticMemberReplaced.
type Replaced = StaticMemberReplaced

// Removed is the former name of [MembersRemoved].
//
// Deprecated: use MembersRemoved.
type Removed = MembersRemoved

// Whole is the former name of [SnapshotRecords].
//
// Deprecated: use SnapshotRecords.
func Whole(md *Metadata) []Record { return SnapshotRecords(md) }

// Grace is the former name of [LeaseDuration].
//
// Deprecated: use LeaseDuration.
func Grace(md *Metadata, member string) time.Duration { return LeaseDuration(md, member) }

// Rejoined is the former name of [KnowsGeneration].
//
// Deprecated: use KnowsGeneration.
func Rejoined(md *Metadata, member string) bool { return KnowsGeneration(md, member) }

// AppendFacts is the former name of [AppendRecords].
//
// Deprecated: use AppendRecords.
func AppendFacts(dst []byte, facts []Record) []byte { return AppendRecords(dst, facts) }

// DecodeFacts is the former name of [DecodeRecords].
//
// Deprecated: use DecodeRecords.
func DecodeFacts(b []byte) ([]Record, error) { return DecodeRecords(b) }

// FactsOf is the former name of [MetadataOf].
//
// Deprecated: use MetadataOf.
func FactsOf(g metadata.Group) (*Metadata, error) { return MetadataOf(g) }

// FactsAt is the former name of [MetadataAt].
//
// Deprecated: use MetadataAt.
func FactsAt(im *metadata.Image, group string) (*Metadata, error) { return MetadataAt(im, group) }

// Joins is the former name of [ReasonNewMember].
//
// Deprecated: use ReasonNewMember.
const Joins = ReasonNewMember

// Changes is the former name of [ReasonSubscriptionChanged].
//
// Deprecated: use ReasonSubscriptionChanged.
const Changes = ReasonSubscriptionChanged

// Returns is the former name of [ReasonStaticRestart].
//
// Deprecated: use ReasonStaticRestart.
const Returns = ReasonStaticRestart

// Leaves is the former name of [ReasonLeaveGroup].
//
// Deprecated: use ReasonLeaveGroup.
const Leaves = ReasonLeaveGroup

// Silent is the former name of [ReasonSessionTimeout].
//
// Deprecated: use ReasonSessionTimeout.
const Silent = ReasonSessionTimeout

// Late is the former name of [ReasonRebalanceTimeout].
//
// Deprecated: use ReasonRebalanceTimeout.
const Late = ReasonRebalanceTimeout

// Unsynced is the former name of [ReasonNoSyncGroup].
//
// Deprecated: use ReasonNoSyncGroup.
const Unsynced = ReasonNoSyncGroup

// NoRoom is the former name of [ReasonGroupFull].
//
// Deprecated: use ReasonGroupFull.
const NoRoom = ReasonGroupFull

// Alive is the former name of [ImplicitHeartbeat].
//
// Deprecated: use ImplicitHeartbeat.
type Alive = ImplicitHeartbeat

// Leaver is the former name of [LeavingMember].
//
// Deprecated: use LeavingMember.
type Leaver = LeavingMember

// MemberOf is the former name of [LeavingMemberID].
//
// Deprecated: use LeavingMemberID.
func MemberOf(md *Metadata, who LeavingMember) string { return LeavingMemberID(md, who) }
