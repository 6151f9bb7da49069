package coordinator

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/coordinator/state"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// This file handles AlterPartitionReassignments (45), forwarded in an Envelope. It starts reassignments, or cancels
// them where the replicas are null. The response is sent when the command is committed, not when the logs have been
// copied.

func reassign(req *kmsg.AlterPartitionAssignmentsRequest, propose proposer) (kmsg.Response, error) {
	cmd := state.Reassign{KeepFactor: req.Version >= 1 && !req.AllowReplicationFactorChange}
	resp := req.ResponseKind().(*kmsg.AlterPartitionAssignmentsResponse)
	resp.AllowReplicationFactorChange = !cmd.KeepFactor
	var pending []*kmsg.AlterPartitionAssignmentsResponseTopicPartition // the response entry for each of cmd.Partitions
	for _, t := range req.Topics {
		entries := make([]kmsg.AlterPartitionAssignmentsResponseTopicPartition, len(t.Partitions))
		resp.Topics = append(resp.Topics, kmsg.AlterPartitionAssignmentsResponseTopic{Topic: t.Topic, Partitions: entries})
		validName := metadata.ValidateTopicName(t.Topic) == nil // an invalid name may be too long for a Raft entry
		for i, p := range t.Partitions {
			entries[i].Partition = p.Partition
			if !validName {
				entries[i].ErrorCode = wire.Code(metadata.ErrUnknownTopicOrPartition)
				continue
			}
			name := metadata.TopicPartition{Topic: t.Topic, Partition: p.Partition}
			cmd.Partitions = append(cmd.Partitions, state.Reassignment{TopicPartition: name, Cancel: p.Replicas == nil, To: p.Replicas})
			pending = append(pending, &entries[i])
		}
	}
	if len(pending) == 0 {
		return resp, nil
	}
	if len(pending) > maxReassignments {
		err := fmt.Errorf("%w: %d partitions, one request may reassign %d", metadata.ErrPolicyViolation, len(pending), maxReassignments)
		resp.Topics, resp.ErrorCode, resp.ErrorMessage = nil, wire.Code(err), wire.Message(err)
		return resp, nil
	}
	result, err := propose(cmd)
	if err != nil {
		return nil, err
	}
	for i, entry := range pending {
		entry.ErrorCode, entry.ErrorMessage = wire.Code(result.Partitions[i].Err), wire.Message(result.Partitions[i].Err)
	}
	return resp, nil
}

// maxReassignments is the most partitions that one request may reassign. A larger request gets POLICY_VIOLATION.
// Kafka also limits one request to this many changes.
const maxReassignments = 10_000
