package consumergroup

import (
	"slices"
	"time"
)

// Kind is Kafka's name for the type of group in which a client, the group leader, makes the assignment.
const Kind = "classic"

// State is a stage in the life of a group.
type State byte

// The states. They are on disk, so new ones are only ever appended. Dead is reported to
// clients for a group that does not exist, and is never stored.
const (
	Empty               State = iota // no members; offsets may be kept
	PreparingRebalance               // members have to join
	CompletingRebalance              // a generation is formed and waits for its assignment
	Stable                           // every member can get its assignment
	Dead                             // there is no such group

	// These two are derived from the metadata of a consumer group, and are never stored.
	Assigning   // the group epoch has no target yet
	Reconciling // some member has not reached the target yet
)

var stateNames = [...]string{"Empty", "PreparingRebalance", "CompletingRebalance", "Stable", "Dead", "Assigning", "Reconciling"}

func (s State) String() string {
	if int(s) < len(stateNames) {
		return stateNames[s]
	}
	return "Unknown"
}

// Metadata is the committed metadata of one group; a nil *Metadata means that the group does not exist. It is
// immutable, so it may be shared: the active coordinator rebuilds a [Group] from it, and every
// broker uses it to validate offset commits.
type Metadata struct {
	State        State
	Generation   int32  // of every member; 0 if none was formed yet
	ProtocolType string // "consumer"; "" if the group never had members
	Protocol     string // chosen for the generation; "" without members
	Leader       string // the group leader's member id
	Since        int64  // when the generation was formed, in ms since 1970; while the group is Empty, its offsets expire by it
	Members      []Member

	// In a server-side group, Generation is the group epoch and Protocol the assignor. It has no Leader and no Since.
	Type            Type
	AssignmentEpoch int32 // the group epoch for which the members' targets were computed
	topics          subscribedTopics
}

// A Member is the committed metadata of a group member.
type Member struct {
	ID, Instance         string // Instance is "" for a dynamic member
	ClientID, ClientHost string
	SessionTimeout       time.Duration
	RebalanceTimeout     time.Duration
	Protocols            []Protocol // in the member's order of preference
	Assignment           string     // opaque; "" until the generation is Stable
	// ServerSide is nil in a classic group. In other groups Assignment is unused, and only classic members have
	// Protocols.
	ServerSide *ServerSideMember
}

// A Protocol is a way to assign partitions that a member supports, with the member's message to the
// group leader. Metadata is opaque; for the protocol type "consumer" it is a subscription.
type Protocol struct{ Name, Metadata string }

// An Assignment is what one member is assigned.
type Assignment struct{ Member, Bytes string }

// A Record is a group metadata record: one committed change of a group.
type Record interface {
	replay(*Metadata) *Metadata
	tag() byte
}

// GenerationFormed is a record that replaces all of a group's metadata. Every generation begins with one, and it also
// serves as the snapshot of a group of any type, and changes the type.
type GenerationFormed struct {
	Facts // the group's [Metadata]; the field keeps the former name of its type
}

// RebalanceStarted records that the generation has ended and members have to rejoin. Why and Member, the member
// that caused the rebalance or "", are only informational.
type RebalanceStarted struct {
	ProtocolType string
	Why          Reason
	Member       string
}

// AssignmentStored records the group leader's assignment, which makes the generation Stable.
type AssignmentStored struct{ Assignments []Assignment }

// StaticMemberReplaced records that a new process of a static member has taken its place. The old member id is fenced.
type StaticMemberReplaced struct {
	Old string
	New Member
}

// MembersRemoved records that Members are no longer in the group. Leader is the group leader among the
// rest. Why is only informational.
type MembersRemoved struct {
	Members []string
	Leader  string
	Why     Reason
}

// Replay returns the group metadata after some changes; md itself does not change. A change that contradicts
// md, which only happens if a disk returns wrong data, has no effect.
func Replay(md *Metadata, changes ...Record) *Metadata { return replay(md, nil, changes) }

// ReplayInPlace is [Replay] for a caller that shares neither md nor the changes. It may modify them, which saves a copy
// of all members.
func ReplayInPlace(md *Metadata, changes ...Record) *Metadata {
	if !md.serverSide() {
		return Replay(md, changes...)
	}
	return replay(md, md, changes)
}

