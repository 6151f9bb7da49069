package broker

// AlterPartitionReassignments (key 45), versions 0 and 1: moves partitions to other replicas, or cancels
// that. The request is forwarded to the active coordinator. This broker then waits until its own image
// shows that the moves have begun. ListPartitionReassignments (key 46) is only forwarded.
//
// All versions use the flexible encoding. Version 1 can forbid a change of the replication factor.

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
)

func (b *Broker) reassign(ctx context.Context, req *kmsg.AlterPartitionAssignmentsRequest) kmsg.Response {
	resp, ok := forwardAdmin[*kmsg.AlterPartitionAssignmentsResponse](ctx, b, req, req)
	if !ok {
		return resp
	}
	targets := map[metadata.TopicPartition][]int32{}
	for i, t := range resp.Topics { // in the order of the request
		for j, p := range t.Partitions {
			if p.ErrorCode == 0 {
				targets[metadata.TopicPartition{Topic: t.Topic, Partition: p.Partition}] = req.Topics[i].Partitions[j].Replicas
			}
		}
	}
	b.awaitImage(ctx, func(im *metadata.Image) bool { return hasTargets(im, targets) })
	return resp
}

// hasTargets reports whether each partition in im has, or is being reassigned to, its target replicas. For a nil
// target (a cancellation), no reassignment may be in progress.
func hasTargets(im *metadata.Image, targets map[metadata.TopicPartition][]int32) bool {
	for name, target := range targets {
		t := im.TopicByName(name.Topic)
		if t == nil || int(name.Partition) >= len(t.Partitions) {
			return false
		}
		if p := t.Partitions[name.Partition]; target == nil && p.Moving() || target != nil && !slices.Equal(p.Target(), target) {
			return false
		}
	}
	return true
}
