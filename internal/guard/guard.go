// Package guard makes it possible to take away single rules of the protocol.
//
// Each rule that stands between the cluster and lost data is a Guard, and the code that enforces
// the rule first asks whether the guard Holds:
//
//	if end.Offset < req.Offset && guard.FetchedEpoch.Holds() {
//		return diverging(end)
//	}
//
// A guard always holds, unless a test or an example has removed it to show what the rule is for. A
// test that passes without its guard proves nothing.
//
// Asking costs one load and one branch that is always predicted. A guard is removed for the whole
// process, so tests that remove guards do not run in parallel with others.
package guard

import "sync/atomic"

// A Guard is one rule of the protocol. Its number is that of the mutant that results from removing
// the guard, and never changes. 16, 19, 20 and 22 are taken, by rules that no code asks for.
type Guard uint8

// The guards of replication.
const (
	// TruncateByEpoch: a follower truncates its log where the epochs diverge, never at its
	// high watermark (KIP-101).
	TruncateByEpoch Guard = 1
	// StepBack: the answer to a diverging fetch also names the epoch, and a follower that does not
	// know that epoch steps back to the newest one below it that it has (KIP-279).
	StepBack Guard = 2
	// LeaderEpoch: a fetch is refused unless both sides are in the same leader epoch (KIP-320).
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
	// DivergingIsNoProgress: a diverging fetch does not show how far the follower
	// has come (KAFKA-13141).
	DivergingIsNoProgress Guard = 10
	// AckAfterCommit: acks=all is answered once the high watermark has passed the record.
	AckAfterCommit Guard = 12
	// MinISRAfterAppend: min.insync.replicas is checked again after the append.
	MinISRAfterAppend Guard = 13
	// ReadCommitted: consumers only read below the high watermark.
	ReadCommitted Guard = 14
	// StepDown: a leader stops serving once it knows of a newer epoch.
	StepDown Guard = 15
	// EpochReached: clients are not told the end of a partition until the high watermark has
	// reached the start of the leader's epoch (KIP-207).
	EpochReached Guard = 21
	// Dedupe: a batch that an idempotent producer sends again is not appended again.
	Dedupe Guard = 18
	// DurableStart: a follower reports no log start to the leader that its disk could forget.
	DurableStart Guard = 29
	// JoinTrimmed: a replica joins the ISR only after it has deleted what the leader has deleted.
	JoinTrimmed Guard = 30
)

// The guards of the coordinator.
const (
	// CompareAndSet: an AlterPartition is accepted only if it names the current partition epoch.
	CompareAndSet Guard = 6
	// BrokerEpoch: a broker joins the ISR only under the registration that the
	// leader meant (KIP-903).
	BrokerEpoch Guard = 7
	// UncleanLeavesISR: a broker that may have lost records leaves every ISR and ELR, even as the
	// last member (KIP-966).
	UncleanLeavesISR Guard = 11
)

