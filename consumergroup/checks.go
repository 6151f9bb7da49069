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
func CheckCommit(md *Metadata, c Committer) error { return CheckCommitOf(md, c, nil) }

// CheckCommitOf is CheckCommit for a commit of the given partitions. A member of a consumer group may name an
// earlier epoch if it has owned all of them since then.
func CheckCommitOf(md *Metadata, c Committer, partitions []metadata.TopicIDPartition) error {
	switch {
	case md.serverSide():
		return checkServerSideCommit(md, c, partitions)
	case c.Generation < 0 && (md == nil || md.State == Empty):
		return nil // a simple consumer needs no group
	case md == nil:
		return fmt.Errorf("commit of %q: %w", c.MemberID, metadata.ErrGroupIDNotFound)
	case c.Generation < 0 && c.MemberID == "" && c.Instance == "":
		if c.Transactional {
			return nil
		}
		return fmt.Errorf("a commit without a member id, and the group is %v: %w", md.State, metadata.ErrUnknownMemberID)
	}
	if err := checkMember(md, c.MemberID, c.Instance); err != nil && guard.MembersOnly.Holds() {
		return err
	}
	if c.Generation != md.Generation && guard.Generation.Holds() {
		return illegalGeneration(c.MemberID, c.Generation, md.Generation)
	}
	if md.State == CompletingRebalance && !c.Transactional {
		return fmt.Errorf("generation %d is not assigned yet: %w", md.Generation, metadata.ErrRebalanceInProgress)
	}
	return nil
}

// CheckHeartbeat returns the result of a member's heartbeat from the group metadata that the group coordinator
// has replayed, for when the active coordinator is unavailable. Errors: ErrUnknownMemberID,
// ErrFencedInstanceID, ErrIllegalGeneration, ErrRebalanceInProgress.
func CheckHeartbeat(md *Metadata, h Heartbeat) error {
	if md.serverSide() {
		at, err := md.classicMember(h.MemberID, h.Instance, h.Generation)
		if err != nil {
			return err
		}
		return md.checkRejoin(&md.Members[at])
	}
	if err := checkMember(md, h.MemberID, h.Instance); err != nil {
		return err
	}
	if h.Generation != md.Generation {
		return illegalGeneration(h.MemberID, h.Generation, md.Generation)
	}
	if md.State == PreparingRebalance {
		return fmt.Errorf("generation %d is over: %w", md.Generation, metadata.ErrRebalanceInProgress)
	}
	return nil
}

// CheckDelete returns an error unless the group may be deleted:
// ErrNonEmptyGroup, ErrGroupIDNotFound.
func CheckDelete(md *Metadata) error {
	switch {
	case md == nil:
		return metadata.ErrGroupIDNotFound
	case md.State != Empty:
		return fmt.Errorf("the group is %v: %w", md.State, metadata.ErrNonEmptyGroup)
	}
	return nil
}

// CheckOffsetDelete returns an error unless single offsets of the group may be deleted:
// ErrNonEmptyGroup, ErrGroupIDNotFound. For a "consumer" group with members it returns nil, but
// only offsets of topics that no member subscribes to may be deleted.
func CheckOffsetDelete(md *Metadata) error {
	switch {
	case md != nil && md.Type == ShareGroup:
		return fmt.Errorf("a share group has no committed offsets: %w", metadata.ErrGroupIDNotFound)
	case md != nil && md.ProtocolType == ConsumerProtocolType:
		return nil
	}
	return CheckDelete(md)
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
func LeavingMemberID(md *Metadata, who LeavingMember) string {
	switch {
	case who == LeavingMember{} || md != nil && md.Type == ShareGroup:
		return ""
	case who.MemberID == "":
		return md.instance(who.Instance)
	case checkMember(md, who.MemberID, who.Instance) != nil:
		return ""
	}
	return who.MemberID
}

func illegalGeneration(id string, named, current int32) error {
	return fmt.Errorf("%q is in generation %d, the group in %d: %w", id, named, current, metadata.ErrIllegalGeneration)
}

func (md *Metadata) hasMember(id string) bool { return md.find(id) >= 0 }

func (md *Metadata) instance(instance string) string {
	if md == nil {
		return ""
	}
	for i := range md.Members {
		if md.Members[i].Instance == instance {
			return md.Members[i].ID
		}
	}
	return ""
}