// replay applies changes to md. edited is the metadata of a server-side group that it may modify, or nil.
func replay(md, edited *Metadata, changes []Record) *Metadata {
	for _, c := range changes {
		_, whole := c.(GenerationFormed)
		if whole || !md.serverSide() {
			md = c.replay(md)
		} else if c, ok := c.(serverRecord); ok {
			if md != edited {
				edited = mutableCopy(md)
			}
			md = edited
			c.edit(md)
		}
	}
	if edited != nil {
		edited.deriveState()
	}
	return md
}

// SnapshotRecords returns a snapshot of md: the records that rebuild it from nothing.
func SnapshotRecords(md *Metadata) []Record {
	if md == nil {
		return nil
	}
	return []Record{GenerationFormed{*md}}
}

func (r GenerationFormed) replay(*Metadata) *Metadata { return &r.Facts }

func (r RebalanceStarted) replay(md *Metadata) *Metadata {
	next := mutableCopy(md)
	next.State, next.ProtocolType = PreparingRebalance, r.ProtocolType
	return next
}

func (r AssignmentStored) replay(md *Metadata) *Metadata {
	next := mutableCopy(md)
	if next.State != CompletingRebalance {
		return md
	}
	next.State = Stable
	given := make(map[string]string, len(r.Assignments))
	for _, a := range r.Assignments {
		given[a.Member] = a.Bytes
	}
	for i := range next.Members {
		next.Members[i].Assignment = given[next.Members[i].ID]
	}
	return next
}

func (r StaticMemberReplaced) replay(md *Metadata) *Metadata {
	next := mutableCopy(md)
	i := next.find(r.Old)
	if i < 0 {
		return md
	}
	next.Members[i] = r.New
	if next.Leader == r.Old {
		next.Leader = r.New.ID
	}
	return next
}

func (r MembersRemoved) replay(md *Metadata) *Metadata {
	next := mutableCopy(md)
	if len(next.Members) == 0 {
		return md
	}
	next.Members = slices.DeleteFunc(next.Members, func(m Member) bool { return slices.Contains(r.Members, m.ID) })
	next.Leader = r.Leader
	return next
}

// mutableCopy returns a copy of the group metadata that may be modified. If md is nil, it returns an empty group.
func mutableCopy(md *Metadata) *Metadata {
	if md == nil {
		return &Metadata{}
	}
	next := *md
	next.Members = slices.Clone(md.Members)
	return &next
}

// SessionTimeout returns the session timeout of a member of the group, 0 if there is no such member.
func SessionTimeout(md *Metadata, member string) time.Duration {
	if i := md.find(member); i >= 0 {
		return md.Members[i].SessionTimeout
	}
	return 0
}

// LeaseDuration returns the duration of a member lease: how long a member may rely on its partitions after the group
// coordinator has confirmed the membership without the active coordinator. It is the session timeout, or the
// rebalance timeout if that is shorter, because a rebalance may have begun, and a member revokes its partitions
// when it rejoins. It is 0 if there is no such member.
func LeaseDuration(md *Metadata, member string) time.Duration {
	i := md.find(member)
	if i < 0 {
		return 0
	}
	if m := &md.Members[i]; m.ServerSide != nil && !m.isClassic() && len(m.ServerSide.Revoking) == 0 {
		return m.SessionTimeout // Its rebalance timeout cannot begin without a request of its own.
	}
	return min(md.Members[i].SessionTimeout, md.Members[i].RebalanceTimeout)
}

// KnowsGeneration reports whether a member certainly knows the group's current generation. A dynamic
// member does, because it joined it. A static one may be in a generation without knowing it.
func KnowsGeneration(md *Metadata, member string) bool {
	i := md.find(member)
	return i >= 0 && md.Members[i].Instance == "" && md.State != PreparingRebalance
}

// find returns the index of a member, -1 if there is none with that id.
func (md *Metadata) find(id string) int {
	if md == nil {
		return -1
	}
	for i := range md.Members {
		if md.Members[i].ID == id {
			return i
		}
	}
	return -1
}
