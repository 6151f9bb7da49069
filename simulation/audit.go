package simulation

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/base/clock"
	"github.com/brokersim/brokersim/internal/check/invariant"
	"github.com/brokersim/brokersim/metadata"
)

// startGroups runs the plan's groups until stop ends. Their members misbehave only until ctx ends.
func (r *run) startGroups(ctx, stop context.Context) (wait func()) {
	var all sync.WaitGroup
	all.Go(func() { r.recordEvents(stop) })
	for i, g := range r.plan.Groups {
		c := newGroupWorkload(r, g, i)
		for k := range g.Members {
			all.Go(func() { r.member(ctx, stop, c, k) })
		}
		all.Go(func() {
			c.resetPeriodically(ctx)
			<-stop.Done() // After this, no member starts another late commit.
			c.lateCommits.Wait()
		})
		all.Go(func() { r.audit(stop, g) })
	}
	return all.Wait
}

// audit repeatedly fetches a group's committed offsets and checks its assignment.
func (r *run) audit(ctx context.Context, g Group) {
	for n := 0; clock.Sleep(ctx, 400*time.Millisecond) == nil; n++ {
		r.withOneShotClient(ctx, fmt.Sprintf("auditor %d of %s", n, g.Name), func(ctx context.Context, a *oneShotClient) {
			a.fetchOffsets(ctx, g.Name)
			a.describeGroup(ctx, g)
		})
	}
}

// describeGroup sends DescribeGroups, and checks the assignment if the group is Stable.
func (o *oneShotClient) describeGroup(ctx context.Context, g Group) (stable bool) {
	if g.ConsumerProtocol > 0 && o.describeConsumerGroup(ctx, g) {
		return true
	}
	req := kmsg.NewPtrDescribeGroupsRequest()
	req.Groups = []string{g.Name}
	resp, err := req.RequestWith(ctx, o.cl)
	if err != nil || len(resp.Groups) != 1 || resp.Groups[0].ErrorCode != 0 || resp.Groups[0].State != "Stable" {
		return false
	}
	described := invariant.Group{
		ID: g.Name, State: "Stable", Generation: -1, Partitions: map[string]int{workTopic: len(o.run.plan.workPartitions())},
		Covered: !g.Cooperative, // a cooperative member gives a partition up in one generation, and another gets it in the next
	}
	for _, m := range resp.Groups[0].Members {
		var assignment kmsg.ConsumerMemberAssignment
		if err := assignment.ReadFrom(m.MemberAssignment); len(m.MemberAssignment) > 0 && err != nil {
			o.run.errorf("the assignment of %s: %v", m.MemberID, err)
		}
		owns := map[string][]int32{}
		for _, t := range assignment.Topics {
			owns[t.Topic] = append(owns[t.Topic], t.Partitions...)
		}
		described.Leader = m.MemberID // The response names neither the leader nor the generation.
		described.Members = append(described.Members, invariant.Member{ID: m.MemberID, Subscribed: []string{workTopic}, Owns: owns})
	}
	for _, err := range invariant.CheckGroup(described) {
		o.run.errorf("in a DescribeGroups response: %w", err)
	}
	return true
}

// awaitGroupsDone checks that every group becomes Stable and commits everything up to ends, in time.
func (r *run) awaitGroupsDone(ends map[metadata.TopicPartition]int64) {
	until, cancel := context.WithTimeout(r.ctx, recoveryTimeout)
	defer cancel()
	for _, g := range r.plan.Groups {
		done, stable, at := false, false, map[metadata.TopicPartition]int64{}
		for !done && clock.Sleep(until, 200*time.Millisecond) == nil {
			r.withOneShotClient(until, "final auditor of "+g.Name, func(ctx context.Context, a *oneShotClient) {
				at, stable = a.fetchOffsets(ctx, g.Name), a.describeGroup(ctx, g)
			})
			done = stable
			for _, p := range r.plan.workPartitions() {
				done = done && at[p] >= ends[p]
			}
		}
		if !done {
			r.errorf("%s has not caught up %v after the last fault was healed: Stable is %v, the committed offsets are %v, and the end offsets %v", g.Name, recoveryTimeout, stable, at, ends)
		}
	}
}
