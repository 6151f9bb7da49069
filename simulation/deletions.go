package simulation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/base/clock"
)

// temporaryTopic is created before the last restart of all brokers and deleted after it.
const temporaryTopic = "temporary"

// deletionStream is the random stream of this file, so that it changes no other choice of a seed.
const deletionStream = 1 << 32

// A temporaryGroup exists only to be deleted. It has one committed offset.
type temporaryGroup struct {
	name, topic string
	// hadMember says that a member joins, so that the group is also in the metadata log.
	hadMember bool
}

// createAndDeleteGroups creates groups until ctx ends, and tries to delete each one some seconds later, when
// brokers may have restarted. Any request may fail or arrive twice during faults, so nothing is checked here.
// It returns all the groups, which deleteAfterRestart must be able to delete.
func (r *run) createAndDeleteGroups(ctx context.Context) (groups []temporaryGroup) {
	rng := rand.New(rand.NewPCG(r.plan.Seed, deletionStream))
	try := func(f func(context.Context, *kgo.Client) error) { _ = r.withClient(r.ctx, timeoutDuringFaults, f) }
	for r.plan.OffsetsPartitions > 0 && clock.Sleep(ctx, millis(rng, 500, 4000)) == nil {
		if len(groups) > 0 {
			try(pickRandom(rng, groups...).delete)
		}
		g := temporaryGroup{name: fmt.Sprint("temporary", len(groups)), topic: r.plan.Topics[0].Name, hadMember: rng.IntN(3) > 0}
		groups = append(groups, g)
		try(g.create)
	}
	return groups
}

// deleteAfterRestart creates a topic and groups with offsets of it, restarts all brokers, and deletes the topic
// and the groups. It also deletes the groups that are left from the time of the faults.
func (r *run) deleteAfterRestart(left []temporaryGroup) {
	var groups []temporaryGroup
	if r.plan.OffsetsPartitions > 0 {
		groups = []temporaryGroup{{"temporary-joined", temporaryTopic, true}, {"temporary-simple", temporaryTopic, false}}
	}
	r.eventually("creating the topic "+temporaryTopic, r.createTemporaryTopic)
	r.waitUntil(metadataCaughtUp())
	for _, g := range groups {
		r.eventually("creating the group "+g.name, g.create)
	}
	r.restart()
	r.eventually("deleting the topic "+temporaryTopic, deleteTemporaryTopic)
	r.waitUntil(metadataCaughtUp())
	for _, g := range groups {
		r.eventually("waiting for the group "+g.name+" to be Empty and without offsets", g.inState("Empty"))
	}
	for _, g := range append(groups, left...) {
		if !r.eventually("deleting the group "+g.name, g.delete) || !r.eventually("waiting for the group "+g.name+" to be gone", g.inState("Dead")) {
			return
		}
	}
}

// eventually repeats f until it succeeds, and reports an error if a healed cluster takes too long for that.
func (r *run) eventually(what string, f func(context.Context, *kgo.Client) error) (ok bool) {
	err := r.withClient(r.ctx, recoveryTimeout, func(ctx context.Context, cl *kgo.Client) error {
		first := f(ctx, cl)
		for err := first; err != nil; err = f(ctx, cl) {
			if clock.Sleep(ctx, 200*time.Millisecond) != nil {
				return fmt.Errorf("at first: %w; in the end: %w", first, err)
			}
		}
		return nil
	})
	if err != nil {
		r.errorf("%s, after the last fault was healed: %w", what, err)
	}
	return err == nil
}

func (r *run) createTemporaryTopic(ctx context.Context, cl *kgo.Client) error {
	_, err := kadm.NewClient(cl).CreateTopic(ctx, 1, int16(r.plan.Topics[0].RF), nil, temporaryTopic)
	return ignoreError(err, kerr.TopicAlreadyExists)
}

func deleteTemporaryTopic(ctx context.Context, cl *kgo.Client) error {
	_, err := kadm.NewClient(cl).DeleteTopic(ctx, temporaryTopic)
	return ignoreError(err, kerr.UnknownTopicOrPartition)
}

// ignoreError returns err, or nil if err matches done, which means that an earlier attempt has succeeded.
func ignoreError(err, done error) error {
	if errors.Is(err, done) {
		return nil
	}
	return err
}

// create commits the group's offset and lets its member join. The member never sends a heartbeat, so its
// session soon ends.
func (g temporaryGroup) create(ctx context.Context, cl *kgo.Client) error {
	var offsets kadm.Offsets
	offsets.AddOffset(g.topic, 0, 0, -1)
	if err := kadm.NewClient(cl).CommitAllOffsets(ctx, g.name, offsets); err != nil || !g.hadMember {
		return err
	}
	join := kmsg.NewPtrJoinGroupRequest()
	join.Group, join.InstanceID, join.ProtocolType = g.name, kmsg.StringPtr("only"), "temporary"
	join.SessionTimeoutMillis, join.RebalanceTimeoutMillis = 100, 100
	join.Protocols = []kmsg.JoinGroupRequestProtocol{{Name: "none"}}
	resp, err := join.RequestWith(ctx, cl)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(resp.ErrorCode)
}

func (g temporaryGroup) delete(ctx context.Context, cl *kgo.Client) error {
	_, err := kadm.NewClient(cl).DeleteGroup(ctx, g.name)
	return ignoreError(err, kerr.GroupIDNotFound)
}

// inState returns a check that the group is in a state and has no committed offset.
func (g temporaryGroup) inState(state string) func(context.Context, *kgo.Client) error {
	return func(ctx context.Context, cl *kgo.Client) error {
		admin := kadm.NewClient(cl)
		described, describeErr := admin.DescribeGroups(ctx, g.name)
		offsets, fetchErr := admin.FetchOffsets(ctx, g.name)
		if err := cmp.Or(describeErr, fetchErr); err != nil {
			return err
		}
		if got := described[g.name].State; got != state || len(offsets) > 0 {
			return fmt.Errorf("its state is %q, and its offsets are %v", got, offsets)
		}
		return nil
	}
}
