package broker

// OffsetForLeaderEpoch (key 23), versions 2 to 4: where a leader epoch ends in the leader's log
// (KIP-101, KIP-320). After a change of leader, clients ask whether what they have read was
// truncated. Brokers of this cluster learn that from Fetch.
//
// Version 3 adds the sender's replica id, which is ignored here, and 4 the flexible encoding.

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/broker/internal/hosted"
	"github.com/brokersim/brokersim/wire"
)

func (b *Broker) offsetForLeaderEpoch(req *kmsg.OffsetForLeaderEpochRequest) kmsg.Response {
	resp := req.ResponseKind().(*kmsg.OffsetForLeaderEpochResponse)
	im := b.Image()
	for _, t := range req.Topics {
		topic := kmsg.NewOffsetForLeaderEpochResponseTopic()
		topic.Topic = t.Topic
		for _, p := range t.Partitions {
			a := kmsg.NewOffsetForLeaderEpochResponseTopicPartition()
			a.Partition = p.Partition
			r, _, err := b.lookup.Replica(im, hosted.ByName(t.Topic), p.Partition)
			if err == nil {
				end, e := r.EndOffsetForEpoch(p.CurrentLeaderEpoch, p.LeaderEpoch)
				if err = e; err == nil {
					a.LeaderEpoch, a.EndOffset = end.Epoch, end.Offset
				}
			}
			a.ErrorCode = wire.Code(err)
			topic.Partitions = append(topic.Partitions, a)
		}
		resp.Topics = append(resp.Topics, topic)
	}
	return resp
}
