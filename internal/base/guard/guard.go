// Package guard lets tests disable individual safety rules of the protocol, for mutation testing.
//
// Each rule that prevents data loss is a Guard, and the code that enforces
// the rule first checks whether the guard Holds:
//
//	if end.Offset < req.Offset && guard.FetchedEpoch.Holds() {
//		return diverging(end)
//	}
//
// A guard always holds, unless a test or an example has removed it to show what the rule is for. A
// test of a rule must fail when the rule's guard is removed; otherwise it does not test the rule.
//
// The check costs one atomic load and one predictable branch. A guard is removed for the whole
// process, so tests that remove guards do not run in parallel with others.
package guard

import "sync/atomic"

// A Guard is one rule of the protocol. Its number identifies the mutant that results from removing the guard, and
// never changes. The numbers 16, 19, 20 and 22 are reserved for rules that have no Holds check in the code.
type Guard uint8

// The guards of replication.
const (
	// TruncateByEpoch: a follower truncates its log where the epochs diverge, never at its
	// high watermark (KIP-101).
	TruncateByEpoch Guard = 1
	// EpochFallback: the response to a diverging fetch also names the epoch, and a follower that does not
	// have that epoch falls back to its newest earlier one (KIP-279).
	EpochFallback Guard = 2
	// LeaderEpoch: a fetch is rejected unless both sides are in the same leader epoch (KIP-320).
	LeaderEpoch Guard = 3
	// FetchedEpoch: a fetch names the epoch of the record before its offset, and the leader
	// compares it with its own (KIP-320, KIP-595).
	FetchedEpoch Guard = 4
	// MaximalISR: the high watermark waits for replicas that are only proposed to
	// join the ISR (KIP-497).
	MaximalISR Guard = 5
	// PastEpochStart: a replica joins the ISR only after it has reached the start of the
	// leader's epoch (KAFKA-7128).
	PastEpochStart Guard = 8
	// FetchedInEpoch: what a follower fetched in an earlier leader epoch does not
	// count in the current one.
	FetchedInEpoch Guard = 9
	// DivergingIsNoProgress: the leader does not count the offset of a diverging fetch as the follower's
	// progress (KAFKA-13141).
	DivergingIsNoProgress Guard = 10
	// AckAfterCommit: a produce request with acks=all is acknowledged only once the high watermark has passed the record.
	AckAfterCommit Guard = 12
	// MinISRAfterAppend: min.insync.replicas is checked again after the append.
	MinISRAfterAppend Guard = 13
	// ReadCommitted: consumers only read below the high watermark.
	ReadCommitted Guard = 14
	// StepDown: a leader stops serving once it knows of a newer epoch.
	StepDown Guard = 15
	// EpochReached: a leader does not report the end offset to clients until the high watermark has
	// reached the start of its epoch (KIP-207).
	EpochReached Guard = 21
	// Dedupe: a batch that an idempotent producer sends again is not appended again.
	Dedupe Guard = 18
	// DurableStart: a follower reports a log start offset to the leader only once that offset is durable on its disk.
	DurableStart Guard = 29
	// JoinAfterDeleteRecords: a replica joins the ISR only after it has deleted what the leader has deleted.
	JoinAfterDeleteRecords Guard = 30
)

// The guards of the coordinator.
const (
	// CompareAndSet: an AlterPartition is accepted only if it names the current partition epoch.
	CompareAndSet Guard = 6
	// BrokerEpoch: a broker joins the ISR only if its broker epoch is still the one that the
	// leader named in its request (KIP-903).
	BrokerEpoch Guard = 7
	// UncleanLeavesISR: a broker that may have lost records leaves every ISR and ELR, even as the
	// last member (KIP-966).
	UncleanLeavesISR Guard = 11
)

