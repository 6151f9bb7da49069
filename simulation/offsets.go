package simulation

import "github.com/brokersim/brokersim/metadata"

// A Commit is one offset that a client asked to commit. A request for several
// partitions yields one Commit for each.
type Commit struct {
	Group, Member string // Member is its id; "" for an administrator, who sets offsets back
	Generation    int32  // -1 for an administrator
	Place         metadata.TopicPartition
	Offset        int64
	Note          string // the offset metadata, which is unique to the request

	Began, Ended int // on the history's clock; Ended 0: the outcome is not known yet
	Outcome      Outcome
	// Lone says that the commit was sent only once, so that no retry of it can
	// arrive after its response.
	Lone bool
}

// An Outcome is the result of a commit, as far as its sender knows.
type Outcome int

// The outcomes of a commit.
const (
	Unknown Outcome = iota // it may have been carried out, or may still be
	Acked
	Refused // it was rejected: it was not carried out, and must never be
)

// A FetchedOffset is a fetched offset: a group's committed offset for a partition, as an OffsetFetch returned it.
type FetchedOffset struct {
	Group, Reader string
	Place         metadata.TopicPartition
	Offset        int64  // -1: nothing
	Note          string // of the commit
	Began, Ended  int
}

// groupHistory holds what the members of groups did and saw, and the groups' metadata.
type groupHistory struct {
	commits           []*Commit
	shown             []FetchedOffset
	knownOwners       map[groupPartition][]knownOwner
	generationKnownAt map[string]map[int32]int         // when a member first knew of a generation
	memberSeenAt      map[string]int                   // when a member id was first used
	deliveredAt       map[groupPartition]map[int64]int // when a record was first given to a member
	metadata          metadataByGroup
	epochs            map[groupMember]*memberEpochs
	acknowledgedAt    map[*Commit]moment
}

// Tick advances the history's clock and returns it.
func (h *History) Tick() int {
	defer h.tick()()
	return h.clock
}

// Commits records that commits are sent. Those of one request share their Note.
func (h *History) Commits(cs ...Commit) []*Commit {
	defer h.tick()()
	var begun []*Commit
	for _, c := range cs {
		c.Began = h.clock
		h.groups.noteEpoch(c.Group, memberEpoch{c.Member, c.Generation}, h.clock, false)
		begun = append(begun, &c)
	}
	h.groups.commits = append(h.groups.commits, begun...)
	return begun
}

// Ends records the outcome of a commit.
func (h *History) Ends(c *Commit, o Outcome, sentOnce bool) {
	defer h.tick()()
	c.Ended, c.Outcome, c.Lone = h.clock, o, sentOnce
	if o == Acked {
		if h.groups.acknowledgedAt == nil {
			h.groups.acknowledgedAt = map[*Commit]moment{}
		}
		h.groups.acknowledgedAt[c] = h.now()
	}
}

// Shows records a fetched offset, from an OffsetFetch response.
func (h *History) Shows(s FetchedOffset) {
	defer h.tick()()
	s.Ended = h.clock
	h.groups.shown = append(h.groups.shown, s)
}

// Delivered notes that a member of a group was given a record.
func (h *History) Delivered(group string, at metadata.TopicPartition, offset int64) {
	defer h.tick()()
	deliveredAt := innerMap(&h.groups.deliveredAt, groupPartition{group, at})
	if _, again := deliveredAt[offset]; !again {
		deliveredAt[offset] = h.clock
	}
}

// noteGeneration records that a member now knows of a generation.
func (h *History) noteGeneration(group string, generation int32) {
	knownAt := innerMap(&h.groups.generationKnownAt, group)
	if _, known := knownAt[generation]; !known {
		knownAt[generation] = h.clock
	}
}

// Meets records that a client now uses a member id.
func (h *History) Meets(member string) {
	defer h.tick()()
	if h.groups.memberSeenAt == nil {
		h.groups.memberSeenAt = map[string]int{}
	}
	if _, known := h.groups.memberSeenAt[member]; !known {
		h.groups.memberSeenAt[member] = h.clock
	}
}
