package simulation

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/internal/check/invariant"
	"github.com/brokersim/brokersim/metadata"
)

// WithConsumerGroups is WithGroups with members that use the protocol of KIP-848. In some groups each process chooses
// its protocol, so that the group changes its type again and again.
func (p Plan) WithConsumerGroups() Plan {
	p = p.WithGroups()
	r := rand.New(rand.NewPCG(p.Seed, 848))
	for i := range p.Groups {
		g := &p.Groups[i]
		g.ConsumerProtocol = pickRandom(r, 1, 0.5, 0.3)
		// The brokers' configs set the timings of all groups. A member cannot see when its rebalance timeout begins,
		// so that timeout is longer than any member takes.
		g.Session, g.Heartbeat, g.Rebalance = p.Groups[0].Session, p.Groups[0].Heartbeat, 20*time.Second
	}
	return p
}

// consumerGroupConfigs returns the option that sets the timings of the members that use the protocol of KIP-848.
func (p Plan) consumerGroupConfigs() brokersim.Option {
	if len(p.Groups) == 0 || p.Groups[0].ConsumerProtocol == 0 {
		return brokersim.BrokerConfig()
	}
	return brokersim.BrokerConfig(
		fmt.Sprint("group.consumer.session.timeout.ms=", p.Groups[0].Session.Milliseconds()),
		fmt.Sprint("group.consumer.heartbeat.interval.ms=", p.Groups[0].Heartbeat.Milliseconds()),
		fmt.Sprint("group.consumer.assignment.interval.ms=", p.Seed%2*500),
	)
}

// describeConsumerGroup sends ConsumerGroupDescribe, and checks the epochs and the assignment that it returns.
func (o *oneShotClient) describeConsumerGroup(ctx context.Context, g Group) (stable bool) {
	resp, err := (&kmsg.ConsumerGroupDescribeRequest{Groups: []string{g.Name}}).RequestWith(ctx, o.cl)
	if err != nil || len(resp.Groups) != 1 || resp.Groups[0].ErrorCode != 0 {
		return false
	}
	found := resp.Groups[0]
	described := invariant.Group{
		ID: g.Name, Kind: "consumer", State: found.State, Generation: found.Epoch, AssignmentEpoch: found.AssignmentEpoch,
		Covered: true, Partitions: map[string]int{workTopic: len(o.run.plan.workPartitions())},
	}
	byTopic := func(assignment kmsg.Assignment) map[string][]int32 {
		partitions := map[string][]int32{}
		for _, t := range assignment.TopicPartitions {
			partitions[t.Topic] = t.Partitions
		}
		return partitions
	}
	for _, m := range found.Members {
		described.Members = append(described.Members, invariant.Member{
			ID: m.MemberID, Subscribed: m.SubscribedTopics, Epoch: m.MemberEpoch, Owns: byTopic(m.Assignment), Target: byTopic(m.TargetAssignment),
		})
	}
	for _, err := range invariant.CheckGroup(described) {
		o.run.errorf("in a ConsumerGroupDescribe response: %w", err)
	}
	return found.State == "Stable"
}

// A memberEpoch is an epoch or a generation as one member has it.
type memberEpoch struct {
	member string
	epoch  int32
}

// A knownOwner says when a member knew that it had a partition.
type knownOwner struct {
	memberEpoch
	at moment
}

// noteOwner records that a member knows that it has the partitions.
func (h *History) noteOwner(group string, who memberEpoch, partitions []metadata.TopicPartition) {
	defer h.tick()()
	if h.groups.knownOwners == nil {
		h.groups.knownOwners = map[groupPartition][]knownOwner{}
	}
	h.groups.noteEpoch(group, who, h.clock, true)
	for _, p := range partitions {
		at := groupPartition{group, p}
		h.groups.knownOwners[at] = append(h.groups.knownOwners[at], knownOwner{who, h.now()})
	}
}

// hasEpochs reports whether the group has ever been a consumer group. Its members then have different epochs at the same
// time, so only the owners of a partition order its commits.
func (r *register) hasEpochs() bool {
	f := r.groups.metadata[r.group]
	return f != nil && f.hasEpochs
}