// The guards of groups.
const (
	// Generation: an offset commit must name the current generation of the group.
	Generation Guard = 17
	// JoinBarrier: a new generation starts only when every member has rejoined or
	// the rebalance timeout has passed.
	JoinBarrier Guard = 23
	// RespondAfterCommit: the group metadata records that a response depends on are committed
	// before the response is sent.
	RespondAfterCommit Guard = 24
	// SameGeneration: the next active coordinator continues with the generation that is committed.
	SameGeneration Guard = 25
	// PauseSessionExpiry: no member's session expires while the coordinator does not hear from the group coordinator.
	PauseSessionExpiry Guard = 26
	// OneMember: a repeated JoinGroup request is attributed to the same member.
	OneMember Guard = 27
	// OneInstance: a static member that comes back takes the place of its
	// previous process (KIP-345).
	OneInstance Guard = 28
	// ReplayBeforeResponse: the group coordinator relays a response only after it has
	// replayed the group metadata that the response reflects.
	ReplayBeforeResponse Guard = 31
	// FenceBeforeResponse: the group coordinator relays a response only after it has appended every
	// offset commit that it accepted under older group metadata.
	FenceBeforeResponse Guard = 32
	// LeadsBeforeResponse: the group coordinator relays a response only if it still leads the offsets partition
	// in the epoch in which it received the request.
	LeadsBeforeResponse Guard = 33
	// NoOpFirst: a new leader of an offsets partition serves groups only after a record of its
	// own epoch is committed.
	NoOpFirst Guard = 34
	// FetchCommitted: OffsetFetch returns a committed offset only once its record is
	// below the high watermark of the offsets partition.
	FetchCommitted Guard = 35
	// WaitInEpoch: a wait for the high watermark is bound to one leader epoch, so the high watermark of a later
	// epoch does not satisfy it (KAFKA-20634).
	WaitInEpoch Guard = 36
	// AppendInEpoch: an offset commit that was validated against the group metadata of one leader epoch is
	// not appended in another.
	AppendInEpoch Guard = 37
	// MembersOnly: an offset commit must name a member of the group.
	MembersOnly Guard = 38
	// RelayedByLeader: the coordinator accepts requests for a group only from the leader of the
	// group's partition, in its current epoch.
	RelayedByLeader Guard = 39
	// MemberLease: member leases are honoured. If the group coordinator has confirmed a member's membership on its own,
	// the member keeps its partitions for one session timeout: no assignment of a later generation is
	// relayed before then.
	MemberLease Guard = 40
	// BrokerLease: a group coordinator answers heartbeats and offset fetches on its own only while
	// its own broker session may still be valid.
	BrokerLease Guard = 41
	// RevokeFirst: a member of a consumer group owns a partition until it has confirmed the revocation (KIP-848).
	RevokeFirst Guard = 63
	// OneOwner: a member of a consumer group gets a partition of its target only when no other member owns it.
	OneOwner Guard = 64
	// MemberEpoch: a heartbeat must name the member's epoch, or the previous one if the last response was lost.
	MemberEpoch Guard = 65
	// CommitEpoch: an offset commit must name an epoch since which the member has owned the partition (KIP-1251).
	CommitEpoch Guard = 66
	// HeartbeatOrder: a relayed heartbeat has no effect after a later one of the same member.
	HeartbeatOrder Guard = 67
)

// The guards of transactions.
const (
	// ReadStable: a read_committed consumer reads only below the last stable offset.
	ReadStable Guard = 42
	// MarkerCommitted: a transaction holds the last stable offset until its marker is below the high
	// watermark.
	MarkerCommitted Guard = 43
	// AbortedInLaterSegments: the search for aborted transactions continues past the fetched segment,
	// since an abort marker may be in a later segment than its records.
	AbortedInLaterSegments Guard = 44
	// VerificationGuard: a transaction's first batch is appended only if no marker has been written
	// since the leader asked the transaction coordinator to verify the partition (KIP-890).
	VerificationGuard Guard = 45
	// VerificationGuardUnique: the verification guard of one attempt is not valid for an earlier attempt.
	VerificationGuardUnique Guard = 46
	// MarkerEpoch: with transaction version 2, a marker does not end an open transaction that has the marker's own
	// producer epoch, because that is already the next transaction (KIP-1228).
	MarkerEpoch Guard = 47
	// CoordinatorEpoch: a marker is rejected if a later transaction coordinator has already written one.
	CoordinatorEpoch Guard = 48
	// RespondAfterPrepare: a step of a transaction takes effect only when its record is committed.
	RespondAfterPrepare Guard = 49
	// FenceAborts: when a new producer takes over a transactional id, the id's open transaction is aborted first.
	FenceAborts Guard = 50
	// RetryLeaderlessMarkers: a partition without a leader gets its marker when it has one again.
	RetryLeaderlessMarkers Guard = 51
	// ResendMarkers: a new transaction coordinator resends the markers of transactions that are prepared to commit or abort.
	ResendMarkers Guard = 52
	// OffsetsPending: offsets that are committed in a transaction take effect only with its commit marker.
	OffsetsPending Guard = 53
	// StableOffsets: an OffsetFetch that requires stable offsets returns none that an open transaction may replace
	// (KIP-447).
	StableOffsets Guard = 54
)

// The guards of administration.
const (
	// AddedInSync: a reassignment completes only when every replica that it adds is in the ISR (KIP-455).
	AddedInSync Guard = 55
	// EpochOnRemoval: a leader epoch ends when a replica is removed, so that nothing that the replica
	// fetched before counts if it is added again.
	EpochOnRemoval Guard = 56
	// MinISRClearsELR: out-of-sync replicas stop being eligible leader replicas when min.insync.replicas falls to the
	// size of the ISR (KAFKA-16540).
	MinISRClearsELR Guard = 57
	// ConfigReachesLog: a change of a topic's configs is applied to its open logs.
	ConfigReachesLog Guard = 58
	// FollowerServesCommitted: a follower gives consumers only what is below its high watermark (KIP-392).
	FollowerServesCommitted Guard = 59
	// EffectBeforeThrottle: a request over its quota is carried out; it is the next one that waits (KIP-219).
	EffectBeforeThrottle Guard = 60
)

// The guards of the ZooKeeper servers.
const (
	// NewestConnection: a write is applied only if it arrives on its session's newest connection.
	NewestConnection Guard = 61
	// TouchSessionFirst: a ZooKeeper server responds to a client only while it can report the client's session as alive to
	// the active coordinator.
	TouchSessionFirst Guard = 62
)

