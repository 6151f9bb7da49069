package groups

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/brokersim/brokersim/broker/shards"
	"github.com/brokersim/brokersim/consumergroup"
	"github.com/brokersim/brokersim/consumergroup/offsets"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/guard"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition/record"
)

// A shard serves the groups of one partition of __consumer_offsets while this broker leads the
// partition in one leader epoch.
//
// Its writers are the fence. A request that appends is the only writer from the moment it looks at
// the group's facts to the end of the append. A relay whose answer shows newer facts waits for all
// earlier writers before it passes the answer on. So no commit that the old facts allowed is
// appended after a member has learned of the new ones.
type shard struct {
	*shards.Shard[offsets.Table, offsets.Record]
	groups   *Groups
	promises *promises
	facts    map[string]knownGroup // guarded as the table is, by View and Write
}

// A knownGroup holds the decoded facts of a group as of a metadata offset.
type knownGroup struct {
	offset int64
	facts  *consumergroup.Facts
}

// offsetsFormat is that of __consumer_offsets.
var offsetsFormat = shards.Format[offsets.Table, offsets.Record]{
	NoOp: offsets.NoOpKey(),
	Encode: func(r offsets.Record) record.KeyValue {
		key, value := r.Encode()
		return record.KeyValue{Key: key, Value: value}
	},
	Decode: func(kv record.KeyValue) (offsets.Record, bool, error) { return offsets.Decode(kv.Key, kv.Value) },
	Apply:  (*offsets.Table).Take,
	Hold:   (*offsets.Table).Hold,
	End:    (*offsets.Table).End,
}

func (g *Groups) newShard(l *shards.Leadership) *shard {
	return &shard{Shard: shards.NewShard(l, offsetsFormat), groups: g, promises: newPromises(), facts: map[string]knownGroup{}}
}

// OnLoad reports the load, and deletes the offsets of topics that were deleted while no broker served the shard.
func (s *shard) OnLoad() {
	s.reportLoad()
	s.expire(s.Context, forever)
}

// reportLoad emits an event that the groups have a broker, if there are any groups.
func (s *shard) reportLoad() {
	var groups, commits int
	s.View(func(t *offsets.Table) { groups, commits = t.Size() })
	if groups == 0 {
		return
	}
	s.groups.cfg.Events.Emit(event.Event{
		Kind: event.OffsetsLoaded, Node: s.groups.cfg.Node, Topic: metadata.OffsetsTopic, Part: s.Partition,
		Because: []event.Key{event.LeaderKey(metadata.OffsetsTopic, s.Partition, s.Epoch)},
		Data:    map[string]any{"groups": groups, "offsets": commits, "epoch": s.Epoch},
	})
}

// awaitFenced waits until every commit that was accepted by older facts than those of the published
// image has been appended. It returns nil if this broker still leads the partition.
func (s *shard) awaitFenced(ctx context.Context) error {
	leads := guard.LeadsBeforeAnswer.Holds()
	if guard.FenceBeforeAnswer.Holds() {
		if err := s.Barrier(ctx); err != nil && leads {
			return err
		}
	}
	if leads {
		return s.Leads()
	}
	return nil
}

// of returns the committed facts of a group, nil if there is no such group. It is called within View
// or Write.
func (s *shard) of(im *metadata.Image, group string) (*consumergroup.Facts, error) {
	kept, ok := im.Group(group)
	if !ok {
		delete(s.facts, group)
		return nil, nil
	}
	if known, ok := s.facts[group]; ok && known.offset == kept.Offset {
		return known.facts, nil
	}
	f, err := consumergroup.FactsOf(kept)
	if err != nil {
		return nil, err
	}
	s.facts[group] = knownGroup{kept.Offset, f}
	return f, nil
}

// forgetFacts drops the facts of groups that have been deleted. Nobody may ever ask for their ids
// again.
func (s *shard) forgetFacts() {
	im := s.groups.image()
	s.View(func(*offsets.Table) {
		maps.DeleteFunc(s.facts, func(group string, _ knownGroup) bool {
			_, ok := im.Group(group)
			return !ok
		})
	})
}

