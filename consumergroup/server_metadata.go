package consumergroup

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/brokersim/brokersim/metadata"
)

// A Type says which protocol a group uses. Consumer groups and share groups are server-side groups: the coordinator
// computes their assignment.
type Type byte

// The types. They are on disk, so new ones are only ever appended.
const (
	ClassicGroup  Type = iota // a client, the group leader, makes the assignment
	ConsumerGroup             // group.protocol=consumer (KIP-848); it may also have classic members
	ShareGroup                // members share partitions (KIP-932)
)

// String returns Kafka's name for the type.
func (t Type) String() string { return [...]string{Kind, "consumer", "share"}[t] }

// The member epochs with which a member leaves.
const (
	LeaveEpoch       int32 = -1
	StaticLeaveEpoch int32 = -2 // a static member intends to return, and keeps its partitions for one session
)

// A ServerSideMember is the part of a member's metadata that only server-side groups have. It is immutable.
type ServerSideMember struct {
	Epoch          int32
	Rack, Assignor string
	Topics         []string // the names that it subscribes to, sorted
	Regex          string   // it also subscribes to the topics that match; "" for none

	// Each list of partitions is sorted. A member owns those in Assigned and in Revoking.
	Target   []Partition // what it will have once it has reconciled
	Assigned []Partition // what it may consume
	Revoking []Partition // what it was told to give up, and has not confirmed yet

	previousEpoch int32 // the epoch that it still has if the last response was lost
	unreleased    bool  // another member still owns a part of Target
}

// Owned returns the sorted partitions that the member may be consuming: those in Assigned and in Revoking.
func (m *ServerSideMember) Owned() []Partition { return merge(m.Assigned, m.Revoking) }

// A Partition is a partition in the assignment of a server-side group.
type Partition struct {
	metadata.TopicIDPartition
	Name  string // of the topic
	Epoch int32  // the member epoch at which the member got it; 0 in a target
}

func (p Partition) compare(q Partition) int {
	if p.Topic == q.Topic {
		return cmp.Compare(p.Partition, q.Partition)
	}
	return cmp.Or(cmp.Compare(p.Name, q.Name), bytes.Compare(p.Topic[:], q.Topic[:]))
}

// ByTopic splits a sorted list into the partitions of each topic.
func ByTopic(list []Partition) (topics [][]Partition) {
	for len(list) > 0 {
		n := 1
		for n < len(list) && list[n].Topic == list[0].Topic && list[n].Name == list[0].Name {
			n++
		}
		topics, list = append(topics, list[:n]), list[n:]
	}
	return topics
}

// ByName returns the numbers of the partitions in a list, by the name of their topic.
func ByName(list []Partition) map[string][]int32 {
	numbers := map[string][]int32{}
	for _, p := range list {
		numbers[p.Name] = append(numbers[p.Name], p.Partition)
	}
	return numbers
}

func contains(list []Partition, p Partition) bool {
	_, ok := slices.BinarySearchFunc(list, p, Partition.compare)
	return ok
}

// isClassic reports whether a member of a consumer group uses JoinGroup, SyncGroup and Heartbeat.
func (m *Member) isClassic() bool { return len(m.Protocols) > 0 }

// reconciled reports whether a member has exactly its part of the group's newest target.
func (md *Metadata) reconciled(m *ServerSideMember) bool {
	return m.Epoch == md.AssignmentEpoch && len(m.Revoking) == 0 && !m.unreleased
}

// deriveState sets the state of a server-side group, which follows from the rest of its metadata.
func (md *Metadata) deriveState() {
	switch {
	case len(md.Members) == 0:
		md.State = Empty
	case md.Type == ShareGroup:
		md.State = Stable
	case md.Generation > md.AssignmentEpoch:
		md.State = Assigning
	case slices.ContainsFunc(md.Members, func(m Member) bool { return !md.reconciled(m.ServerSide) }):
		md.State = Reconciling
	default:
		md.State = Stable
	}
}

// A serverRecord is a record that can change a server-side group in place, which is much cheaper than a copy of a
// large group for each record. md must be a mutableCopy.
type serverRecord interface {
	Record
	edit(md *Metadata)
}

// MemberStored records a member of a server-side group that is new or has changed. Replaces is the id of the static
// member whose place it takes, or "".
type MemberStored struct {
	Replaces string
	Member   Member
}

// EpochRaised records that a server-side group needs a new target. Why and Member, the member that caused it or "",
// are only informational.
type EpochRaised struct {
	Epoch  int32
	Why    Reason
	Member string
	topics *subscribedTopics // nil if they have not changed
}

// TargetAssigned records the target for a group epoch. It holds only the members whose target has changed.
type TargetAssigned struct {
	Epoch    int32
	Assignor string
	changed  []memberTarget // in the order of the members
}

type memberTarget struct {
	id     string
	target []Partition
}

func (r MemberStored) edit(md *Metadata) {
	if i := md.find(cmp.Or(r.Replaces, r.Member.ID)); i >= 0 {
		md.Members[i] = r.Member
	} else {
		md.Members = append(md.Members, r.Member)
	}
}

func (r EpochRaised) edit(md *Metadata) {
	md.Generation = r.Epoch
	if r.topics != nil {
		md.topics = *r.topics
	}
}

func (r TargetAssigned) edit(md *Metadata) {
	md.AssignmentEpoch, md.Protocol = r.Epoch, r.Assignor
	changed := r.changed
	for i := 0; i < len(md.Members) && len(changed) > 0; i++ {
		if m := &md.Members[i]; m.ID == changed[0].id {
			next := *m.ServerSide
			next.Target = changed[0].target
			m.ServerSide, changed = &next, changed[1:]
		}
	}
}

func (r MembersRemoved) edit(md *Metadata) {
	md.Members = slices.DeleteFunc(md.Members, func(m Member) bool { return slices.Contains(r.Members, m.ID) })
}

// Replay edits a server-side group itself. These records have no effect on any other.
func (MemberStored) replay(md *Metadata) *Metadata   { return md }
func (EpochRaised) replay(md *Metadata) *Metadata    { return md }
func (TargetAssigned) replay(md *Metadata) *Metadata { return md }

// serverSide reports whether the group exists and is a consumer group or a share group.
func (md *Metadata) serverSide() bool { return md != nil && md.Type != ClassicGroup }

// Member returns the member with that id. md may be nil.
func (md *Metadata) Member(id string) (Member, bool) {
	if i := md.find(id); i >= 0 {
		return md.Members[i], true
	}
	return Member{}, false
}
