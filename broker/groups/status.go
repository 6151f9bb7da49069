package groups

import (
	"time"

	"github.com/brokersim/brokersim/consumergroup/offsets"
	"github.com/brokersim/brokersim/metadata"
)

// An OffsetsStatus is a snapshot of the committed offsets in one partition of __consumer_offsets that a
// broker leads.
type OffsetsStatus struct {
	Partition   int32
	LeaderEpoch int32
	Groups      map[string]CommittedOffsets // those that exist in the partition, with or without offsets
}

// CommittedOffsets holds the committed offsets of a group. Offsets of deleted topics are omitted.
type CommittedOffsets struct {
	Offsets map[metadata.TopicPartition]int64
	// Pending says that the newest change to them is not on all in-sync replicas yet, so no client
	// was told of it and it can still be lost.
	Pending bool
}

// Committed returns what groups have committed, for each partition of __consumer_offsets whose
// groups this broker serves now. It does not wait.
func (g *Groups) Committed() []OffsetsStatus {
	shards, _ := g.shards.Ready()
	all := make([]OffsetsStatus, len(shards))
	for i, s := range shards {
		all[i] = s.status()
	}
	return all
}

func (s *shard) status() OffsetsStatus {
	age := expiryCriteria(s.groups.image(), time.Time{}, 0)
	status := OffsetsStatus{Partition: s.Partition, LeaderEpoch: s.Epoch, Groups: map[string]CommittedOffsets{}}
	last := map[string]int64{}
	s.View(func(t *offsets.Table) {
		for _, id := range t.Existing() {
			known := CommittedOffsets{Offsets: map[metadata.TopicPartition]int64{}}
			for p, c := range t.Of(id) {
				if !age.Gone(p, c) {
					known.Offsets[p] = c.Offset
				}
			}
			status.Groups[id], last[id] = known, t.Last(id)
		}
	})
	committed := s.Replica.HighWatermark()
	for id, known := range status.Groups {
		known.Pending = last[id] >= committed
		status.Groups[id] = known
	}
	return status
}
