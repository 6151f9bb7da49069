package coordinator

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
)

// ListPartitionReassignments (46), in an Envelope: those of the named partitions that are moving, or
// all that are if the topics are null. Unknown ones are left out.

func (a *active) listReassignments(req *kmsg.ListPartitionReassignmentsRequest) (kmsg.Response, error) {
	// Once an entry of its own is applied, this node has all that was committed before the request came.
	// Until then another node may be ahead of it, and have shown the end of a move already.
	if err := a.n.verify(a.ctx); err != nil {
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
