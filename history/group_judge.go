package history

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// Broken returns an error for every promise that was not kept, short enough for the message of a
// failed test. It may be called at any time; what is still under way is judged as it is.
func (g *Group) Broken() []error {
	g.mu.Lock()
	defer g.mu.Unlock()
	var broken []error
	say := func(format string, args ...any) { broken = append(broken, fmt.Errorf(format, args...)) }
	beliefs := map[topicPartition][]*belief{}
	for _, m := range g.members {
		for _, b := range m.owns {
			beliefs[b.place] = append(beliefs[b.place], b)
		}
	}
	partitions := g.partitions(beliefs)
	for _, at := range partitions {
		g.judgeOwners(beliefs[at], say)
		g.judgeCommits(at, beliefs[at], say)
		g.judgeBeginnings(at, beliefs[at], say)
		g.judgeDeliveries(at, say)
	}
	return broken
}

func (g *Group) partitions(beliefs map[topicPartition][]*belief) (partitions []topicPartition) {
	for at := range beliefs {
		partitions = append(partitions, at)
	}
	for at := range g.moves {
		if beliefs[at] == nil {
			partitions = append(partitions, at)
		}
	}
	slices.SortFunc(partitions, func(a, b topicPartition) int {
		return cmp.Or(cmp.Compare(a.topic, b.topic), cmp.Compare(a.partition, b.partition))
	})
	return partitions
}

type sayer func(format string, args ...any)

// judgeOwners finds members that own the same partition at the same time, or in the same
// generation.
func (g *Group) judgeOwners(beliefs []*belief, say sayer) {
	for i, a := range beliefs {
		for _, b := range beliefs[i+1:] {
			first, second := a, b
			if b.from < a.from {
				first, second = b, a
			}
			end, ends := g.end(first)
			switch {
			case first.member == second.member:
			case first.generation == second.generation && !g.replaced(first, second.began):
				say("%v was given to %s and to %s in generation %d", a.place, first.member.name, second.member.name, a.generation)
			case !ends || second.began.Before(end):
				say("%s (generation %d) owned %v still when %s (generation %d) did", first.member.name, first.generation, first.place, second.member.name, second.generation)
			}
		}
	}
}

// end returns when a belief ceased to count, if it did: the member was told so,
// ended, or lost its session.
func (g *Group) end(b *belief) (at time.Time, ends bool) {
	expired, dead := g.expired[b.id]
	if b.to == 0 || dead && expired.Before(b.ended) {
		return expired, dead
	}
	return b.ended, true
}

// replaced reports whether the member that holds a belief was gone at a moment, so that another
// process may have taken its place, as the next process of a static member does.
func (g *Group) replaced(b *belief, at time.Time) bool {
	expired, dead := g.expired[b.id]
	return dead && !expired.After(at) || !b.member.left.IsZero() && !b.member.left.After(at)
}

// judgeCommits finds commits that moved the offset back although their member
// did not own the partition.
func (g *Group) judgeCommits(at topicPartition, beliefs []*belief, say sayer) {
	moves := g.moves[at]
	for i, c := range moves {
		if c.by == nil || c.began == 0 || g.owned(c, beliefs) {
			continue
		}
		for _, before := range slices.Backward(moves[:i]) {
			if before.told < c.began { // the newest move that certainly came before
				if c.offset < before.offset {
					say("%s, who does not own %v, committed %d there after %d was committed", c.by.name, at, c.offset, before.offset)
				}
				break
			}
		}
	}
}

// owned reports whether the member of a commit owned the partition when it began the commit.
func (g *Group) owned(c move, beliefs []*belief) bool {
	return slices.ContainsFunc(beliefs, func(b *belief) bool {
		expired, dead := g.expired[b.id]
		return b.member == c.by && b.from < c.began && (b.to == 0 || c.began < b.to) && !(dead && expired.Before(c.at))
	})
}

// judgeBeginnings finds owners that were given again what had been committed before they became
// owners: a commit was forgotten. Nothing is wrong if the first record that an owner received had
// not been delivered before: that record may have been on its way.
func (g *Group) judgeBeginnings(at topicPartition, beliefs []*belief, say sayer) {
	for _, b := range beliefs {
		reached := int64(-1)
		for _, c := range g.moves[at] {
			if c.told < b.from {
				reached = c.offset
			} else if c.by == nil && (b.to == 0 || c.told < b.to) {
				reached = min(reached, c.offset) // the reset may have come before the first record
			}
		}
		if b.again && b.first < reached {
			say("%s began %v at offset %d in generation %d, though %d had been committed", b.member.name, at, b.first, b.generation, reached)
		}
	}
}

// judgeDeliveries finds records that were never delivered and never will be, because they are
// below a committed offset.
func (g *Group) judgeDeliveries(at topicPartition, say sayer) {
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
			say("%d records of %v below the committed offset %d were delivered to nobody, the first at offset %d", missing, at, to, example)
		}
	}
	for _, c := range g.moves[at] {
		if c.by == nil {
			check()
			from, to = c.offset, c.offset
		}
		to = max(to, c.offset)
	}
	check()
}
