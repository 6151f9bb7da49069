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
		"an owner that did not rejoin in time": func(h *fakeGroupHistory) {
			h.owns(ann, 1)
			h.heartbeatOK(ann)
			h.after(4 * time.Second)
			h.toldToRejoin(ann)
			h.after(4 * time.Second)
			h.toldToRejoin(ann)
			h.after(2 * time.Second)
			h.owns(bob, 2)
		},
		"a member that processes its assignment late": func(h *fakeGroupHistory) {
			h.heartbeatOK(bob)
			h.after(5 * time.Second)
			h.owns(ann, 2)
			h.believes(bob, 1)
		},
		"an owner that has exited": func(h *fakeGroupHistory) {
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
		"an unacknowledged commit that is fetched within its generation": func(h *fakeGroupHistory) {
			h.validStart()
			h.delivers(5, 10)
			lost := h.sends("ann-1", 1, 7)
			h.fetches(5, "ann-1")
			h.Ends(lost, simulation.Unknown, false)
			h.fetches(7, "ann-1")
		},
		"an unacknowledged commit that is never fetched": func(h *fakeGroupHistory) {
			h.validStart()
			h.Ends(h.sends("ann-1", 1, 7), simulation.Unknown, false)
			h.handsOver()
			h.fetches(5, "ann-1")
		},
		"an unacknowledged commit that the next generation fetches": func(h *fakeGroupHistory) {
			h.validStart()
			h.Ends(h.sends("ann-1", 1, 7), simulation.Unknown, false)
			h.handsOver()
			h.fetches(7, "ann-1")
		},
		"an unacknowledged commit that arrives after a newer one": func(h *fakeGroupHistory) {
			h.validStart()
			h.delivers(5, 10)
			h.Ends(h.sends("ann-1", 1, 7), simulation.Unknown, true)
			h.commits("ann-1", 1, 8)
			h.fetches(7, "ann-1")
		},
		"a retry that arrives after a newer commit": func(h *fakeGroupHistory) {
			h.validStart()
			h.delivers(5, 10)
			twice := h.sends("ann-1", 1, 7)
			h.Ends(twice, simulation.Acked, false)
			h.commits("ann-1", 1, 8)
			h.fetches(7, "ann-1")
		},
		"a fetch that was in flight": func(h *fakeGroupHistory) {
			h.validStart()
			h.delivers(5, 10)
			began := h.Tick()
			h.commits("ann-1", 1, 8)
			h.fetchesSince(began, 5, "ann-1")
		},
		"a rejected commit": func(h *fakeGroupHistory) {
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
		"generations whose events were lost": func(h *fakeGroupHistory) {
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
