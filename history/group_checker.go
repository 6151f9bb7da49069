package history

import (
	"fmt"
	"slices"
	"time"

	"github.com/brokersim/brokersim/internal/observe/consumption"
)

// Broken checks the history and returns an error for every violation, short enough for the message of a failed
// test. It may be called at any time; it checks what has been reported so far.
func (g *Group) Broken() []error {
	view, hasView := g.clusterView()
	clusterReports := hasView && len(consumption.Reporters(g)) > 0
	g.mu.Lock()
	defer g.mu.Unlock()
	var broken []error
	report := func(format string, args ...any) { broken = append(broken, fmt.Errorf(format, args...)) }
	ownerships := map[topicPartition][]*ownership{}
	for _, m := range g.members {
		for _, b := range m.owns {
			ownerships[b.partition] = append(ownerships[b.partition], b)
		}
	}
	partitions := g.partitions(ownerships)
	for _, at := range partitions {
		g.checkOwners(ownerships[at], report)
		g.checkCommits(at, ownerships[at], report)
		g.checkStartOffsets(at, ownerships[at], report)
		if !clusterReports { // otherwise checkProcessing does this, and knows which offsets hold no record
			g.checkDeliveries(at, report)
		}
	}
	if !hasView {
		view = g.reportedView()
	}
	return append(broken, g.checkProcessing(view)...)
}

func (g *Group) partitions(ownerships map[topicPartition][]*ownership) (partitions []topicPartition) {
	for at := range ownerships {
		partitions = append(partitions, at)
	}
	for at := range g.offsetChanges {
		if ownerships[at] == nil {
			partitions = append(partitions, at)
		}
	}
	slices.SortFunc(partitions, byTopicAndNumber)
	return partitions
}

type reportFunc func(format string, args ...any)

// checkOwners finds members that own the same partition at the same time, or in the same generation.
func (g *Group) checkOwners(ownerships []*ownership, report reportFunc) {
	for i, a := range ownerships {
		for _, b := range ownerships[i+1:] {
			first, second := a, b
			if b.from < a.from {
				first, second = b, a
			}
			end, ends := g.end(first)
			switch {
			case first.member == second.member:
			case first.generation == second.generation && !g.ownerWasGone(first, second.began):
				report("%v was given to %s and to %s in generation %d", a.partition, first.member.name, second.member.name, a.generation)
			case !ends || second.began.Before(end):
				report("%s (generation %d) still owned %v when %s (generation %d) did", first.member.name, first.generation, first.partition, second.member.name, second.generation)
			}
		}
	}
}

// end returns when an ownership ended, if it did: the partition was revoked, the member exited, or its session
// expired.
func (g *Group) end(b *ownership) (at time.Time, ends bool) {
	expired, dead := g.expired[b.id]
	if b.to == 0 || dead && expired.Before(b.ended) {
		return expired, dead
	}
	return b.ended, true
}

// ownerWasGone reports whether the member of an ownership had exited or expired by the given time. Another process may
// then have taken its place in the same generation, as a restarted static member does.
func (g *Group) ownerWasGone(b *ownership, at time.Time) bool {
	expired, dead := g.expired[b.id]
	return dead && !expired.After(at) || !b.member.left.IsZero() && !b.member.left.After(at)
}

// checkCommits finds commits that moved the offset back although their member did not own the partition.
func (g *Group) checkCommits(at topicPartition, ownerships []*ownership, report reportFunc) {
	offsetChanges := g.offsetChanges[at]
	for i, c := range offsetChanges {
		if c.by == nil || c.began == 0 || g.ownedAtCommit(c, ownerships) {
			continue
		}
		for _, before := range slices.Backward(offsetChanges[:i]) {
			if before.reported < c.began { // the newest change that certainly preceded the commit
				if c.offset < before.offset {
					report("%s, who does not own %v, committed %d there after %d was committed", c.by.name, at, c.offset, before.offset)
				}
				break
			}
		}
	}
}

// ownedAtCommit reports whether the member of a commit owned the partition when it began the commit.
func (g *Group) ownedAtCommit(c offsetChange, ownerships []*ownership) bool {
	return slices.ContainsFunc(ownerships, func(b *ownership) bool {
		expired, dead := g.expired[b.id]
		return b.member == c.by && b.from < c.began && (b.to == 0 || c.began < b.to) && !(dead && expired.Before(c.at))
	})
}

// checkStartOffsets finds lost commits: a new owner received records again that were below the offset committed
// before its assignment. A first record that had not been delivered before is allowed, because it may have been in
// flight.
func (g *Group) checkStartOffsets(at topicPartition, ownerships []*ownership, report reportFunc) {
	for _, b := range ownerships {
		reached := int64(-1)
		for _, c := range g.offsetChanges[at] {
			if c.reported < b.from {
				reached = c.offset
			} else if c.by == nil && (b.to == 0 || c.reported < b.to) {
				reached = min(reached, c.offset) // the reset may have come before the first record
			}
		}
		if b.redelivered && b.first < reached {
			report("%s began %v at offset %d in generation %d, though %d had been committed", b.member.name, at, b.first, b.generation, reached)
		}
	}
}

// checkDeliveries finds records that were never delivered and never will be, because they are below a committed
// offset.
func (g *Group) checkDeliveries(at topicPartition, report reportFunc) {
	from, to := int64(0), int64(0)
	check := func() {
		missing, example := 0, int64(0)
		for offset := from; offset < to; offset++ {
			if !g.read[at][offset] {
				if missing == 0 {
					example = offset
				}
				missing++
			}
		}
		if missing > 0 {
			report("%v: records below the committed offset %d were never delivered: %d in total, the first at offset %d", at, to, missing, example)
		}
	}
	for _, c := range g.offsetChanges[at] {
		if c.by == nil {
			check()
			from, to = c.offset, c.offset
		}
		to = max(to, c.offset)
	}
	check()
}
