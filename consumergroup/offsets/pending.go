package offsets

import (
	"github.com/brokersim/brokersim/internal/guard"
	"github.com/brokersim/brokersim/metadata"
)

// Hold takes a record of a producer's open transaction. It counts for nothing before End.
func (t *Table) Hold(r Record, offset, producerID int64) {
	if r.Commit == nil || !guard.OffsetsPending.Holds() {
		t.Take(r, offset)
		return
	}
	g := t.group(r.Group)
	g.exists = true
	if g.pending == nil {
		g.pending = map[int64]places{}
	}
	if g.pending[producerID] == nil {
		g.pending[producerID] = places{}
		t.open[producerID] = append(t.open[producerID], g)
	}
	g.pending[producerID][r.TopicPartition] = written{*r.Commit, offset}
}

// End applies the marker at an offset. After a commit, what the producer's transaction holds counts,
// except where a later record is in the log already: that is the one that compaction will leave.
func (t *Table) End(m metadata.Marker, offset int64) {
	for _, g := range t.open[m.ID] {
		for p, c := range g.pending[m.ID] {
			if old, ok := g.commits[p]; m.Commit && (!ok || old.record < c.record) {
				g.commits[p], g.last = c, offset
			}
		}
		delete(g.pending, m.ID)
	}
	delete(t.open, m.ID)
}

// Unstable returns the places in which an open transaction has committed for the group.
func (t *Table) Unstable(group string) map[metadata.TopicPartition]bool {
	return t.UnstableExcept(group, func(metadata.TopicPartition, Commit) bool { return false })
}

// UnstableExcept is Unstable without the commits whose topic is gone; see Age.Gone.
func (t *Table) UnstableExcept(group string, gone func(metadata.TopicPartition, Commit) bool) map[metadata.TopicPartition]bool {
	unstable := map[metadata.TopicPartition]bool{}
	if g := t.groups[group]; g != nil {
		for _, pending := range g.pending {
			for p, c := range pending {
				if !gone(p, c.Commit) {
					unstable[p] = true
				}
			}
		}
	}
	return unstable
}

// Taken returns the places in which a tombstone would delete something of the group.
func (t *Table) Taken(group string) map[metadata.TopicPartition]bool {
	taken := t.Unstable(group)
	for p := range t.Of(group) {
		taken[p] = true
	}
	return taken
}
