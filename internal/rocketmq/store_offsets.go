package rocketmq

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	commitTimeout       = 10 * time.Second
	maxCommittingGroups = 10_000
)

// offsets stores the offsets of consumer groups as those of Kafka groups without members. Clients commit with every
// pull, so each group has one commit in flight, and the offsets that arrive meanwhile are combined into the next.
type offsets struct {
	store   *store
	writers sync.WaitGroup

	mu     sync.Mutex
	groups map[string]*groupCommits // the groups that have a writer
}

type groupCommits struct{ inFlight, next *commit }

type commit struct {
	offsets map[queue]int64
	done    chan struct{}
	err     error // set before done is closed
}

// commit begins to commit an offset, and returns without waiting.
func (o *offsets) commit(group string, q queue, offset int64) (*commit, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	g := o.groups[group]
	if g == nil {
		if len(o.groups) >= maxCommittingGroups {
			return nil, errors.New("too many groups are waiting for their commits")
		}
		g = &groupCommits{}
		o.groups[group] = g
		o.writers.Go(func() { o.write(group, g) })
	}
	if g.next == nil {
		g.next = &commit{offsets: map[queue]int64{}, done: make(chan struct{})}
	}
	g.next.offsets[q] = offset
	return g.next, nil
}

// wait returns the result of the commit.
func (c *commit) wait(ctx context.Context) error {
	select {
	case <-c.done:
		return c.err
	case <-ctx.Done():
		return fmt.Errorf("the group coordinator has not confirmed the commit: %w", ctx.Err())
	}
}

// write sends the commits of a group until none is left.
func (o *offsets) write(group string, g *groupCommits) {
	for {
		o.mu.Lock()
		c := g.next
		g.inFlight, g.next = c, nil
		if c == nil {
			delete(o.groups, group)
		}
		o.mu.Unlock()
		if c == nil {
			return
		}
		ctx, cancel := context.WithTimeout(o.store.life, commitTimeout)
		c.err = retry(ctx, func() error { return o.send(ctx, group, c.offsets) })
		cancel()
		close(c.done)
	}
}

func (o *offsets) send(ctx context.Context, group string, offsets map[queue]int64) error {
	req := kmsg.NewPtrOffsetCommitRequest()
	req.Group = group
	reading, cancel := context.WithTimeout(ctx, brokerTimeout/2) // a queue without a leader must not hold up the commit
	defer cancel()
	for _, q := range slices.SortedFunc(maps.Keys(offsets), func(a, b queue) int {
		return cmp.Or(cmp.Compare(a.topic, b.topic), cmp.Compare(a.id, b.id))
	}) {
		if n := len(req.Topics); n == 0 || req.Topics[n-1].Topic != kafkaName(q.topic) {
			info, err := o.store.topic(ctx, q.topic)
			if errors.Is(err, errNoTopic) { // its offsets are gone with it, and must not keep the others from being committed
				continue
			} else if err != nil {
				return err
			}
			req.Topics = append(req.Topics, kmsg.OffsetCommitRequestTopic{Topic: kafkaName(q.topic), TopicID: info.id})
		}
		p := kmsg.NewOffsetCommitRequestTopicPartition()
		p.Partition, p.Offset = q.id, o.store.pastMarkers(reading, q, offsets[q])
		t := &req.Topics[len(req.Topics)-1]
		t.Partitions = append(t.Partitions, p)
	}
	resp, err := req.RequestWith(ctx, o.store.client)
	if err != nil {
		return err
	}
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			if p.ErrorCode == kerr.UnknownMemberID.Code {
				return sharedGroup(group)
			}
			err = cmp.Or(err, kerr.ErrorForCode(p.ErrorCode))
		}
	}
	return err
}

