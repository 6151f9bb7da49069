package groups

import (
	"context"
	"errors"
	"time"

	"github.com/brokersim/brokersim/consumergroup"
	"github.com/brokersim/brokersim/consumergroup/offsets"
	"github.com/brokersim/brokersim/metadata"
)

// Expire deletes offsets that are too old every offsets.retention.check.interval.ms, and those of
// deleted topics at once, until ctx ends. The periodic check also deletes groups that are left with
// neither members nor offsets.
func (g *Groups) Expire(ctx context.Context) error {
	timer := time.NewTimer(g.cfg.Config().OffsetsRetentionCheck)
	defer timer.Stop()
	for {
		retention := forever // this pass is for topics that are gone
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-g.topicsDeleted:
		case <-timer.C:
			retention = g.cfg.Config().OffsetsRetention
			timer.Reset(g.cfg.Config().OffsetsRetentionCheck)
		}
		if err := g.cfg.Gate.Pass(); err != nil {
			return err
		}
		ready, _ := g.shards.Ready()
		for _, s := range ready {
			s.expire(ctx, retention)
		}
	}
}

// forever is a retention for which no offset is too old.
const forever = time.Duration(1<<63 - 1)

// ageOf returns the rule for which offsets are too old, with the topics of an image.
func ageOf(im *metadata.Image, now time.Time, retention time.Duration) offsets.Age {
	return offsets.Age{Now: now, Retention: retention, Topic: func(name string) (metadata.UUID, bool) {
		if t := im.TopicByName(name); t != nil {
			return t.ID, true
		}
		return metadata.UUID{}, false
	}}
}

// expire deletes what is too old in one shard. It ends with the first error; the rest is tried the
// next time.
func (s *shard) expire(ctx context.Context, retention time.Duration) {
	// Follow runs before its image is published. An older image may still have a deleted topic, or lack one
	// for which the previous group coordinator has accepted offsets.
	followed := s.groups.followed.Load()
	if s.groups.cfg.Until(ctx, func(im *metadata.Image) bool { return im.Offset() >= followed }) != nil {
		return
	}
	var groups []string
	if retention < forever {
		groups = s.known(s.groups.image())
	} else { // Only groups with offsets can have offsets of a deleted topic.
		s.View(func(t *offsets.Table) { groups = t.Groups() })
	}
	for _, group := range groups {
		pending, err := s.deleteOffsets(ctx, group, func(f *consumergroup.Facts, t *offsets.Table) ([]offsets.Record, error) {
			// A pass may take long. For an image from its start, a topic made since is gone, and so is what was
			// committed of it.
			age := ageOf(s.groups.image(), time.Now(), retention)
			if retention == forever {
				age.Now = time.Time{} // not even an offset that has an expiry of its own
			}
			expired := t.Expired(group, f, age)
			if retention < forever && consumergroup.CheckDelete(f) == nil && len(expired) == len(t.Taken(group)) {
				return groupTombstones(group, t), nil
			}
			return tombstones(group, expired), nil
		})
		if err == nil {
			err = pending.Await(ctx)
		}
		if err != nil {
			if s.Err() == nil { // Otherwise the next group coordinator takes over.
				s.groups.cfg.Logger.Warn("offsets that are too old cannot be forgotten", "group", group, "error", err)
			}
			return
		}
		if retention < forever && !s.exists(group) {
			s.endEmpty(ctx, group)
		}
	}
	s.forgetFacts()
	committed := s.Replica.HighWatermark()
	s.View(func(t *offsets.Table) { t.Forget(committed) })
}

// endEmpty has a group without offsets deleted, if it has no members either.
func (s *shard) endEmpty(ctx context.Context, group string) {
	if err := s.delete(ctx, group); err != nil && !errors.Is(err, metadata.ErrNonEmptyGroup) {
		s.groups.cfg.Logger.Warn("an empty group cannot be deleted", "group", group, "error", err)
	}
}

// groupTombstones returns the records that delete all that a table has of a group.
func groupTombstones(group string, t *offsets.Table) []offsets.Record {
	if !t.Exists(group) {
		return nil
	}
	return append(tombstones(group, offsets.Places(t.Taken(group))), offsets.Record{Group: group, Kind: offsets.GroupDeleted})
}

// tombstones returns the records that delete a group's offsets in the given places.
func tombstones(group string, places []metadata.TopicPartition) []offsets.Record {
	var records []offsets.Record
	for _, p := range places {
		records = append(records, offsets.Record{Group: group, TopicPartition: p})
	}
	return records
}
