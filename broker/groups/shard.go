package groups

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/brokersim/brokersim/broker/shards"
	"github.com/brokersim/brokersim/consumergroup"
	"github.com/brokersim/brokersim/consumergroup/offsets"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition/record"
)

// A shard serves the groups of one partition of __consumer_offsets while this broker leads the
// partition in one leader epoch.
//
// Writes are serialized, which fences commits from old generations. A request that appends is the only
// writer from the moment it reads the group metadata to the end of the append. A relay waits for all earlier
// writers before it returns a response that reflects newer metadata. So no commit that was accepted under
// the old metadata is appended after a member has learned of the new one.
type shard struct {
	*shards.Shard[offsets.Table, offsets.Record]
	groups *Groups
	leases *memberLeases

	creations stateCreations

	cacheMu sync.Mutex                      // a leaf lock
	cached  map[string]*consumergroup.Cache // by group
}

// offsetsFormat is the record format of __consumer_offsets.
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
	return &shard{Shard: shards.NewShard(l, offsetsFormat), groups: g, leases: newMemberLeases(), cached: map[string]*consumergroup.Cache{}}
}

// OnLoad reports the load, and deletes the offsets of topics that were deleted while no broker served the shard.
func (s *shard) OnLoad() {
	s.reportLoad()
	s.expire(s.Context, forever)
}

// reportLoad emits an OffsetsLoaded event, unless the shard has no groups.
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

// awaitEarlierCommits waits until every commit that was accepted under group metadata older than the published
// image has been appended. It returns nil if this broker still leads the partition.
func (s *shard) awaitEarlierCommits(ctx context.Context) error {
	leads := guard.LeadsBeforeResponse.Holds()
	if guard.FenceBeforeResponse.Holds() {
		if err := s.Barrier(ctx); err != nil && leads {
			return err
		}
	}
	if leads {
		return s.Leads()
	}
	return nil
}

// groupMetadata returns a group's metadata in im, or nil if there is no such group. It caches the decoded result.
func (s *shard) groupMetadata(im *metadata.Image, group string) (*consumergroup.Metadata, error) {
	kept, ok := im.Group(group)
	s.cacheMu.Lock()
	defer s.cacheMu.Unlock()
	if !ok {
		delete(s.cached, group)
		return nil, nil
	}
	if s.cached[group] == nil {
		s.cached[group] = &consumergroup.Cache{}
	}
	return s.cached[group].Of(kept)
}

// evictDeletedGroups removes deleted groups from the cache. groupMetadata evicts a group only when it is
// looked up again, which may never happen.
func (s *shard) evictDeletedGroups() {
	im := s.groups.image()
	s.cacheMu.Lock()
	defer s.cacheMu.Unlock()
	maps.DeleteFunc(s.cached, func(group string, _ *consumergroup.Cache) bool {
		_, ok := im.Group(group)
		return !ok
	})
}

// A decideFunc returns the records to write for a group, given the group metadata and the table of committed
// offsets, or an error if nothing may be written. f is nil if the group does not exist, and simpleGroup if it
// has never had members.
type decideFunc func(f *consumergroup.Metadata, t *offsets.Table) ([]offsets.Record, error)

// simpleGroup is the placeholder metadata of a group that exists only in __consumer_offsets.
var simpleGroup = &consumergroup.Metadata{State: consumergroup.Empty}

// write appends the records that decide returns. pending is the write to wait for, or nil if there was
// nothing to write. The errors are suitable for group clients.
func (s *shard) write(ctx context.Context, group string, decide decideFunc) (pending *shards.PendingWrite, err error) {
	return s.writeFor(ctx, shards.Transaction{Producer: metadata.NoProducer}, group, decide)
}

// writeFor is like write, but within a transaction.
func (s *shard) writeFor(ctx context.Context, tx shards.Transaction, group string, decide decideFunc) (pending *shards.PendingWrite, err error) {
	pending, err = s.WriteFor(ctx, tx, func(t *offsets.Table) ([]offsets.Record, error) {
		f, err := s.groupMetadata(s.groups.image(), group)
		if err != nil {
			return nil, err
		}
		if f == nil && t.Exists(group) {
			f = simpleGroup
		}
		return decide(f, t)
	})
	if err != nil {
		return nil, fmt.Errorf("group %q: %w", group, commitError(err))
	}
	return pending, nil
}

// deleteOffsets is like write, for a decide that returns tombstones. If these delete the last offsets of a group that has
// never had members, and not the group itself, a GroupKept record is committed first. It is a write of its own,
// because only a write that has nothing but tombstones is split into batches.
func (s *shard) deleteOffsets(ctx context.Context, group string, decide decideFunc) (*shards.PendingWrite, error) {
	keep := false
	pending, err := s.write(ctx, group, func(f *consumergroup.Metadata, t *offsets.Table) ([]offsets.Record, error) {
		records, err := decide(f, t)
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
	return s.write(ctx, group, decide)
}

// groupOffsets holds the committed offsets of a group.
type groupOffsets struct {
	commits  map[metadata.TopicPartition]offsets.Commit
	unstable map[metadata.TopicPartition]bool // partitions with a commit in an open transaction; set only on request
}

// awaitCommittedOffsets returns a group's offsets once their records are committed in the log and can no longer be lost.
func (s *shard) awaitCommittedOffsets(ctx context.Context, group string, stable bool) (at groupOffsets, err error) {
	last := int64(-1)
	s.View(func(t *offsets.Table) {
		at.commits = t.Of(group)
		if stable && guard.StableOffsets.Holds() {
			at.unstable = t.UnstableExcept(group, expiryCriteria(s.groups.image(), time.Time{}, 0).Gone)
		}
		if guard.FetchCommitted.Holds() {
			last = t.Last(group)
		}
	})
	if err := s.AwaitCommitted(ctx, last+1); err != nil {
		return groupOffsets{}, fmt.Errorf("group %q: %w", group, err)
	}
	maps.DeleteFunc(at.commits, expiryCriteria(s.groups.image(), time.Time{}, 0).Gone)
	return at, nil
}

// exists reports whether __consumer_offsets shows that the group exists.
func (s *shard) exists(group string) (exists bool) {
	s.View(func(t *offsets.Table) { exists = t.Exists(group) })
	return exists
}

// groupIDs returns the sorted ids of this shard's groups: those that have group metadata, and those that exist
// only in __consumer_offsets.
func (s *shard) groupIDs(im *metadata.Image) (ids []string) {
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
