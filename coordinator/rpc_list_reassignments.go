package coordinator

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
)

// This file handles ListPartitionReassignments (46), forwarded in an Envelope. It lists the requested partitions that
// are being reassigned, or all such partitions if the topics are null. Unknown partitions are omitted.

func (a *activeCoordinator) listReassignments(req *kmsg.ListPartitionReassignmentsRequest) (kmsg.Response, error) {
	// Once it has applied an entry of its own, this node has everything that was committed before the request
	// arrived. Without that, another node could be ahead and have reported the end of a reassignment already.
	if err := a.n.verifyLeadership(a.ctx); err != nil {
		return nil, err
	}
	asked := map[metadata.TopicPartition]bool{}
	for _, t := range req.Topics {
		for _, p := range t.Partitions {
			asked[metadata.TopicPartition{Topic: t.Topic, Partition: p}] = true
		}
	}
	resp := req.ResponseKind().(*kmsg.ListPartitionReassignmentsResponse)
	for t := range a.n.Image().Topics() {
		listed := kmsg.ListPartitionReassignmentsResponseTopic{Topic: t.Name}
		for i := range t.Partitions {
			p := &t.Partitions[i]
			if p.Moving() && (req.Topics == nil || asked[metadata.TopicPartition{Topic: t.Name, Partition: int32(i)}]) {
				listed.Partitions = append(listed.Partitions, kmsg.ListPartitionReassignmentsResponseTopicPartition{
					Partition: int32(i), Replicas: p.Replicas, AddingReplicas: p.Adding(), RemovingReplicas: p.Removing(),
				})
			}
		}
		if len(listed.Partitions) > 0 {
			resp.Topics = append(resp.Topics, listed)
		}
	}
	return resp, nil
}
