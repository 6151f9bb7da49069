package invariant

import (
	"fmt"
	"maps"
	"slices"
)

// A Group is what was seen of one consumer group.
type Group struct {
	ID              string
	Kind            string // "classic", "consumer" or "share"; "" counts as classic
	State           string // as Kafka spells it
	Generation      int32  // or the group epoch
	AssignmentEpoch int32
	Leader          string // member id
	Members         []Member
	// Covered is true if every partition of the subscribed topics must have an owner. It is false for cooperative
	// rebalancing and for custom assignors, which may leave partitions unassigned.
	Covered bool
	// Partitions is the number of partitions of each topic that existed before the generation did.
	Partitions map[string]int
	Committed  []Committed
}

// A Member is a member of a group.
type Member struct {
	ID, Instance string
	Subscribed   []string           // nil if not known
	Owns         map[string][]int32 // including those that it is revoking
	// In a consumer group or share group:
	Epoch            int32
	Target, Revoking map[string][]int32
}

// Committed is a group's committed offset in a partition, with the highest value that it may have.
type Committed struct {
	Topic     string
	Partition int32
	Offset    int64
	Limit     int64 // the highest offset that any high watermark of the partition may have had
}

// CheckGroup returns every rule that a group breaks, each as an error that names the group.
func CheckGroup(g Group) []error {
	c := groupChecker{group: g}
	c.membership()
	c.checkOwners()
	if g.serverSide() {
		c.checkEpochs()
	}
	for _, o := range g.Committed {
		c.must(0 <= o.Offset && o.Offset <= o.Limit, "offset %d of %s-%d is committed, but the committed records end at %d", o.Offset, o.Topic, o.Partition, o.Limit)
	}
	return c.broken
}

func (g Group) serverSide() bool { return g.Kind == "consumer" || g.Kind == "share" }

type groupChecker struct {
	group  Group
	broken []error
}

func (c *groupChecker) must(ok bool, format string, args ...any) {
	if !ok {
		where := fmt.Sprintf("group %s, %s in generation %d: ", c.group.ID, c.group.State, c.group.Generation)
		c.broken = append(c.broken, fmt.Errorf(where+format, args...))
	}
}

func (c *groupChecker) membership() {
	ids, instances := map[string]bool{}, map[string]bool{}
	for _, m := range c.group.Members {
		c.must(!ids[m.ID], "%s is a member twice", m.ID)
		c.must(m.Instance == "" || !instances[m.Instance], "instance %s is a member twice", m.Instance)
		ids[m.ID], instances[m.Instance] = true, true
	}
	if len(ids) > 0 && !c.group.serverSide() {
		c.must(ids[c.group.Leader], "its leader %q is not a member", c.group.Leader)
	}
	switch c.group.State {
	case "Empty":
		c.must(len(ids) == 0, "it has %d members", len(ids))
	case "CompletingRebalance", "Assigning", "Reconciling", "Stable":
		c.must(len(ids) > 0, "it has no members")
	}
}

// checkOwners checks that no partition has two owners and, once the group is stable, that each has one.
func (c *groupChecker) checkOwners() {
	type place struct {
		topic     string
		partition int32
	}
	owner := map[place]string{}
	subscribed := map[string]bool{}
	for _, m := range c.group.Members {
		for _, topic := range slices.Sorted(maps.Keys(m.Owns)) {
			for _, partition := range m.Owns[topic] {
				at := place{topic, partition}
				c.must(owner[at] == "" || c.group.Kind == "share", "%s-%d belongs to %s and to %s", topic, partition, owner[at], m.ID)
				owner[at] = m.ID
			}
		}
		for _, topic := range m.Subscribed {
			subscribed[topic] = true
		}
	}
	if c.group.State != "Stable" || !c.group.Covered {
		return
	}
	for _, topic := range slices.Sorted(maps.Keys(subscribed)) {
		for partition := range int32(c.group.Partitions[topic]) {
			c.must(owner[place{topic, partition}] != "", "%s-%d has no owner", topic, partition)
		}
	}
}

// checkEpochs checks that no member is ahead of the target, that a consumer group's target gives each partition to one
// member, and that every member of a Stable consumer group has reached it.
func (c *groupChecker) checkEpochs() {
	g := c.group
	c.must(g.AssignmentEpoch <= g.Generation, "its target is for epoch %d", g.AssignmentEpoch)
	targeted := map[string]string{}
	for _, m := range g.Members {
		c.must(m.Epoch <= g.AssignmentEpoch, "%s has epoch %d, but the target is for epoch %d", m.ID, m.Epoch, g.AssignmentEpoch)
		if g.Kind == "share" {
			continue
		}
		for _, topic := range slices.Sorted(maps.Keys(m.Target)) {
			for _, partition := range m.Target[topic] {
				at := fmt.Sprintf("%s-%d", topic, partition)
				c.must(targeted[at] == "", "%s is in the targets of %s and of %s", at, targeted[at], m.ID)
				targeted[at] = m.ID
			}
		}
		reached := m.Epoch == g.Generation && len(m.Revoking) == 0 && maps.EqualFunc(m.Owns, m.Target, slices.Equal)
		c.must(g.State != "Stable" || reached, "%s has epoch %d and owns %v, but its target is %v", m.ID, m.Epoch, m.Owns, m.Target)
	}
}