// committed returns the newest offset of a group, or -1 if it has none. That includes an offset whose commit is still in
// progress, so that the next owner of a queue continues where the last one stopped.
func (o *offsets) committed(ctx context.Context, group string, q queue) (offset int64, err error) {
	if offset, ok := o.inProgress(group, q); ok {
		return offset, nil
	}
	info, err := o.store.queue(ctx, q)
	if err != nil {
		return 0, err
	}
	err = retry(ctx, func() error {
		g := kmsg.NewOffsetFetchRequestGroup()
		g.Group = group
		g.Topics = []kmsg.OffsetFetchRequestGroupTopic{{Topic: kafkaName(q.topic), TopicID: info.id, Partitions: []int32{q.id}}}
		req := kmsg.NewPtrOffsetFetchRequest()
		req.Groups = append(req.Groups, g)
		resp, err := req.RequestWith(ctx, o.store.client)
		if err != nil {
			return err
		}
		offset = -1
		for _, g := range resp.Groups {
			err = cmp.Or(err, kerr.ErrorForCode(g.ErrorCode))
			for _, t := range g.Topics {
				for _, p := range t.Partitions {
					offset, err = p.Offset, cmp.Or(err, kerr.ErrorForCode(p.ErrorCode))
				}
			}
		}
		return err
	})
	return offset, err
}

func (o *offsets) inProgress(group string, q queue) (offset int64, ok bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if g := o.groups[group]; g != nil {
		for _, c := range []*commit{g.next, g.inFlight} {
			if c != nil && !ok {
				offset, ok = c.offsets[q]
			}
		}
	}
	return offset, ok
}

// ofGroup returns all offsets that a group has committed in the topics that clients may use.
func (o *offsets) ofGroup(ctx context.Context, group string) (all map[queue]int64, err error) {
	err = retry(ctx, func() error {
		g := kmsg.NewOffsetFetchRequestGroup()
		g.Group = group
		req := kmsg.NewPtrOffsetFetchRequest()
		req.Groups = append(req.Groups, g)
		resp, err := req.RequestWith(ctx, o.store.client)
		if err != nil {
			return err
		}
		all = map[queue]int64{}
		for _, g := range resp.Groups {
			err = cmp.Or(err, kerr.ErrorForCode(g.ErrorCode))
			for _, t := range g.Topics {
				for _, p := range t.Partitions {
					if topic := rocketName(t.Topic); p.Offset >= 0 && checkTopic(topic) == nil {
						all[queue{topic, p.Partition}] = p.Offset
					}
				}
			}
		}
		return err
	})
	return all, err
}

// groupNames returns the groups that have no Kafka members.
func (o *offsets) groupNames(ctx context.Context) (names []string, err error) {
	err = retry(ctx, func() error {
		resp, err := kmsg.NewPtrListGroupsRequest().RequestWith(ctx, o.store.client)
		if err != nil {
			return err
		}
		names = nil
		for _, g := range resp.Groups {
			if g.ProtocolType == "" {
				names = append(names, g.Group)
			}
		}
		return kerr.ErrorForCode(resp.ErrorCode)
	})
	return names, err
}

// deleteGroup deletes a group that has offsets in the topics that clients may use. Any other group, such as a share
// group, is not RocketMQ's.
func (o *offsets) deleteGroup(ctx context.Context, group string) error {
	if committed, err := o.ofGroup(ctx, group); err != nil || len(committed) == 0 {
		return err
	}
	return retry(ctx, func() error {
		req := kmsg.NewPtrDeleteGroupsRequest()
		req.Groups = []string{group}
		resp, err := req.RequestWith(ctx, o.store.client)
		if err != nil || resp.Groups[0].ErrorCode == kerr.GroupIDNotFound.Code {
			return err
		} else if resp.Groups[0].ErrorCode == kerr.NonEmptyGroup.Code {
			return sharedGroup(group)
		}
		return kerr.ErrorForCode(resp.Groups[0].ErrorCode)
	})
}

// prepare makes the cluster create its topic of offsets, which could take longer than a client waits.
func (o *offsets) prepare(ctx context.Context) error {
	return retry(ctx, func() error {
		req := kmsg.NewPtrFindCoordinatorRequest()
		req.CoordinatorKey = clientID
		resp, err := req.RequestWith(ctx, o.store.client)
		if err != nil {
			return err
		}
		return kerr.ErrorForCode(resp.ErrorCode)
	})
}