// A fence returns the records to write for a group, given the group's facts and the table of
// committed offsets, or an error if nothing may be written. f is nil if the group does not exist, and simpleGroup
// if it has never had members.
type fence func(f *consumergroup.Facts, t *offsets.Table) ([]offsets.Record, error)

// simpleGroup stands for the facts of a group that exists only in __consumer_offsets.
var simpleGroup = &consumergroup.Facts{State: consumergroup.Empty}

// write appends the records that the fence returns. pending is the commit to wait for, nil if there
// was nothing to write. Errors are those that clients of groups are told.
func (s *shard) write(ctx context.Context, group string, let fence) (pending *shards.Pending, err error) {
	return s.writeFor(ctx, shards.Transaction{Producer: metadata.NoProducer}, group, let)
}

// writeFor is write within a transaction.
func (s *shard) writeFor(ctx context.Context, tx shards.Transaction, group string, let fence) (pending *shards.Pending, err error) {
	pending, err = s.WriteFor(ctx, tx, func(t *offsets.Table) ([]offsets.Record, error) {
		f, err := s.of(s.groups.image(), group)
		if err != nil {
			return nil, err
		}
		if f == nil && t.Exists(group) {
			f = simpleGroup
		}
		return let(f, t)
	})
	if err != nil {
		return nil, fmt.Errorf("group %q: %w", group, commitError(err))
	}
	return pending, nil
}

// deleteOffsets is write for a fence that returns tombstones. If these delete the last offsets of a group that has
// never had members, and not the group itself, a GroupKept record is committed first. It is a write of its own,
// because only a write that has nothing but tombstones is split into batches.
func (s *shard) deleteOffsets(ctx context.Context, group string, let fence) (*shards.Pending, error) {
	keep := false
	pending, err := s.write(ctx, group, func(f *consumergroup.Facts, t *offsets.Table) ([]offsets.Record, error) {
		records, err := let(f, t)
		if keep = f == simpleGroup && !t.Kept(group) && len(records) > 0 && len(records) == len(t.Taken(group)); keep {
			return []offsets.Record{{Group: group, Kind: offsets.GroupKept}}, err
		}
		return records, err
	})
	if !keep {
		return pending, err
	}
	if err == nil {
		err = pending.Await(ctx)
	}
	if err != nil && !errors.Is(err, metadata.ErrInvalidCommitOffsetSize) { // A size limit must not stop a deletion.
		return nil, err
	}
	return s.write(ctx, group, let)
}

// positions are what a group has committed.
type positions struct {
	commits  map[metadata.TopicPartition]offsets.Commit
	unstable map[metadata.TopicPartition]bool // an open transaction may replace these; only if asked for
}

// committed returns what a group has committed, once all of it is committed in the log too and can
// no longer be lost.
func (s *shard) committed(ctx context.Context, group string, stable bool) (at positions, err error) {
	last := int64(-1)
	s.View(func(t *offsets.Table) {
		at.commits = t.Of(group)
		if stable && guard.StableOffsets.Holds() {
			at.unstable = t.UnstableExcept(group, ageOf(s.groups.image(), time.Time{}, 0).Gone)
		}
		if guard.FetchCommitted.Holds() {
			last = t.Last(group)
		}
	})
	if err := s.AwaitCommitted(ctx, last+1); err != nil {
		return positions{}, fmt.Errorf("group %q: %w", group, err)
	}
	maps.DeleteFunc(at.commits, ageOf(s.groups.image(), time.Time{}, 0).Gone)
	return at, nil
}

// exists reports whether __consumer_offsets shows that the group exists.
func (s *shard) exists(group string) (exists bool) {
	s.View(func(t *offsets.Table) { exists = t.Exists(group) })
	return exists
}

// known returns the ids of this shard's groups in order: those that have facts, and those that exist
// only in __consumer_offsets.
func (s *shard) known(im *metadata.Image) (ids []string) {
	s.View(func(t *offsets.Table) { ids = t.Existing() })
	topic := im.TopicByName(metadata.OffsetsTopic)
	for _, id := range im.GroupIDs() {
		if topic != nil && metadata.GroupPartition(id, len(topic.Partitions)) == s.Partition {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}
