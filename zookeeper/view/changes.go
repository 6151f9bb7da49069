package view

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/brokersim/brokersim/coordinator/znode"
	"github.com/brokersim/brokersim/metadata"
)

// A comparison finds the znode changes between two cluster states. It compares only the paths that the deltas affect,
// so its cost depends on the size of the change, not on the size of the cluster.
type comparison struct {
	before, after clusterState
	seen          map[string]bool // paths that have been compared
	changes       []znode.Change
}

func changesOf(before, after clusterState, deltas []metadata.Delta) []znode.Change {
	c := comparison{before: before, after: after, seen: map[string]bool{}}
	if before.Term != after.Term || before.Active != after.Active {
		c.changed("/controller") // As in Kafka, each election writes it, even if the same node wins.
		c.compareSubtree("/controller_epoch")
	}
	for _, d := range deltas {
		switch d := d.(type) {
		case metadata.PartitionChanged:
			c.partition(d.TopicIDPartition)
		case metadata.TopicCreated:
			c.topic(d.Topic.ID)
		case metadata.TopicDeleted:
			c.topic(d.ID)
			c.compareSubtree("/admin")
		case metadata.PartitionsCreated:
			c.topic(d.Topic)
		case metadata.TopicConfigured:
			c.compareSubtree("/config/topics/" + c.nameOf(d.ID))
		case metadata.QuotasChanged:
			c.quota(d.Entity)
		case metadata.GroupChanged:
			c.compareSubtree("/consumers/" + escape(d.ID))
		default: // compare all brokers, which is cheap because there are few
			c.compareSubtree("/brokers/ids")
			c.compareSubtree("/config/brokers")
		}
	}
	return c.changes
}

func (c *comparison) nameOf(id metadata.UUID) string {
	return cmp.Or(c.after.Image.TopicByID(id), c.before.Image.TopicByID(id), new(metadata.Topic)).Name
}

func (c *comparison) topic(id metadata.UUID) {
	c.compareSubtree("/config/topics/" + c.nameOf(id))
	c.compareSubtree("/brokers/topics/" + c.nameOf(id))
}

// quota compares the path to one entity, and a subtree only if the subtree was created or deleted as a whole.
func (c *comparison) quota(of metadata.QuotaEntity) {
	path := "/config"
	for _, name := range quotaPath(of) {
		if path += "/" + name; c.before.find(path) == nil || c.after.find(path) == nil {
			c.compareSubtree(path)
			return
		}
	}
	c.changed(path)
}

// partition records the changes for one partition. It does not compute the znodes' data, because a broker's death
// changes thousands of partitions at once.
func (c *comparison) partition(tp metadata.TopicIDPartition) {
	was, existed := c.before.Image.Partition(tp)
	is, exists := c.after.Image.Partition(tp)
	if !existed || !exists {
		return
	}
	topic := "/brokers/topics/" + c.nameOf(tp.Topic)
	c.changed(topic + "/partitions/" + formatNumber(tp.Partition) + "/state")
	if !slices.Equal(was.Replicas, is.Replicas) || !slices.Equal(was.To, is.To) {
		c.changed(topic)
		c.compareSubtree("/admin")
	}
}

func (c *comparison) firstVisit(path string) bool {
	seen := c.seen[path]
	c.seen[path] = true
	return !seen
}

func (c *comparison) changed(path string) {
	if c.firstVisit(path) {
		c.record(znode.DataChanged, path)
	}
}

func (c *comparison) record(kind znode.ChangeKind, path string) {
	c.changes = append(c.changes, znode.Change{Kind: kind, Path: path})
}

// compareSubtree compares a znode and all its descendants.
func (c *comparison) compareSubtree(path string) {
	if c.firstVisit(path + "/") {
		c.compare(path, c.before.find(path), c.after.find(path))
	}
}

// compare records the changes in a subtree: a parent's creation before that of its children, and its deletion after
// theirs.
func (c *comparison) compare(path string, was, is *node) {
	switch {
	case is == nil:
	case was == nil:
		c.record(znode.Created, path)
	case !bytes.Equal(was.bytes(), is.bytes()):
		c.changed(path)
	}
	names := append(was.children(), is.children()...)
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		c.compare(znode.Join(path, name), was.childNamed(name), is.childNamed(name))
	}
	if was != nil && is == nil {
		c.record(znode.Deleted, path)
	}
}
