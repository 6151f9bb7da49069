package offsets

import (
	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/metadata"
)

// Hold stores a record of a producer's open transaction as pending. It has no effect before End.
func (t *Table) Hold(r Record, offset, producerID int64) {
	if r.Commit == nil || !guard.OffsetsPending.Holds() {
		t.Take(r, offset)
		return
	}
	g := t.group(r.Group)
	g.exists = true
	if g.pending == nil {
		g.pending = map[int64]commitMap{}
	}
	if g.pending[producerID] == nil {
		g.pending[producerID] = commitMap{}
		t.open[producerID] = append(t.open[producerID], g)
	}
	g.pending[producerID][r.TopicPartition] = storedCommit{*r.Commit, offset}
}

// End applies the marker at an offset. A commit marker makes the producer's pending offsets take effect,
// except where the log already has a later record, because compaction will keep that one.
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

// Unstable returns the partitions for which the group has a pending commit in an open transaction.
func (t *Table) Unstable(group string) map[metadata.TopicPartition]bool {
	return t.UnstableExcept(group, func(metadata.TopicPartition, Commit) bool { return false })
}

// UnstableExcept is like Unstable, but ignores the commits whose topic is gone; see ExpiryCriteria.Gone.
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

// Taken returns the partitions for which the group has a commit, pending or not, that a tombstone would delete.
func (t *Table) Taken(group string) map[metadata.TopicPartition]bool {
	taken := t.Unstable(group)
	for p := range t.Of(group) {
		taken[p] = true
	}
	return taken
}
