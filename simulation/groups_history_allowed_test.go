package simulation_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/simulation"
)

func TestCheckAllowsInGroups(t *testing.T) {
	for name, build := range map[string]func(h *fakeGroupHistory){
		"a handover": func(h *fakeGroupHistory) {
			h.validStart()
			h.fetches(5, "ann-1")
			h.handsOver()
			h.commits("bob-1", 2, 10)
			h.fetches(10, "bob-1")
		},
		"an owner that exceeded its session timeout": func(h *fakeGroupHistory) {
			h.owns(ann, 1)
			h.heartbeatOK(ann)
			h.after(4 * time.Second)
			h.heartbeatOK(ann)
			h.after(5 * time.Second)
			h.owns(bob, 2)
		},
		"one that was told to rejoin, and did not in time": func(h *fakeGroupHistory) {
			h.owns(ann, 1)
			h.heartbeatOK(ann)
			h.after(4 * time.Second)
			h.toldToRejoin(ann)
			h.after(4 * time.Second)
			h.toldToRejoin(ann)
			h.after(2 * time.Second)
			h.owns(bob, 2)
		},
		"a member that takes in late what it was told": func(h *fakeGroupHistory) {
			h.heartbeatOK(bob)
			h.after(5 * time.Second)
			h.owns(ann, 2)
			h.believes(bob, 1)
		},
		"one that has ended": func(h *fakeGroupHistory) {
			h.owns(ann, 1)
			h.heartbeatOK(ann)
			h.Ended(ann)
			h.owns(bob, 2)
		},
		"the next process of a static member": func(h *fakeGroupHistory) {
			h.owns(staticOwner("till-1"), 1)
			h.heartbeatOK(staticOwner("till-1"))
			h.owns(staticOwner("till-2"), 1)
		},
		"the same owner in the next generation": func(h *fakeGroupHistory) {
			h.owns(ann, 1)
			h.heartbeatOK(ann)
			h.owns(ann, 2)
		},
		"an unacknowledged commit that shows up within its generation": func(h *fakeGroupHistory) {
			h.validStart()
			h.delivers(5, 10)
			lost := h.sends("ann-1", 1, 7)
			h.fetches(5, "ann-1")
			h.Ends(lost, simulation.Unknown, false)
			h.fetches(7, "ann-1")
		},
		"one that never does": func(h *fakeGroupHistory) {
			h.validStart()
			h.Ends(h.sends("ann-1", 1, 7), simulation.Unknown, false)
			h.handsOver()
			h.fetches(5, "ann-1")
		},
		"one that the next generation finds": func(h *fakeGroupHistory) {
			h.validStart()
			h.Ends(h.sends("ann-1", 1, 7), simulation.Unknown, false)
			h.handsOver()
			h.fetches(7, "ann-1")
		},
		"one that arrives after another": func(h *fakeGroupHistory) {
			h.validStart()
			h.delivers(5, 10)
			h.Ends(h.sends("ann-1", 1, 7), simulation.Unknown, true)
			h.commits("ann-1", 1, 8)
			h.fetches(7, "ann-1")
		},
		"an older one that is sent again": func(h *fakeGroupHistory) {
			h.validStart()
			h.delivers(5, 10)
			twice := h.sends("ann-1", 1, 7)
			h.Ends(twice, simulation.Acked, false)
			h.commits("ann-1", 1, 8)
			h.fetches(7, "ann-1")
		},
		"a fetch that was under way": func(h *fakeGroupHistory) {
			h.validStart()
			h.delivers(5, 10)
			began := h.Tick()
			h.commits("ann-1", 1, 8)
			h.fetchesSince(began, 5, "ann-1")
		},
		"a commit that is refused": func(h *fakeGroupHistory) {
			h.validStart()
			h.handsOver()
			h.Ends(h.sends("ann-1", 1, 7), simulation.Refused, true)
			h.fetches(5, "ann-1")
		},
		"a reset while the group is empty": func(h *fakeGroupHistory) {
			h.validStart()
			h.decided(event.GroupMemberLeft, map[string]any{"member": "ann-1"})
			h.Released(ann, []metadata.TopicPartition{orders})
			h.resets(2)
			h.fetches(2, "")
			h.forms(2, "bob-1")
			h.owns(bob, 2)
			h.commits("bob-1", 2, 3)
			h.fetches(3, "bob-1")
		},
		"the next process of a static member commits": func(h *fakeGroupHistory) {
			h.forms(1, "till-1")
			h.delivers(0, 5)
			h.replaces("till-1", "till-2")
			h.commits("till-2", 1, 5)
		},
		"more generations than were told of": func(h *fakeGroupHistory) {
			h.validStart()
			h.decided(event.Lost, nil)
			h.forms(7)
			h.commits("bob-1", 5, 5)
		},
	} {
		t.Run(name, func(t *testing.T) {
			h := newFakeGroupHistory()
			build(h)
			require.Empty(t, h.found())
		})
	}
}

// The assignment of a Stable group gives each partition one owner, or at most one in a cooperative group.
func TestCheckAssignment(t *testing.T) {
	bills := metadata.TopicPartition{Topic: "bills"}
	both := []metadata.TopicPartition{orders, bills}
	for _, c := range []struct {
		name        string
		given       map[string][]metadata.TopicPartition
		cooperative bool
		want        string
	}{
		{"all is owned", map[string][]metadata.TopicPartition{"ann": {bills}, "bob": {orders}}, false, ""},
		{"two owners", map[string][]metadata.TopicPartition{"ann": both, "bob": {orders}}, false, "two owners: orders-0 is assigned to ann and to bob in one generation of billing"},
		{"two cooperative owners", map[string][]metadata.TopicPartition{"ann": both, "bob": {orders}}, true, "two owners"},
		{"no owner", map[string][]metadata.TopicPartition{"ann": {bills}}, false, "no owner: of orders-0"},
		{"no cooperative owner yet", map[string][]metadata.TopicPartition{"ann": {bills}}, true, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			err := simulation.CheckAssignment(simulation.Group{Name: "billing", Cooperative: c.cooperative}, both, c.given)
			if c.want == "" {
				require.NoError(t, err)
				return
			}
			require.ErrorContains(t, err, c.want)
		})
	}
}