// GatewayAcksAll is the guard of the RocketMQ gateway, which writes messages with acks=all.
const GatewayAcksAll Guard = 93

var names = [...]string{
	TruncateByEpoch:        "truncate by epoch",
	EpochFallback:          "step back by epoch",
	LeaderEpoch:            "leader epoch on fetch",
	FetchedEpoch:           "last fetched epoch on fetch",
	MaximalISR:             "maximal ISR",
	CompareAndSet:          "compare-and-set on the partition epoch",
	BrokerEpoch:            "broker epoch of a joining replica",
	PastEpochStart:         "join past the epoch's start",
	FetchedInEpoch:         "fetched in this epoch",
	DivergingIsNoProgress:  "a diverging fetch is no progress",
	UncleanLeavesISR:       "an unclean restart leaves the ISR",
	AckAfterCommit:         "ack after commit",
	MinISRAfterAppend:      "min ISR after append",
	ReadCommitted:          "read committed records only",
	StepDown:               "a leader steps down",
	Generation:             "generation of a commit",
	Dedupe:                 "no duplicate appends",
	EpochReached:           "end offset after the epoch's start",
	DurableStart:           "a reported log start is durable",
	JoinAfterDeleteRecords: "join with the leader's log start",
	JoinBarrier:            "join barrier",
	RespondAfterCommit:     "respond after group metadata is committed",
	SameGeneration:         "the same generation after a failover",
	PauseSessionExpiry:     "no session expiry without a group coordinator",
	OneMember:              "a join sent again is the same member's",
	OneInstance:            "one member per instance",
	ReplayBeforeResponse:   "respond after the replay",
	FenceBeforeResponse:    "respond after earlier offset commits",
	LeadsBeforeResponse:    "respond only while still leader",
	NoOpFirst:              "a record of the own epoch first",
	FetchCommitted:         "show committed offsets only",
	WaitInEpoch:            "wait in one leader epoch",
	AppendInEpoch:          "append in one leader epoch",
	MembersOnly:            "member of a commit",
	RelayedByLeader:        "relayed by the leader",
	MemberLease:            "a member lease is honoured",
	BrokerLease:            "no member leases after the broker session",
	RevokeFirst:            "a revocation is confirmed",
	OneOwner:               "only free partitions are assigned",
	MemberEpoch:            "member epoch of a heartbeat",
	CommitEpoch:            "member epoch of a commit",
	HeartbeatOrder:         "heartbeats in their order",

	ReadStable:              "read below the last stable offset",
	MarkerCommitted:         "stable after the marker is committed",
	AbortedInLaterSegments:  "aborted transactions of later segments",
	VerificationGuard:       "verification guard for the first batch",
	VerificationGuardUnique: "one verification guard per attempt",
	MarkerEpoch:             "a marker is newer than its transaction",
	CoordinatorEpoch:        "coordinator epoch of a marker",
	RespondAfterPrepare:     "respond after the decision is committed",
	FenceAborts:             "fencing aborts",
	RetryLeaderlessMarkers:  "a marker waits for a leader",
	ResendMarkers:           "markers again after a failover",
	OffsetsPending:          "offsets wait for their marker",
	StableOffsets:           "no offset that is about to be replaced",

	AddedInSync:             "complete with the added in sync",
	EpochOnRemoval:          "a new epoch when a replica goes",
	MinISRClearsELR:         "a smaller min ISR clears the ELR",
	ConfigReachesLog:        "configs reach open logs",
	FollowerServesCommitted: "a follower serves committed records only",
	EffectBeforeThrottle:    "throttle after the effect",

	OneLockHolder:         "one lock holder",
	AckNeedsLock:          "an acknowledgement needs the lock",
	StartPassesOnlyFinal:  "the start offset passes only final records",
	AckAfterStore:         "acknowledge after the state is stored",
	ShareLeaderEpoch:      "leader epoch of share state",
	ShareStateEpoch:       "state epoch of share state",
	CloseCountsAsDelivery: "a closed session counts as a delivery",
	LastAttemptAlone:      "the last attempt alone",
	StartStoredFirst:      "the first start offset is stored",
	ConfirmLeadership:     "confirm the leadership after the lease",

	CatchUpFirst:          "catch up before serving",
	CoordinatorAuthorizes: "the coordinator authorizes",
	RetryKeepsRights:      "a retry keeps its rights",

	NewestConnection:  "writes by the newest connection",
	TouchSessionFirst: "respond only to sessions reported alive",

	GatewayAcksAll: "the gateway writes with acks=all",
}

// removed says which guards do not hold.
var removed [256]atomic.Bool

// Holds reports whether the rule is in force.
func (g Guard) Holds() bool { return !removed[g].Load() }

// Remove disables the rule until restore is called.
func (g Guard) Remove() (restore func()) {
	removed[g].Store(true)
	return func() { removed[g].Store(false) }
}

func (g Guard) String() string {
	if int(g) < len(names) && names[g] != "" {
		return names[g]
	}
	return "unknown guard"
}
