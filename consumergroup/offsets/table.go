package offsets

import (
	"maps"
	"slices"

	"github.com/brokersim/brokersim/metadata"
)

// A Table holds the newest commit of every group in every partition. Its zero value is empty. It is not
// safe for concurrent use.
type Table struct {
	groups map[string]*group
	open   map[int64][]*group // by producer id: the groups for which its transaction has committed
}

type group struct {
	commits commitMap
	pending map[int64]commitMap // by producer id: the commits that wait for the marker of its transaction
	last    int64               // offset of the newest record or marker that has changed commits
	exists  bool                // see Table.Exists
	kept    bool                // a GroupKept record is in force
}

type commitMap map[metadata.TopicPartition]storedCommit

// A storedCommit is a commit with the offset of its record.
type storedCommit struct {
	Commit
	record int64
}

func (g *group) empty() bool { return len(g.commits) == 0 && len(g.pending) == 0 }

// group returns a group of the table, which it adds if necessary.
func (t *Table) group(id string) *group {
	if t.groups == nil {
		t.groups, t.open = map[string]*group{}, map[int64][]*group{}
	}
	if t.groups[id] == nil {
		t.groups[id] = &group{commits: commitMap{}, last: -1}
	}
	return t.groups[id]
}

// Take applies a record to the table; offset is the record's offset in __consumer_offsets.
func (t *Table) Take(r Record, offset int64) {
	if r.Commit == nil && r.Kind != GroupKept && t.groups[r.Group] == nil {
		return
	}
	g := t.group(r.Group)
	g.last = max(g.last, offset)
	switch {
	case r.Kind != OffsetRecord:
		g.kept = r.Kind == GroupKept
	case r.Commit != nil:
		g.commits[r.TopicPartition] = storedCommit{*r.Commit, offset}
	default:
		delete(g.commits, r.TopicPartition)
		maps.DeleteFunc(g.pending, func(_ int64, pending commitMap) bool {
			delete(pending, r.TopicPartition)
			return len(pending) == 0
		})
	}
	// A group that no longer exists stays in the table, because its last tombstone may not be committed yet.
	g.exists = g.kept || !g.empty()
}

// Forget removes the groups that no longer exist and whose records are all
// below the offset committed.
func (t *Table) Forget(committed int64) {
	maps.DeleteFunc(t.groups, func(_ string, g *group) bool { return !g.exists && g.last < committed })
}

// Get returns a group's commit in a partition, and whether there is one.
func (t *Table) Get(group string, p metadata.TopicPartition) (Commit, bool) {
	g := t.groups[group]
	if g == nil {
		return Commit{}, false
	}
	c, ok := g.commits[p]
	return c.Commit, ok
}

// Last returns the offset of the newest record about the group, -1 if there is none. That record must be
// committed before the group's offsets are returned to a client.
func (t *Table) Last(group string) int64 {
	if g := t.groups[group]; g != nil {
		return g.last
	}
	return -1
}

// Has reports whether the group has a commit, if only in an open transaction.
func (t *Table) Has(group string) bool {
	g := t.groups[group]
	return g != nil && !g.empty()
}

// Exists reports whether the log shows that a group exists. A group begins with its first commit, even one whose
// transaction is then aborted. It ends with a GroupDeleted record, or with the tombstone of its last commit unless
// it is Kept. The second rule supports logs that have no GroupKept or GroupDeleted records.
func (t *Table) Exists(group string) bool {
	g := t.groups[group]
	return g != nil && g.exists
}

// Kept reports whether a group goes on existing when its last commit is deleted.
func (t *Table) Kept(group string) bool {
	g := t.groups[group]
	return g != nil && g.kept
}

// Groups returns the groups that have a commit (see Has), sorted.
func (t *Table) Groups() []string {
	return slices.DeleteFunc(t.Existing(), func(id string) bool { return !t.Has(id) })
}

// Existing returns the groups that exist, sorted.
func (t *Table) Existing() []string {
	var ids []string
	for id, g := range t.groups {
		if g.exists {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}

// Of returns a copy of all commits of a group.
func (t *Table) Of(group string) map[metadata.TopicPartition]Commit {
	g := t.groups[group]
	if g == nil {
		return nil
	}
	commits := make(map[metadata.TopicPartition]Commit, len(g.commits))
	for p, c := range g.commits {
		commits[p] = c.Commit
	}
	return commits
}

// Size returns the number of groups that have a commit, and the number of their commits.
func (t *Table) Size() (groups, commits int) {
	for _, g := range t.groups {
		if len(g.commits) > 0 {
			groups, commits = groups+1, commits+len(g.commits)
		}
	}
	return groups, commits
}

// SortedPartitions returns the keys of a map of partitions, sorted by topic and partition.
func SortedPartitions[V any](in map[metadata.TopicPartition]V) []metadata.TopicPartition {
	return slices.SortedFunc(maps.Keys(in), metadata.TopicPartition.Compare)
}
