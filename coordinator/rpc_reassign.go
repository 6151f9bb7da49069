package coordinator

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/coordinator/state"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// AlterPartitionReassignments (45), in an Envelope: begins to move partitions or, where the replicas are
// null, cancels that. The answer comes when it is decided, not when the logs are copied.

func reassign(req *kmsg.AlterPartitionAssignmentsRequest, propose proposer) (kmsg.Response, error) {
	cmd := state.Reassign{KeepFactor: req.Version >= 1 && !req.AllowReplicationFactorChange}
	resp := req.ResponseKind().(*kmsg.AlterPartitionAssignmentsResponse)
	resp.AllowReplicationFactorChange = !cmd.KeepFactor
	var open []*kmsg.AlterPartitionAssignmentsResponseTopicPartition // one for each of cmd
	for _, t := range req.Topics {
		answers := make([]kmsg.AlterPartitionAssignmentsResponseTopicPartition, len(t.Partitions))
		resp.Topics = append(resp.Topics, kmsg.AlterPartitionAssignmentsResponseTopic{Topic: t.Topic, Partitions: answers})
		possible := metadata.ValidateTopicName(t.Topic) == nil // other names may be too long for the log
		for i, p := range t.Partitions {
			answers[i].Partition = p.Partition
			if !possible {
				answers[i].ErrorCode = wire.Code(metadata.ErrUnknownTopicOrPartition)
				continue
			}
			name := metadata.TopicPartition{Topic: t.Topic, Partition: p.Partition}
			cmd.Partitions = append(cmd.Partitions, state.Reassignment{TopicPartition: name, Cancel: p.Replicas == nil, To: p.Replicas})
			open = append(open, &answers[i])
		}
	}
	if len(open) == 0 {
		return resp, nil
	}
	if len(open) > maxReassignments {
		err := fmt.Errorf("%w: %d partitions, one request may reassign %d", metadata.ErrPolicyViolation, len(open), maxReassignments)
		resp.Topics, resp.ErrorCode, resp.ErrorMessage = nil, wire.Code(err), wire.Message(err)
		return resp, nil
	}
	result, err := propose(cmd)
	if err != nil {
		return nil, err
	}
	for i, answer := range open {
		answer.ErrorCode, answer.ErrorMessage = wire.Code(result.Partitions[i].Err), wire.Message(result.Partitions[i].Err)
	}
	return resp, nil
}

// maxReassignments is how many partitions one request may name. Kafka changes no more at once.
const maxReassignments = 10_000
