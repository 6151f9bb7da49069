package offsets

import (
	"time"

	"github.com/brokersim/brokersim/consumergroup"
	"github.com/brokersim/brokersim/metadata"
)

// ExpiryCriteria holds the criteria for expiring committed offsets.
type ExpiryCriteria struct {
	Now       time.Time
	Retention time.Duration // offsets.retention.minutes
	// Topic returns the id of the topic with that name; ok is false if there is none.
	Topic func(name string) (metadata.UUID, bool)
}

// Expired returns the sorted partitions in which a group's offsets have expired. These are
//   - the offsets of deleted or recreated topics, immediately, even within open transactions;
//   - for a group without members, all offsets, once it has been empty for the retention, however new
//     they are (KIP-211): offsets that are reset later may be gone at the next check;
//   - for a group of consumers, the offsets of topics that no member subscribes to, if they are
//     older than the retention;
//   - for a group that never had members, which simple consumers use, the offsets older than the retention.
//
// If a commit has its own expiry time, that time replaces the retention. Nothing expires in a partition
// where an open transaction has a commit of a topic that still exists: the tombstone would delete that commit too.
func (t *Table) Expired(group string, f *consumergroup.Metadata, age ExpiryCriteria) []metadata.TopicPartition {
	g := t.groups[group]
	if g == nil {
		return nil
	}
	expired, unstable := commitMap{}, t.UnstableExcept(group, age.Gone)
	for p := range t.Taken(group) {
		if c, committed := g.commits[p]; !unstable[p] && (!committed || age.expired(f, p, c.Commit)) {
			expired[p] = c
		}
	}
	return SortedPartitions(expired)
}

// Gone reports whether the topic of a commit no longer exists.
func (e ExpiryCriteria) Gone(p metadata.TopicPartition, c Commit) bool {
	id, ok := e.Topic(p.Topic)
	return !ok || !c.TopicID.IsZero() && c.TopicID != id
}

func (e ExpiryCriteria) expired(f *consumergroup.Metadata, p metadata.TopicPartition, c Commit) bool {
	if e.Gone(p, c) {
		return true
	}
	since := c.At
	switch {
	case f == nil || f.ProtocolType == "":
	case f.State == consumergroup.Empty:
		if f.Since > 0 {
			since = f.Since
		}
	default:
		if subscribes, known := consumergroup.Subscribes(f, p.Topic); subscribes || !known || f.State != consumergroup.Stable {
			return false
		}
	}
	if c.Expires >= 0 {
		return e.Now.UnixMilli() >= c.Expires
	}
	return e.Now.Sub(time.UnixMilli(since)) >= e.Retention
}
