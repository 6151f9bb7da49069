package page

import (
	"slices"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/observe/trace"
)

// This file takes the trace entries of share groups. Their start offsets are kept like committed offsets.

// locks says how many records of a share partition each member id holds. They are valid for one leader epoch.
type locks struct {
	epoch    int32
	held     map[string]int64
	inFlight []trace.Delivery
}

func (r *run) noteSettled(p *part, e *trace.Entry, ms float64) {
	m := message{Kind: settleMessage, Part: p.name, Broker: e.Broker, Client: e.Client, First: e.Next}
	r.traffic.count(m)
	if r.moveOffset(p, e.Group, happening{ms: ms, what: "final", client: e.Client, number: e.Next}) {
		r.tellMessage(p, m, ms)
	}
}

func (r *run) noteLocks(p *part, e *trace.Entry, ms float64) {
	if int64(e.Epoch) < toInt64(r.now.at("parts", p.name, "epoch")) {
		return // from a leader that has been replaced
	}
	if _, known := p.committed[e.Group]; !known && e.Locks != nil {
		r.setOffset(p, e.Group, commit{offset: e.Next, ms: ms})
	}
	r.traffic.changedLocks[groupPartition{e.Group, p}] = locks{e.Epoch, e.Locks, slices.Clone(e.InFlight)}
}

// addLockPatches adds the changes of the share partitions' locks to the patches of the groups.
func (r *run) addLockPatches(patches tree) {
	for at, l := range r.traffic.changedLocks {
		if r.now.at("parts", at.part.name) == nil || r.groupMetadata(at.group) == nil {
			continue
		}
		byName := tree{}
		for id, n := range l.held {
			if name := r.decodedGroup.names[id]; name != "" {
				byName[name] = n
			}
		}
		records := [][]any{}
		for _, d := range l.inFlight {
			records = append(records, []any{d.First, d.Last, d.State, d.Count, r.decodedGroup.names[d.Member]})
		}
		before, _ := r.now.at("groups", at.group, "locks", at.part.name).(tree)
		setAt(patches, diff(before, tree{"epoch": int64(l.epoch), "by": byName, "records": records}), at.group, "locks", at.part.name)
	}
	clear(r.traffic.changedLocks)
}

// foldArchived returns the patch that marks the records of a ShareArchived or ShareDeadLetters event, because the start
// offset will pass them like records that were processed. It marks at most maxNotable records of a partition.
func (s state) foldArchived(e brokersim.Event) tree {
	name, word, marks := partition(e.Topic, e.Part), "archived", tree{}
	first, _ := e.Data["first"].(int64)
	last, _ := e.Data["last"].(int64)
	if e.Data["records"] != last-first+1 || e.Data["error"] != nil || s.at("parts", name) == nil {
		return nil // the event does not say which of these offsets it is about, or nothing has changed
	}
	if e.Kind == event.ShareDeadLetters {
		word = "dead letter"
	}
	for offset := first; offset <= last && len(marks)+len(child(s["marks"], name)) < maxNotable; offset++ {
		marks[key(offset)] = word
	}
	return nest(marks, "marks", name)
}
