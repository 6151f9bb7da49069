package consumergroup

import (
	"fmt"

	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/metadata"
)

// A Committer identifies the sender of an offset commit.
type Committer struct {
	MemberID, Instance string
	// Generation is -1 for a client that takes no part in the group: an
	// administrator, or a simple consumer.
	Generation int32
	// Transactional says that the commit is part of a transaction. Then it need not name a member, as
	// producers before KIP-447 could not, and is accepted while a generation waits for its assignment.
	Transactional bool
	// WithoutEpochs says that the version of the request is too old for member epochs.
	WithoutEpochs bool
}

// CheckCommit decides whether an offset commit may be appended, from the group metadata that the
// group coordinator has replayed. Call it under the lock that appends the commit. Errors:
//   - ErrGroupIDNotFound: there is no such group. Before version 9 of OffsetCommit, clients
//     get ErrIllegalGeneration instead.
//   - ErrUnknownMemberID, ErrFencedInstanceID, ErrIllegalGeneration: the client is not a member,
//     has been replaced, or is in another generation.
//   - ErrRebalanceInProgress: the generation is not assigned yet.
//   - ErrStaleMemberEpoch: a member of a consumer group names another epoch than its current one.
func CheckCommit(f *Metadata, c Committer) error { return CheckCommitOf(f, c, nil) }

// CheckCommitOf is CheckCommit for a commit of the given partitions. A member of a consumer group may name an
// earlier epoch if it has owned all of them since then.
func CheckCommitOf(f *Metadata, c Committer, partitions []metadata.TopicIDPartition) error {
	switch {
	case f.serverSide():
		return checkServerSideCommit(f, c, partitions)
	case c.Generation < 0 && (f == nil || f.State == Empty):
		return nil // a simple consumer needs no group
	case f == nil:
		return fmt.Errorf("commit of %q: %w", c.MemberID, metadata.ErrGroupIDNotFound)
	case c.Generation < 0 && c.MemberID == "" && c.Instance == "":
		if c.Transactional {
			return nil
		}
		return fmt.Errorf("a commit without a member id, and the group is %v: %w", f.State, metadata.ErrUnknownMemberID)
	}
	if err := checkMember(f, c.MemberID, c.Instance); err != nil && guard.MembersOnly.Holds() {
		return err
	}
	if c.Generation != f.Generation && guard.Generation.Holds() {
		return illegalGeneration(c.MemberID, c.Generation, f.Generation)
	}
	if f.State == CompletingRebalance && !c.Transactional {
		return fmt.Errorf("generation %d is not assigned yet: %w", f.Generation, metadata.ErrRebalanceInProgress)
	}
	return nil
}

// CheckHeartbeat returns the result of a member's heartbeat from the group metadata that the group coordinator
// has replayed, for when the active coordinator is unavailable. Errors: ErrUnknownMemberID,
// ErrFencedInstanceID, ErrIllegalGeneration, ErrRebalanceInProgress.
func CheckHeartbeat(f *Metadata, h Heartbeat) error {
	if f.serverSide() {
		at, err := f.classicMember(h.MemberID, h.Instance, h.Generation)
		if err != nil {
			return err
		}
		return f.checkRejoin(&f.Members[at])
	}
	if err := checkMember(f, h.MemberID, h.Instance); err != nil {
		return err
	}
	if h.Generation != f.Generation {
		return illegalGeneration(h.MemberID, h.Generation, f.Generation)
	}
	if f.State == PreparingRebalance {
		return fmt.Errorf("generation %d is over: %w", f.Generation, metadata.ErrRebalanceInProgress)
	}
	return nil
}

// CheckDelete returns an error unless the group may be deleted:
// ErrNonEmptyGroup, ErrGroupIDNotFound.
func CheckDelete(f *Metadata) error {
	switch {
	case f == nil:
		return metadata.ErrGroupIDNotFound
	case f.State != Empty:
		return fmt.Errorf("the group is %v: %w", f.State, metadata.ErrNonEmptyGroup)
	}
	return nil
}

// CheckOffsetDelete returns an error unless single offsets of the group may be deleted:
// ErrNonEmptyGroup, ErrGroupIDNotFound. For a "consumer" group with members it returns nil, but
// only offsets of topics that no member subscribes to may be deleted.
func CheckOffsetDelete(f *Metadata) error {
	switch {
	case f != nil && f.Type == ShareGroup:
		return fmt.Errorf("a share group has no committed offsets: %w", metadata.ErrGroupIDNotFound)
	case f != nil && f.ProtocolType == ConsumerProtocolType:
		return nil
	}
	return CheckDelete(f)
}

// ConsumerProtocolType is the protocol type of Kafka's consumers.
const ConsumerProtocolType = "consumer"

// A memberLookup finds the members of a group. Both the committed *Metadata and a running *classicGroup implement it.
type memberLookup interface {
	hasMember(id string) bool
	// instance returns the member id of a static member, "" if there is none.
	instance(instance string) string
}

// checkMember returns an error unless a request comes from a current member. For a static member
// the instance is checked too, because another process may have taken its place.
func checkMember(r memberLookup, id, instance string) error {
	if instance != "" {
		switch current := r.instance(instance); {
		case current == "":
			return fmt.Errorf("instance %q of %q: %w", instance, id, metadata.ErrUnknownMemberID)
		case current != id:
			return fmt.Errorf("instance %q is %q now, not %q: %w", instance, current, id, metadata.ErrFencedInstanceID)
		}
	}
	if !r.hasMember(id) {
		return fmt.Errorf("%q: %w", id, metadata.ErrUnknownMemberID)
	}
	return nil
}

// LeavingMemberID returns the id of the member that is to leave, from the group metadata that the group coordinator
// has replayed. It is "" if there is no such member. LeaveGroup does not apply to the members of a share group.
func LeavingMemberID(f *Metadata, who LeavingMember) string {
	switch {
	case who == LeavingMember{} || f != nil && f.Type == ShareGroup:
		return ""
	case who.MemberID == "":
		return f.instance(who.Instance)
	case checkMember(f, who.MemberID, who.Instance) != nil:
		return ""
	}
	return who.MemberID
}

func illegalGeneration(id string, named, current int32) error {
	return fmt.Errorf("%q is in generation %d, the group in %d: %w", id, named, current, metadata.ErrIllegalGeneration)
}

func (f *Metadata) hasMember(id string) bool { return f.find(id) >= 0 }

func (f *Metadata) instance(instance string) string {
	if f == nil {
		return ""
	}
	for i := range f.Members {
		if f.Members[i].Instance == instance {
			return f.Members[i].ID
		}
	}
	return ""
}
