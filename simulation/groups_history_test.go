package simulation_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/simulation"
)

// A fakeGroupHistory is a made-up history of the group "billing", which consumes orders-0. The
// partition has ten records, a to j.
type fakeGroupHistory struct {
	fakeHistory
	now  time.Time
	errs []error // errors that were found at once
}

func newFakeGroupHistory() *fakeGroupHistory {
	h := &fakeGroupHistory{now: time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)}
	for i, v := range records {
		h.put(v, int64(i))
	}
	h.reads("end", 0, records...)
	return h
}

var records = []string{"a", "b", "c", "d", "e", "f", "g", "h", "i", "j"}

// found returns every error.
func (h *fakeGroupHistory) found() []error {
	_, errs := h.Check()
	return append(h.errs, errs...)
}

func (h *fakeGroupHistory) note(err error) {
	if err != nil {
		h.errs = append(h.errs, err)
	}
}

func (h *fakeGroupHistory) decided(kind event.Kind, data map[string]any) {
	if data != nil {
		data["group"] = "billing"
	}
	h.note(h.Decided(event.Event{Kind: kind, Data: data}))
}

// forms records a generation with the members of the last one and with newcomers.
func (h *fakeGroupHistory) forms(generation int32, newcomers ...string) {
	for _, m := range newcomers {
		h.decided(event.GroupMemberJoined, map[string]any{"member": m})
	}
	h.decided(event.GroupGeneration, map[string]any{"generation": generation})
}

func (h *fakeGroupHistory) replaces(old, next string) {
	h.decided(event.GroupMemberReplaced, map[string]any{"old": old, "member": next})
	h.Meets(next)
}

// owner returns a MemberProcess with a session timeout of five seconds and a rebalance timeout of ten.
// staticOwner returns a process of the static member "till".
func owner(name string) simulation.MemberProcess {
	return simulation.MemberProcess{Group: "billing", Name: name, Session: 5 * time.Second, Rebalance: 10 * time.Second}
}

var ann, bob = owner("ann"), owner("bob")

func staticOwner(process string) simulation.MemberProcess {
	o := owner(process)
	o.Instance = "till"
	return o
}

// owns tells a member that it owns orders-0, and the member believes so at once.
func (h *fakeGroupHistory) owns(o simulation.MemberProcess, generation int32) {
	h.heartbeatOK(o)
	h.believes(o, generation)
}

// believes makes a member believe what it was told some time ago.
func (h *fakeGroupHistory) believes(o simulation.MemberProcess, generation int32) {
	h.note(h.Assigned(o, generation, []metadata.TopicPartition{orders}, h.now))
}

// heartbeatOK records a successful heartbeat, and toldToRejoin one that got REBALANCE_IN_PROGRESS.
func (h *fakeGroupHistory) heartbeatOK(o simulation.MemberProcess)  { h.Heard(o, h.now, true) }
func (h *fakeGroupHistory) toldToRejoin(o simulation.MemberProcess) { h.Heard(o, h.now, false) }

func (h *fakeGroupHistory) after(d time.Duration) { h.now = h.now.Add(d) }

// delivers gives records to members.
func (h *fakeGroupHistory) delivers(from, to int64) {
	for o := from; o < to; o++ {
		h.Delivered("billing", orders, o)
	}
}

func (h *fakeGroupHistory) sends(member string, generation int32, offset int64) *simulation.Commit {
	note := fmt.Sprintf("%s/%d", member, offset)
	return h.Commits(simulation.Commit{Group: "billing", Member: member, Generation: generation, Place: orders, Offset: offset, Note: note})[0]
}

// commits sends a commit once, and acknowledges it.
func (h *fakeGroupHistory) commits(member string, generation int32, offset int64) {
	h.Ends(h.sends(member, generation, offset), simulation.Acked, true)
}

func (h *fakeGroupHistory) resets(offset int64) { h.commits("", -1, offset) }

// fetches records that an OffsetFetch returned an offset. by is the member that committed it.
func (h *fakeGroupHistory) fetches(offset int64, by string) { h.fetchesSince(h.Tick(), offset, by) }

func (h *fakeGroupHistory) fetchesSince(began int, offset int64, by string) {
	note := ""
	if offset >= 0 {
		note = fmt.Sprintf("%s/%d", by, offset)
	}
	h.Shows(simulation.FetchedOffset{Group: "billing", Reader: "auditor", Place: orders, Offset: offset, Note: note, Began: began})
}

