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
// deleted topics at once, until ctx ends. It also deletes groups that are left with neither members
// nor offsets.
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
	for _, group := range s.known(s.groups.image()) {
		pending, err := s.write(ctx, group, func(f *consumergroup.Facts, t *offsets.Table) ([]offsets.Record, error) {
			// A pass may take long. For an image from its start, a topic made since is gone, and so is what was
			// committed of it.
			age := ageOf(s.groups.image(), time.Now(), retention)
			if retention == forever {
				age.Now = time.Time{} // not even an offset that has an expiry of its own
			}
			return tombstones(group, t.Expired(group, f, age)), nil
		})
		if err == nil {
			err = pending.Await(ctx)
		}
		if err != nil {
			s.groups.cfg.Logger.Warn("offsets that are too old cannot be forgotten", "group", group, "error", err)
			return
		}
		if retention < forever && !s.has(group) {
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

// tombstones returns the records that delete a group's offsets in the given places.
func tombstones(group string, places []metadata.TopicPartition) []offsets.Record {
	var records []offsets.Record
	for _, p := range places {
		records = append(records, offsets.Record{Group: group, TopicPartition: p})
	}
	return records
}
