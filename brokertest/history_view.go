package brokertest

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/internal/base/nearest"
	"github.com/brokersim/brokersim/internal/check/caughtup"
	"github.com/brokersim/brokersim/internal/observe/consumption"
)

// CaughtUp returns a condition that holds when the group has committed past every record of these topics, and no
// broker crash can undo that. Without topics, it takes those that the group consumes, and waits until there is one.
// Markers and aborted records at the end of a log need no commit, but an open transaction must end first. In a [Run], a
// delayed commit may move the group's offset back. The higher commit then still counts, until the records are read again.
//
//	c.Must(c.CaughtUp("billing"))
func (c *C) CaughtUp(group string, topics ...string) brokersim.Cond {
	return caughtup.Group{
		Cluster: c.Cluster, ID: group, Topics: topics,
		Consumed: func(s brokersim.Snapshot) []brokersim.PartitionState { return c.consumers.consumed(s, group, nil, nil) },
		Start:    func(tp brokersim.TopicPartition) int64 { return c.consumers.start(group, tp) },
	}.Holds
}

// groupView returns what the checks of a group's history need from the cluster. It reads the committed offsets before
// the history reads its reports, so a record that was processed before its commit is never missed.
func (c *C) groupView(group string, required []string, reported []consumption.Position) consumption.View {
	s := c.Snapshot()
	v := consumption.View{Began: c.readyAt, Final: c.histories.final.Load(), AllReport: c.consumers.allReport(group)}
	existing := topics(s)
	for _, topic := range slices.Compact(slices.Sorted(slices.Values(required))) {
		if !existing[topic] {
			hint := nearest.Hint(topic, slices.Sorted(maps.Keys(existing)))
			v.Problems = append(v.Problems, fmt.Errorf("MustProcess names the topic %q, which does not exist%s", topic, hint))
		}
	}
	g, _ := s.Group(group)
	for _, p := range c.consumers.consumed(s, group, required, reported) {
		tp := brokersim.TopicPartition{Topic: p.Topic, Partition: p.Partition}
		records, err := c.readableAnywhere(p)
		if err != nil {
			v.Problems = append(v.Problems, fmt.Errorf(
				"cannot check that the records of %v were processed: %w (start one of its brokers before the test ends, or call AllowBacklog)", tp, err))
			continue
		}
		view := c.consumers.partitionView(group, tp) // after the log, to include a compaction that has just ended
		view.Records = records
		if offset, ok := g.Offsets[tp]; ok {
			view.Committed = offset
		}
		if p.Compacted { // a DataDir may have been compacted before the test
			view.Cleaned = max(view.Cleaned, c.initialLogEnds[tp])
		}
		v.Partitions = append(v.Partitions, view)
	}
	return v
}

// readableAnywhere is readable for the leader, or else for the running replica with the highest high watermark.
func (c *C) readableAnywhere(p brokersim.PartitionState) (records []consumption.Range, err error) {
	rank := func(r brokersim.ReplicaState) int64 {
		if r.Broker == p.Leader {
			return math.MaxInt64
		}
		return r.HW
	}
	err = errors.New("no replica is running")
	for _, r := range slices.SortedStableFunc(slices.Values(p.Replicas), func(a, b brokersim.ReplicaState) int { return cmp.Compare(rank(b), rank(a)) }) {
		if records, err = caughtup.Readable(c.Cluster, brokersim.TopicPartition{Topic: p.Topic, Partition: p.Partition}, r, 0); err == nil {
			break
		}
	}
	return records, err
}

// consumed returns the partitions that a group consumes: those of the required topics and of every topic that a member
// subscribes to or was assigned, and the reported ones. A group that never had members also consumes the partitions
// for which it has committed.
func (t *consumerTracker) consumed(s brokersim.Snapshot, group string, required []string, reported []consumption.Position) []brokersim.PartitionState {
	whole, single := map[string]bool{}, map[brokersim.TopicPartition]bool{}
	for _, topic := range required {
		whole[topic] = true
	}
	for _, p := range reported {
		single[brokersim.TopicPartition{Topic: p.Topic, Partition: p.Partition}] = true
	}
	state, _ := s.Group(group)
	for _, m := range state.Members {
		for _, topic := range m.Subscribed {
			whole[topic] = true
		}
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	g := t.group(group)
	for tp, p := range g.partitions {
		whole[tp.Topic] = whole[tp.Topic] || p.owner != nil
		single[tp] = single[tp] || !g.hadMembers
	}
	return slices.DeleteFunc(slices.Clone(s.Partitions), func(p brokersim.PartitionState) bool {
		return !whole[p.Topic] && !single[brokersim.TopicPartition{Topic: p.Topic, Partition: p.Partition}]
	})
}

// partitionView returns the view of a partition without its records. Its committed offset is the newest that was
// acknowledged.
func (t *consumerTracker) partitionView(group string, tp brokersim.TopicPartition) consumption.Partition {
	t.mu.Lock()
	defer t.mu.Unlock()
	g := t.group(group)
	p := g.partition(tp)
	v := consumption.Partition{Topic: tp.Topic, Partition: tp.Partition, Cleaned: t.logs[tp].cleaned, Committed: -1}
	if p.owner != nil {
		v.Owner = p.owner.Client
	}
	for _, m := range p.moves {
		move := consumption.Move{Offset: m.offset, At: m.at, Reset: m.by == nil || m.outside && g.hadMembers}
		if m.by != nil {
			move.By = m.by.Client
			if !m.uncertain {
				v.Committed = m.offset
			}
		}
		v.Moves = append(v.Moves, move)
	}
	return v
}

// start returns an offset below which a group will read and commit nothing more in a partition, whatever its committed
// offset is. That is where auto.offset.reset has put the group, or in a Run a commit that a delayed one may have replaced.
func (t *consumerTracker) start(group string, tp brokersim.TopicPartition) int64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	p := t.group(group).partitions[tp]
	if p == nil || len(p.moves) == 0 {
		return 0
	}
	if last := p.moves[len(p.moves)-1]; last.by == nil {
		return last.offset
	}
	if t.inRun {
		return p.ownersHighestCommit()
	}
	return 0
}

// ownersHighestCommit returns the highest acknowledged commit of the partition's owner that the owner has not gone back
// from, or 0. The order of the responses does not count, because of two concurrent commits either may be the last in the log.
func (p *trackedPartition) ownersHighestCommit() (offset int64) {
	if p.owner == nil || p.owner.ended {
		return 0
	}
	for _, m := range slices.Backward(p.moves) {
		if m.by != p.owner {
			break
		}
		if !m.uncertain && m.offset <= p.fetched {
			offset = max(offset, m.offset)
		}
	}
	return offset
}

func (t *consumerTracker) allReport(group string) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	g := t.group(group)
	return g.hadMembers && !g.someSilent
}