// The guards of groups.
const (
	// Generation: an offset commit must name the current generation of the group.
	Generation Guard = 17
	// JoinBarrier: a generation is formed only when every member has rejoined or
	// has run out of time to.
	JoinBarrier Guard = 23
	// AnswerAfterFact: everything that an answer shows of a group is committed
	// before the answer is sent.
	AnswerAfterFact Guard = 24
	// SameGeneration: the next active coordinator continues with the generation that is committed.
	SameGeneration Guard = 25
	// StandStill: no session ends while the group's broker is silent.
	StandStill Guard = 26
	// OneMember: a join that is sent again belongs to the same member.
	OneMember Guard = 27
	// OneInstance: a static member that comes back takes the place of its
	// previous process (KIP-345).
	OneInstance Guard = 28
	// ReplayBeforeAnswer: the group's broker passes on an answer only after it has
	// replayed what the answer shows.
	ReplayBeforeAnswer Guard = 31
	// FenceBeforeAnswer: the group's broker passes on an answer only after it has appended every
	// commit that older facts allowed.
	FenceBeforeAnswer Guard = 32
	// LeadsBeforeAnswer: the group's broker passes on an answer only if it still leads in the epoch
	// in which it was asked.
	LeadsBeforeAnswer Guard = 33
	// NoOpFirst: a new leader of an offsets partition serves groups only after a record of its
	// own epoch is committed.
	NoOpFirst Guard = 34
	// FetchCommitted: committed offsets are shown only once their records are
	// committed in the log, too.
	FetchCommitted Guard = 35
	// WaitInEpoch: waiting for the high watermark means waiting for that of one
	// leader epoch (KAFKA-20634).
	WaitInEpoch Guard = 36
	// AppendInEpoch: a commit that was allowed by the facts of one leadership is
	// not appended in another.
	AppendInEpoch Guard = 37
	// MembersOnly: an offset commit must name a member of the group.
	MembersOnly Guard = 38
	// RelayedByLeader: the coordinator accepts requests for a group only from the leader of the
	// group's partition, in its current epoch.
	RelayedByLeader Guard = 39
	// PromiseKept: if the group's broker has told a member by itself that it still belongs to the
	// group, the member keeps its partitions for the length of its session: no assignment of a
	// later generation is passed on before that.
	PromiseKept Guard = 40
	// OwnSession: a group's broker answers heartbeats and shows offsets by itself only as long as
	// its own session may last.
	OwnSession Guard = 41
)

// The guards of transactions.
const (
	// ReadStable: a read_committed consumer only reads below the first transaction that is not decided.
	ReadStable Guard = 42
	// MarkerCommitted: a transaction holds the last stable offset until its marker is below the high
	// watermark.
	MarkerCommitted Guard = 43
	// AbortedInLaterSegments: the search for aborted transactions goes on behind the segment that is
	// fetched, since a marker may be in a later one than its records.
	AbortedInLaterSegments Guard = 44
	// Ticket: a transaction's first batch is appended only if no marker has come since the id's broker
	// was asked (KIP-890).
	Ticket Guard = 45
	// TicketUnique: the ticket of one attempt does not serve for an earlier one.
	TicketUnique Guard = 46
	// MarkerEpoch: a marker of TV2 does not end an open transaction of its own epoch, which is the
	// next one (KIP-1228).
	MarkerEpoch Guard = 47
	// CoordinatorEpoch: a marker is refused if a later broker of the id has written one.
	CoordinatorEpoch Guard = 48
	// AnswerAfterPrepare: a step of a transaction takes effect only when its record is committed.
	AnswerAfterPrepare Guard = 49
	// FenceAborts: whoever takes over a transactional id has its open transaction aborted first.
	FenceAborts Guard = 50
	// MarkLeaderless: a partition without a leader gets its marker when it has one again.
	MarkLeaderless Guard = 51
	// MarkAgain: the next broker of an id sends the markers of a transaction that is decided.
	MarkAgain Guard = 52
	// OffsetsPending: offsets that are committed in a transaction count from its commit marker on.
	OffsetsPending Guard = 53
	// StableOffsets: whoever asks for stable offsets is told none that an open transaction may replace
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
	// MinISRClearsELR: who is out of sync ceases to be eligible when min.insync.replicas falls to the size
	// of the ISR (KAFKA-16540).
	MinISRClearsELR Guard = 57
	// ConfigReachesLog: a change of a topic's configs is applied to its open logs.
	ConfigReachesLog Guard = 58
	// FollowerServesCommitted: a follower gives consumers only what is below its high watermark (KIP-392).
	FollowerServesCommitted Guard = 59
	// EffectBeforeThrottle: a request over its quota is carried out; it is the next one that waits (KIP-219).
	EffectBeforeThrottle Guard = 60
)

