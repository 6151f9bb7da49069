package simulation

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/base/clock"
	"github.com/brokersim/brokersim/internal/search/explore"
	"github.com/brokersim/brokersim/metadata"
)

// sendLateCommit sends a commit of a member after its process has ended, perhaps in a
// generation that no longer has the member. It simulates a request that was still
// buffered when the process stopped.
func (w *groupWorkload) sendLateCommit(ctx context.Context, m *member) {
	offsets := m.cl.UncommittedOffsets()
	if len(offsets) == 0 {
		offsets = m.cl.CommittedOffsets()
	}
	id, generation := m.id, m.epoch
	if len(offsets) == 0 || id == "" {
		return
	}
	req := kmsg.NewPtrOffsetCommitRequest()
	req.Group, req.MemberID, req.Generation = w.Name, id, generation
	if m.owner.Instance != "" {
		req.InstanceID = &m.owner.Instance
	}
	t := kmsg.NewOffsetCommitRequestTopic()
	t.Topic = workTopic
	for _, partition := range slices.Sorted(maps.Keys(offsets[workTopic])) {
		if at := offsets[workTopic][partition]; at.Offset >= 0 {
			p := kmsg.NewOffsetCommitRequestTopicPartition()
			p.Partition, p.Offset, p.LeaderEpoch = partition, at.Offset, at.Epoch
			t.Partitions = append(t.Partitions, p)
		}
	}
	req.Topics = append(req.Topics, t)
	after := millis(m.rng, 1, 8000)
	w.lateCommits.Go(func() {
		if clock.Sleep(ctx, after) == nil {
			w.run.withOneShotClient(ctx, m.owner.Name+"'s late commit client", func(ctx context.Context, a *oneShotClient) { a.commit(ctx, req, m.owner.Name+"/late") })
		}
	})
}

// reset sets the group's offsets back, as an admin client, and reports whether that succeeded.
func (w *groupWorkload) reset(ctx context.Context, rng *rand.Rand, n, try int) (done bool) {
	name := fmt.Sprintf("%s/reset%d.%d", w.Name, n, try)
	w.run.withOneShotClient(ctx, name, func(ctx context.Context, a *oneShotClient) {
		now := a.fetchOffsets(ctx, w.Name)
		req := kmsg.NewPtrOffsetCommitRequest()
		req.Group, req.Generation = w.Name, -1
		t := kmsg.NewOffsetCommitRequestTopic()
		t.Topic = workTopic
		for _, at := range w.run.plan.workPartitions() {
			if offset, committed := now[at]; committed {
				p := kmsg.NewOffsetCommitRequestTopicPartition()
				p.Partition, p.Offset = at.Partition, int64(rng.Float64()*float64(offset))
				t.Partitions = append(t.Partitions, p)
			}
		}
		if len(t.Partitions) == 0 {
			done = now != nil
			return
		}
		req.Topics = append(req.Topics, t)
		done = a.commit(ctx, req, name)
	})
	return done
}

// A oneShotClient is a client that is closed after one task, such as a fetch or a commit of offsets.
type oneShotClient struct {
	run  *run
	name string
	cl   *kgo.Client
	sent atomic.Int32
}

func (r *run) withOneShotClient(ctx context.Context, name string, what func(context.Context, *oneShotClient)) {
	a := &oneShotClient{run: r, name: name}
	process := r.driver.NewProcess("admin", a.observe)
	defer process.Exit()
	cl, err := kgo.NewClient(append(r.clientOptions(), kgo.Dialer(process.Dial), kgo.MaxVersions(versionsWithTopicNames()))...)
	if err != nil {
		r.errorf("client: %v", err)
		return
	}
	defer cl.Close()
	a.cl = cl
	ctx, cancel := context.WithTimeout(ctx, 4*time.Second)
	defer cancel()
	what(ctx, a)
}

func (o *oneShotClient) observe(q *explore.Request) {
	if q.Key == kmsg.OffsetCommit.Int16() {
		o.sent.Add(1)
	}
}

// commit sends a commit, and reports whether every part of it was acknowledged.
func (o *oneShotClient) commit(ctx context.Context, req *kmsg.OffsetCommitRequest, note string) bool {
	begun := o.run.history.Commits(commitsOf(req, note)...)
	o.sent.Store(0)
	var resp *kmsg.OffsetCommitResponse
	untyped, err := o.cl.Request(ctx, req)
	if err == nil {
		resp = untyped.(*kmsg.OffsetCommitResponse)
	}
	o.run.history.endCommits(begun, resp, err, o.sent.Load() <= 1)
	for _, c := range begun {
		if c.Outcome != Acked {
			return false
		}
	}
	return true
}

// versionsWithTopicNames returns protocol versions in which topics are given by name.
func versionsWithTopicNames() *kversion.Versions {
	v := kversion.Stable()
	v.SetMaxKeyVersion(kmsg.OffsetCommit.Int16(), 9)
	v.SetMaxKeyVersion(kmsg.OffsetFetch.Int16(), 9)
	return v
}

// fetchOffsets returns a group's committed offsets in the topic "work", and records the response in the history.
func (o *oneShotClient) fetchOffsets(ctx context.Context, group string) map[metadata.TopicPartition]int64 {
	req := kmsg.NewPtrOffsetFetchRequest()
	g := kmsg.NewOffsetFetchRequestGroup()
	g.Group = group
	t := kmsg.NewOffsetFetchRequestGroupTopic()
	t.Topic = workTopic
	for _, at := range o.run.plan.workPartitions() {
		t.Partitions = append(t.Partitions, at.Partition)
	}
	g.Topics = append(g.Topics, t)
	req.Groups = append(req.Groups, g)
	began := o.run.history.Tick()
	shard := o.cl.RequestSharded(ctx, req)[0] // A request for one group goes to one broker.
	resp, ok := shard.Resp.(*kmsg.OffsetFetchResponse)
	if shard.Err != nil || !ok || len(resp.Groups) != 1 || resp.Groups[0].ErrorCode != 0 {
		return nil
	}
	if o.run.isStaleCoordinator(event.BrokerNode(shard.Meta.NodeID), group) {
		began = 0 // A stale group coordinator must return committed offsets, but they may be old.
	}
	o.run.history.recordFetch(resp.Groups[0], o.name, began)
	at := map[metadata.TopicPartition]int64{}
	for _, t := range resp.Groups[0].Topics {
		for _, p := range t.Partitions {
			if p.Offset >= 0 {
				at[metadata.TopicPartition{Topic: workTopic, Partition: p.Partition}] = p.Offset
			}
		}
	}
	return at
}
