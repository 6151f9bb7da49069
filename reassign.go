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

// Reassign moves a partition to these brokers, as a client would; the first is its preferred leader. It
// returns when the move has begun: wait for [Reassigned] to see it end. Added replicas copy the log and join
// the ISR, and only then do the others leave. Without brokers, Reassign cancels the move that is under way.
// An error that a broker answered with wraps a *kerr.Error.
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

// Reassigned holds when the partition does not move, and has a leader that knows that it leads. If brokers
// are named they must be its replicas, in that order, which tells a completed move from a cancelled one.
func Reassigned(topic string, partition int32, brokers ...int32) Cond {
	return onPartition(topic, partition, func(p PartitionState) (bool, string) {
		if p.moves() {
			return false, fmt.Sprintf("the move of %s-%d to end: adding %v, removing %v, ISR %v", topic, partition, p.Adding, p.Removing, p.ISR)
		}
		if len(brokers) > 0 && !slices.Equal(p.Assigned, brokers) {
			return false, fmt.Sprintf("%s-%d to be on brokers %v: it is on %v and does not move", topic, partition, brokers, p.Assigned)
		}
		return hasLeader(p)
	}).needing(brokers...)
}

func (p PartitionState) moves() bool { return len(p.Adding)+len(p.Removing) > 0 }

// target returns the replicas that the partition has once it does not move any more.
func (p PartitionState) target() []int32 {
	return slices.DeleteFunc(slices.Clone(p.Assigned), func(id int32) bool { return slices.Contains(p.Removing, id) })
}

// A move says where a partition is to be; nil: where it was.
type move struct {
	TopicPartition
	to []int32
}

// reassign begins moves, which are ordered by topic, with one request.
func (c *Cluster) reassign(moves []move) error {
	req := kmsg.NewPtrAlterPartitionAssignmentsRequest()
	for i, m := range moves {
		if i == 0 || moves[i-1].Topic != m.Topic {
			req.Topics = append(req.Topics, kmsg.AlterPartitionAssignmentsRequestTopic{Topic: m.Topic})
		}
		t := &req.Topics[len(req.Topics)-1]
		t.Partitions = append(t.Partitions, kmsg.AlterPartitionAssignmentsRequestTopicPartition{Partition: m.Partition, Replicas: m.to})
	}
	ctx, cancel := context.WithTimeout(c.life, c.patience())
	defer cancel()
	var unknown error // clients ask again after this answer, but from the coordinator it is final
	err := c.administer(ctx, "reassign", req, func(resp kmsg.Response, unsure bool) error {
		err := reassignResult(resp.(*kmsg.AlterPartitionAssignmentsResponse), unsure)
		if errors.Is(err, kerr.UnknownTopicOrPartition) {
			unknown, err = err, nil
		}
		return err
	})
	return cmp.Or(err, unknown)
}

// reassignResult returns the first error in resp. That nothing is left to cancel is none if an earlier
// attempt may have done it.
func reassignResult(resp *kmsg.AlterPartitionAssignmentsResponse, unsure bool) error {
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			if p.ErrorCode == 0 || unsure && p.ErrorCode == kerr.NoReassignmentInProgress.Code {
				continue
			}
			return answered(fmt.Sprintf("reassign %s-%d", t.Topic, p.Partition), p.ErrorCode, p.ErrorMessage)
		}
	}
	return answered("reassign", resp.ErrorCode, resp.ErrorMessage)
}
