package view

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/brokersim/brokersim/coordinator/znode"
	"github.com/brokersim/brokersim/metadata"
)

// A comparison finds the changes between two worlds. The deltas say where to look, so that an entry costs
// what it changes, not what there is.
type comparison struct {
	before, after world
	seen          map[string]bool // paths that have been compared
	changes       []znode.Change
}

func changesOf(before, after world, deltas []metadata.Delta) []znode.Change {
	c := comparison{before: before, after: after, seen: map[string]bool{}}
	if before.Term != after.Term || before.Active != after.Active {
		c.changed("/controller") // As in Kafka, each election writes it, even if the same node wins.
		c.below("/controller_epoch")
	}
	for _, d := range deltas {
		switch d := d.(type) {
		case metadata.PartitionChanged:
			c.partition(d.TopicIDPartition)
		case metadata.TopicCreated:
			c.topic(d.Topic.ID)
		case metadata.TopicDeleted:
			c.topic(d.ID)
			c.below("/admin")
		case metadata.PartitionsCreated:
			c.topic(d.Topic)
		case metadata.TopicConfigured:
			c.below("/config/topics/" + c.nameOf(d.ID))
		case metadata.QuotasChanged:
			c.quota(d.Entity)
		case metadata.GroupChanged:
			c.below("/consumers/" + escape(d.ID))
		default: // there are few brokers
			c.below("/brokers/ids")
			c.below("/config/brokers")
		}
	}
	return c.changes
}

func (c *comparison) nameOf(id metadata.UUID) string {
	return cmp.Or(c.after.Image.TopicByID(id), c.before.Image.TopicByID(id), new(metadata.Topic)).Name
}

func (c *comparison) topic(id metadata.UUID) {
	c.below("/config/topics/" + c.nameOf(id))
	c.below("/brokers/topics/" + c.nameOf(id))
}

// quota compares the path to one entity, and a subtree only if the subtree was created or deleted as a whole.
func (c *comparison) quota(of metadata.QuotaEntity) {
	path := "/config"
	for _, name := range quotaPath(of) {
		if path += "/" + name; c.before.find(path) == nil || c.after.find(path) == nil {
			c.below(path)
			return
		}
	}
	c.changed(path)
}

// partition computes no data: a broker's death changes thousands of them at once.
func (c *comparison) partition(tp metadata.TopicIDPartition) {
	was, existed := c.before.Image.Partition(tp)
	is, exists := c.after.Image.Partition(tp)
	if !existed || !exists {
		return
	}
	topic := "/brokers/topics/" + c.nameOf(tp.Topic)
	c.changed(topic + "/partitions/" + name(tp.Partition) + "/state")
	if !slices.Equal(was.Replicas, is.Replicas) || !slices.Equal(was.To, is.To) {
		c.changed(topic)
		c.below("/admin")
	}
}

func (c *comparison) first(path string) bool {
	seen := c.seen[path]
	c.seen[path] = true
	return !seen
}

func (c *comparison) changed(path string) {
	if c.first(path) {
		c.note(znode.DataChanged, path)
	}
}

func (c *comparison) note(kind znode.ChangeKind, path string) {
	c.changes = append(c.changes, znode.Change{Kind: kind, Path: path})
}

// below compares a znode and all below it.
func (c *comparison) below(path string) {
	if c.first(path + "/") {
		c.compare(path, c.before.find(path), c.after.find(path))
	}
}

// compare notes a parent's creation before that of its children, and its deletion after theirs.
func (c *comparison) compare(path string, was, is *node) {
	switch {
	case is == nil:
	case was == nil:
		c.note(znode.Created, path)
	case !bytes.Equal(was.bytes(), is.bytes()):
		c.changed(path)
	}
	names := append(was.children(), is.children()...)
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		c.compare(znode.Join(path, name), was.below(name), is.below(name))
	}
	if was != nil && is == nil {
		c.note(znode.Deleted, path)
	}
}
