package consumergroup

import (
	"slices"
	"time"
)

// checkRecord checks the change that one group metadata record made.
func (h *harness) checkRecord(before, after *Metadata) {
	switch f, b := after, before; {
	case f == nil, b == nil:
	case f.Generation < b.Generation:
		h.violation("generation %d follows %d", f.Generation, b.Generation)
	case f.State == CompletingRebalance && b.State != CompletingRebalance && f.Generation == b.Generation:
		h.violation("generation %d is formed twice", f.Generation)
	}
}

// checkMetadata checks the group metadata after an entry.
func (h *harness) checkMetadata() {
	f := h.committed
	switch {
	case f == nil:
		return
	case (f.State == Empty) != (len(f.Members) == 0) && f.State != PreparingRebalance:
		h.violation("%v with %d members", f.State, len(f.Members))
	case f.State == Stable && f.find(f.Leader) < 0:
		h.violation("stable without a leader")
	}
	ids, instances := map[string]bool{}, map[string]bool{}
	for _, m := range f.Members {
		if ids[m.ID] || m.Instance != "" && instances[m.Instance] {
			h.violation("two members are %s%s", m.ID, m.Instance)
		}
		ids[m.ID], instances[m.Instance] = true, true
		if _, ok := m.metadata(f.Protocol); !ok && f.State != PreparingRebalance && f.State != Empty {
			h.violation("%s does not know protocol %q", m.ID, f.Protocol)
		}
	}
	owners := map[string]string{}
	for _, m := range f.Members {
		for _, p := range partitions(m.Assignment) {
			if owners[p] != "" {
				h.violation("partition %s is %s's and %s's in generation %d", p, owners[p], m.ID, f.Generation)
			}
			owners[p] = m.ID
		}
	}
}

// check returns the invariants that do not hold after a step.
func (h *harness) check() []string {
	h.checkOwners()
	h.checkGroupState()
	for _, token := range h.waiting() {
		if c := h.calls[token]; !h.faultInjected && h.now.Sub(c.since) > h.maxWait() {
			h.violation("%s waits for %v", formatRequest(c), h.now.Sub(c.since))
		}
	}
	wrong := h.violations
	h.violations = nil
	return wrong
}

// maxWait returns how long any request may wait unless the clock is paused: the initial delay or the
// longest rebalance timeout, and a second more.
func (h *harness) maxWait() time.Duration {
	longest := h.config.InitialDelay
	for _, c := range h.clients {
		longest = max(longest, c.timeout)
	}
	return longest + time.Second
}

// checkOwners checks that no two live members believe that they own the same partition.
func (h *harness) checkOwners() {
	f := h.committed
	if f == nil {
		return
	}
	owners := map[string]*client{}
	for _, c := range h.clients {
		if i := f.find(c.id); i < 0 || c.instance != "" && c.generation != f.Generation {
			continue // not a member, or a static one that was not there when the generation was formed
		}
		for _, p := range c.owned {
			if other := owners[p]; other != nil {
				h.violation("%s and %s both work on partition %s", other.name, c.name, p)
			}
			owners[p] = c
		}
	}
}

// checkGroupState checks that the Group matches its committed metadata when no proposal is in flight.
func (h *harness) checkGroupState() {
	if h.group == nil || h.proposal != nil {
		return
	}
	g, f := h.group.current.(*classicGroup), h.committed
	if f == nil {
		if g.exists {
			h.violation("the group exists without committed metadata")
		}
		return
	}
	var known []string
	for _, m := range g.members {
		if m.committed {
			known = append(known, m.ID)
		}
	}
	var members []string
	for _, m := range f.Members {
		members = append(members, m.ID)
	}
	if g.state != f.State || g.generation != f.Generation || !slices.Equal(known, members) {
		h.violation("the group is %v %d %v, but its metadata says %v %d %v", g.state, g.generation, known, f.State, f.Generation, members)
	}
	if f.State != PreparingRebalance && g.leader != f.Leader {
		h.violation("the leader is %s, but the metadata says %s", g.leader, f.Leader)
	}
}