// validStart records a valid beginning: ann is alone in generation 1, and has processed five records.
func (h *fakeGroupHistory) validStart() {
	h.forms(1, "ann-1")
	h.owns(ann, 1)
	h.delivers(0, 5)
	h.commits("ann-1", 1, 5)
}

// handsOver continues after validStart: bob alone owns the partition, in generation 2.
func (h *fakeGroupHistory) handsOver() {
	h.Released(ann, []metadata.TopicPartition{orders})
	h.forms(2, "bob-1")
	h.owns(bob, 2)
	h.delivers(5, 10)
}

func TestCheckFindsInGroups(t *testing.T) {
	for _, c := range []struct {
		name, want string
		build      func(h *fakeGroupHistory)
	}{
		{"two members own a partition", "two owners: bob of billing is assigned orders-0, which ann has owned for 3s", func(h *fakeGroupHistory) {
			h.owns(ann, 1)
			h.after(3 * time.Second)
			h.heartbeatOK(ann)
			h.owns(bob, 2)
		}},
		{"a second owner just before the first session expires", "may keep it for another 1ms", func(h *fakeGroupHistory) {
			h.owns(ann, 1)
			h.heartbeatOK(ann)
			h.after(4 * time.Second)
			h.heartbeatOK(ann)
			h.after(5*time.Second - time.Millisecond)
			h.owns(bob, 2)
		}},
		{"a second owner while the first may still rejoin", "may keep it for another 1s", func(h *fakeGroupHistory) {
			h.owns(ann, 1)
			h.heartbeatOK(ann)
			h.after(time.Second)
			h.heartbeatOK(ann)
			h.after(4 * time.Second)
			h.toldToRejoin(ann)
			h.after(4 * time.Second)
			h.toldToRejoin(ann)
			h.after(time.Second)
			h.owns(bob, 2)
		}},
		{"two static members", "two owners", func(h *fakeGroupHistory) {
			h.owns(staticOwner("till-1"), 1)
			h.heartbeatOK(staticOwner("till-1"))
			h.owns(bob, 1)
		}},
		{"a commit of the previous generation", "late commit: orders-0 of billing: \"ann-1/7\" was sent by member ann-1 in generation 1 after that was known to have ended", func(h *fakeGroupHistory) {
			h.validStart()
			h.handsOver()
			h.commits("ann-1", 1, 7)
		}},
		{"an unacknowledged old commit, when a newer generation is known", "\"ann-1/7\" was sent by member ann-1 in generation 1 after that was known to have ended", func(h *fakeGroupHistory) {
			h.validStart()
			h.handsOver()
			h.sends("ann-1", 1, 7)
			h.fetches(7, "ann-1")
		}},
		{"an unacknowledged old commit, when the next owner has begun", "\"ann-1/7\" was sent by member ann-1 in generation 1 after that was known to have ended", func(h *fakeGroupHistory) {
			h.validStart()
			h.handsOver()
			h.fetches(5, "ann-1")
			h.sends("ann-1", 1, 7)
			h.fetches(7, "ann-1")
		}},
		{"an unacknowledged old commit, when the next owner has committed", "\"ann-1/7\" was sent by member ann-1 in generation 1 after that was known to have ended", func(h *fakeGroupHistory) {
			h.validStart()
			h.handsOver()
			h.commits("bob-1", 2, 8)
			h.sends("ann-1", 1, 7)
			h.fetches(7, "ann-1")
		}},
		{"an old commit after one of a generation that no member has reported", "and \"bob-1/8\" (member bob-1, generation 2, offset 8) both took effect", func(h *fakeGroupHistory) {
			h.validStart()
			h.delivers(5, 10)
			h.forms(2, "bob-1")
			h.commits("bob-1", 2, 8)
			h.commits("ann-1", 1, 7)
		}},
		{"a commit of a replaced static member", "late commit", func(h *fakeGroupHistory) {
			h.forms(1, "till-1")
			h.delivers(0, 5)
			h.replaces("till-1", "till-2")
			h.commits("till-1", 1, 5)
		}},
		{"a fetched offset that no client committed", "phantom commit: orders-0 of billing was fetched as 6 with the metadata \"ann-1/6\"", func(h *fakeGroupHistory) {
			h.validStart()
			h.fetches(6, "ann-1")
		}},
		{"a fetched offset that differs from its commit", "phantom commit", func(h *fakeGroupHistory) {
			h.validStart()
			h.Shows(simulation.FetchedOffset{Group: "billing", Reader: "auditor", Place: orders, Offset: 4, Note: "ann-1/5", Began: h.Tick()})
		}},
		{"an offset that is fetched before it is committed", "phantom commit", func(h *fakeGroupHistory) {
			h.validStart()
			h.delivers(5, 10)
			h.fetches(9, "ann-1")
			h.commits("ann-1", 1, 9)
		}},
		{"a rejected commit is fetched", "rejected commit: orders-0 of billing was fetched as 7", func(h *fakeGroupHistory) {
			h.validStart()
			h.Ends(h.sends("ann-1", 1, 7), simulation.Refused, true)
			h.fetches(7, "ann-1")
		}},
		{"a commit of a client that never joined", "commit of a non-member: orders-0 of billing: \"bob-1/5\" was accepted from bob-1", func(h *fakeGroupHistory) {
			h.validStart()
			h.commits("bob-1", 1, 5)
		}},
		{"a commit of a member that joined later", "commit of a non-member", func(h *fakeGroupHistory) {
			h.validStart()
			h.forms(2, "bob-1")
			h.commits("bob-1", 1, 5)
		}},
		{"a commit of a member that has left", "commit of a non-member", func(h *fakeGroupHistory) {
			h.validStart()
			h.decided(event.GroupMemberLeft, map[string]any{"member": "ann-1"})
			h.forms(2, "bob-1")
			h.commits("ann-1", 2, 5)
		}},
		{"all commits are lost", "lost commit: orders-0 of billing: auditor fetched \"nothing\" at -1, although \"ann-1/5\"", func(h *fakeGroupHistory) {
			h.validStart()
			h.fetches(-1, "")
		}},
		{"the newest commit is lost", "lost commit", func(h *fakeGroupHistory) {
			h.validStart()
			h.delivers(5, 10)
			h.commits("ann-1", 1, 8)
			h.fetches(5, "ann-1")
		}},
		{"an unacknowledged commit is lost after it was fetched", "lost commit", func(h *fakeGroupHistory) {
			h.validStart()
			h.sends("ann-1", 1, 7)
			h.fetches(7, "ann-1")
			h.fetches(5, "ann-1")
		}},
		{"a commit of the previous generation replaces a newer one", "lost commit", func(h *fakeGroupHistory) {
			h.validStart()
			lost := h.sends("ann-1", 1, 7)
			h.handsOver()
			h.commits("bob-1", 2, 10)
			h.Ends(lost, simulation.Unknown, false)
			h.fetches(7, "ann-1")
		}},
		{"a reset is undone by a commit that was in flight", "lost commit", func(h *fakeGroupHistory) {
			h.validStart()
			h.sends("ann-1", 1, 7)
			h.resets(2)
			h.fetches(7, "ann-1")
		}},
		{"a reset is lost", "lost commit", func(h *fakeGroupHistory) {
			h.validStart()
			h.resets(2)
			h.fetches(5, "ann-1")
		}},
		{"a commit beyond the end of the log", "beyond the end: orders-0 of billing is committed at 11, but its log ends at 10", func(h *fakeGroupHistory) {
			h.validStart()
			h.delivers(5, 10)
			h.commits("ann-1", 1, 11)
		}},
		{"a record that was never delivered", "not delivered: orders-0 of billing is committed at 7", func(h *fakeGroupHistory) {
			h.validStart()
			h.delivers(6, 10)
			h.commits("ann-1", 1, 7)
		}},
		{"a partition of which no record was delivered", "not delivered", func(h *fakeGroupHistory) {
			h.forms(1, "ann-1")
			h.commits("ann-1", 1, 5)
		}},
		{"a record that is delivered after the commit", "not delivered", func(h *fakeGroupHistory) {
			h.validStart()
			late := h.sends("ann-1", 1, 6)
			h.delivers(5, 10)
			h.Ends(late, simulation.Acked, true)
		}},
		{"a generation is skipped", "generation 3 of billing follows generation 1", func(h *fakeGroupHistory) {
			h.validStart()
			h.forms(3)
		}},
		{"a generation is repeated", "generation 1 of billing follows generation 1", func(h *fakeGroupHistory) {
			h.validStart()
			h.forms(1)
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			h := newFakeGroupHistory()
			c.build(h)
			require.Contains(t, fmt.Sprint(h.found()), c.want)
		})
	}
}