// The guards of the doors for ZooKeeper's clients.
const (
	// NewestAttachment: a write counts only if it comes by its session's newest connection.
	NewestAttachment Guard = 61
	// VouchFirst: a client is answered only while the active coordinator hears that it lives.
	VouchFirst Guard = 62
)

var names = [...]string{
	TruncateByEpoch:       "truncate by epoch",
	StepBack:              "step back by epoch",
	LeaderEpoch:           "leader epoch on fetch",
	FetchedEpoch:          "last fetched epoch on fetch",
	MaximalISR:            "maximal ISR",
	CompareAndSet:         "compare-and-set on the partition epoch",
	BrokerEpoch:           "broker epoch of who joins",
	PastEpochStart:        "join past the epoch's start",
	FetchedInEpoch:        "fetched in this epoch",
	DivergingIsNoProgress: "a diverging fetch is no progress",
	UncleanLeavesISR:      "an unclean restart leaves the ISR",
	AckAfterCommit:        "ack after commit",
	MinISRAfterAppend:     "min ISR after append",
	ReadCommitted:         "read committed records only",
	StepDown:              "a leader steps down",
	Generation:            "generation of a commit",
	Dedupe:                "no duplicate appends",
	EpochReached:          "end offset after the epoch's start",
	DurableStart:          "a told log start is durable",
	JoinTrimmed:           "join with the leader's log start",
	JoinBarrier:           "join barrier",
	AnswerAfterFact:       "answer after the fact",
	SameGeneration:        "the same generation after a failover",
	StandStill:            "sessions stand still",
	OneMember:             "a join sent again is the same member's",
	OneInstance:           "one member per instance",
	ReplayBeforeAnswer:    "answer after the replay",
	FenceBeforeAnswer:     "answer after the commits before it",
	LeadsBeforeAnswer:     "answer of who still leads",
	NoOpFirst:             "a record of the own epoch first",
	FetchCommitted:        "show committed offsets only",
	WaitInEpoch:           "wait in one leader epoch",
	AppendInEpoch:         "append in one leader epoch",
	MembersOnly:           "member of a commit",
	RelayedByLeader:       "relayed by the leader",
	PromiseKept:           "a promise to a member is kept",
	OwnSession:            "no promises after the own session",

	ReadStable:             "read below the last stable offset",
	MarkerCommitted:        "stable after the marker is committed",
	AbortedInLaterSegments: "aborted transactions of later segments",
	Ticket:                 "a ticket for the first batch",
	TicketUnique:           "a ticket of the own attempt",
	MarkerEpoch:            "a marker is newer than its transaction",
	CoordinatorEpoch:       "coordinator epoch of a marker",
	AnswerAfterPrepare:     "answer after the decision is committed",
	FenceAborts:            "fencing aborts",
	MarkLeaderless:         "a marker waits for a leader",
	MarkAgain:              "markers again after a failover",
	OffsetsPending:         "offsets wait for their marker",
	StableOffsets:          "no offset that is about to be replaced",

	AddedInSync:             "complete with the added in sync",
	EpochOnRemoval:          "a new epoch when a replica goes",
	MinISRClearsELR:         "a smaller min ISR clears the ELR",
	ConfigReachesLog:        "configs reach open logs",
	FollowerServesCommitted: "a follower serves committed records only",
	EffectBeforeThrottle:    "throttle after the effect",

	NewestAttachment: "writes by the newest connection",
	VouchFirst:       "answer who is vouched for",
}

// removed has the bits of the guards that do not hold. So no guard has a number above 63.
var removed atomic.Uint64

// Holds reports whether the rule is in force.
func (g Guard) Holds() bool { return removed.Load()&(1<<g) == 0 }

// Remove takes away the rule until restore is called.
func (g Guard) Remove() (restore func()) {
	removed.Or(1 << g)
	return func() { removed.And(^uint64(1 << g)) }
}

func (g Guard) String() string {
	if int(g) < len(names) && names[g] != "" {
		return names[g]
	}
	return "unknown guard"
}
