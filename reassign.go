package brokersim

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
)

// Reassign starts a partition reassignment to these brokers, as a client would; the first is the preferred leader.
// It returns when the reassignment has begun: wait for [Reassigned] to see it end. New replicas copy the log and
// join the ISR before the old ones are removed. Without brokers, Reassign cancels the reassignment in progress. An
// error from a broker's response wraps a *kerr.Error.
func (c *Cluster) Reassign(topic string, partition int32, brokers ...int32) error {
	if err := metadata.ValidateTopicName(topic); err != nil {
		return fmt.Errorf("reassign: %w", err)
	}
	if len(brokers) == 0 {
		brokers = nil
	}
	err := c.reassign([]move{{TopicPartition{topic, partition}, brokers}})
	if errors.Is(err, kerr.UnknownTopicOrPartition) {
		return fmt.Errorf("%w%s", err, c.Snapshot().partitionHint(topic))
	}
	return err
}

// Reassigned holds when the partition has no reassignment in progress and has a leader that serves clients. If
// brokers are given, they must be its replicas, in that order, which distinguishes a completed reassignment from a
// cancelled one.
func Reassigned(topic string, partition int32, brokers ...int32) Cond {
	return onPartition(topic, partition, func(p PartitionState) (bool, string) {
		if p.reassigning() {
			return false, fmt.Sprintf("the move of %s-%d to end: adding %v, removing %v, ISR %v", topic, partition, p.Adding, p.Removing, p.ISR)
		}
		if len(brokers) > 0 && !slices.Equal(p.Assigned, brokers) {
			return false, fmt.Sprintf("%s-%d to be on brokers %v: it is on %v and no reassignment is in progress", topic, partition, brokers, p.Assigned)
		}
		return hasLeader(p)
	}).withBrokerHint(brokers...)
}

func (p PartitionState) reassigning() bool { return len(p.Adding)+len(p.Removing) > 0 }

// target returns the replicas that the partition will have when its reassignment completes.
func (p PartitionState) target() []int32 {
	return slices.DeleteFunc(slices.Clone(p.Assigned), func(id int32) bool { return slices.Contains(p.Removing, id) })
}

// A move is the reassignment of one partition. If to is nil, it cancels the reassignment in progress.
type move struct {
	TopicPartition
	to []int32
}

// reassign starts the moves with one request. They must be sorted by topic.
func (c *Cluster) reassign(moves []move) error {
	req := kmsg.NewPtrAlterPartitionAssignmentsRequest()
	for i, m := range moves {
		if i == 0 || moves[i-1].Topic != m.Topic {
			req.Topics = append(req.Topics, kmsg.AlterPartitionAssignmentsRequestTopic{Topic: m.Topic})
		}
		t := &req.Topics[len(req.Topics)-1]
		t.Partitions = append(t.Partitions, kmsg.AlterPartitionAssignmentsRequestTopicPartition{Partition: m.Partition, Replicas: m.to})
	}
	ctx, cancel := context.WithTimeout(c.life, c.stepTimeout())
	defer cancel()
	var unknown error // UNKNOWN_TOPIC_OR_PARTITION is normally retriable, but from the coordinator it is final
	err := c.sendAdminRequest(ctx, "reassign", req, func(resp kmsg.Response, maybeApplied bool) error {
		err := reassignResult(resp.(*kmsg.AlterPartitionAssignmentsResponse), maybeApplied)
		if errors.Is(err, kerr.UnknownTopicOrPartition) {
			unknown, err = err, nil
		}
		return err
	})
	return cmp.Or(err, unknown)
}

// reassignResult returns the first error in resp. It ignores NO_REASSIGNMENT_IN_PROGRESS if an earlier attempt may
// already have cancelled the reassignment.
func reassignResult(resp *kmsg.AlterPartitionAssignmentsResponse, maybeApplied bool) error {
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			if p.ErrorCode == 0 || maybeApplied && p.ErrorCode == kerr.NoReassignmentInProgress.Code {
				continue
			}
			return responseError(fmt.Sprintf("reassign %s-%d", t.Topic, p.Partition), p.ErrorCode, p.ErrorMessage)
		}
	}
	return responseError("reassign", resp.ErrorCode, resp.ErrorMessage)
}
