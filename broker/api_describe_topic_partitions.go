package broker

// DescribeTopicPartitions (key 75), version 0: a paginated description of topics and their partitions, including the
// eligible leader replicas (ELR). Metadata returns the same without the ELR and without pagination.

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/broker/internal/hosted"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

func (b *Broker) describeTopicPartitions(_ context.Context, r *wire.Request, req *kmsg.DescribeTopicPartitionsRequest) wire.Reply {
	im, cursor := b.Image(), kmsg.DescribeTopicPartitionsRequestCursor{}
	if req.Cursor != nil {
		cursor = *req.Cursor
	}
	var names []string
	for _, t := range req.Topics {
		names = append(names, t.Topic)
	}
	if req.Cursor != nil && (cursor.Partition < 0 || len(names) > 0 && !slices.Contains(names, cursor.Topic)) {
		return reject(r, kerr.InvalidRequest.Code)
	}
	if len(names) == 0 {
		for t := range im.Topics() {
			names = append(names, t.Name)
		}
	}
	slices.Sort(names)
	names = slices.DeleteFunc(slices.Compact(names), func(name string) bool { return name < cursor.Topic })

	resp := req.ResponseKind().(*kmsg.DescribeTopicPartitionsResponse)
	resp.Topics = []kmsg.DescribeTopicPartitionsResponseTopic{}
	d := describer{image: im, listener: r.Conn.Listener()}
	for room := min(max(req.ResponsePartitionLimit, 1), int32(b.cfg.config().MaxDescribedPartitions)); len(names) > 0; names = names[1:] {
		from := int32(0)
		if names[0] == cursor.Topic {
			from = cursor.Partition
		}
		next := &kmsg.DescribeTopicPartitionsResponseNextCursor{Topic: names[0], Partition: from}
		if room == 0 {
			resp.NextCursor = next
			break
		}
		t := d.describePage(names[0], from, room)
		resp.Topics = append(resp.Topics, t)
		room -= int32(len(t.Partitions))
		next.Partition += int32(len(t.Partitions))
		if topic := im.TopicByName(names[0]); topic != nil && int(next.Partition) < len(topic.Partitions) {
			resp.NextCursor = next
			break
		}
	}
	return wire.Reply{Response: resp}
}

// describePage describes up to room partitions of a topic, which may not exist.
func (d *describer) describePage(name string, from, room int32) kmsg.DescribeTopicPartitionsResponseTopic {
	t := kmsg.NewDescribeTopicPartitionsResponseTopic()
	t.Topic, t.Partitions = &name, []kmsg.DescribeTopicPartitionsResponseTopicPartition{}
	known := d.image.TopicByName(name)
	if known == nil {
		absent := d.requestedTopic(hosted.ByName(name))
		t.ErrorCode, t.IsInternal = absent.ErrorCode, absent.IsInternal
		return t
	}
	t.TopicID, t.IsInternal, t.AuthorizedOperations = known.ID, metadata.InternalTopic(name), topicOperations
	for i := from; int(i) < len(known.Partitions) && i-from < room; i++ {
		p := kmsg.NewDescribeTopicPartitionsResponseTopicPartition()
		m := d.partition(i, &known.Partitions[i])
		p.Partition, p.LeaderID, p.LeaderEpoch = m.Partition, m.Leader, m.LeaderEpoch
		p.Replicas, p.ISR, p.OfflineReplicas = m.Replicas, m.ISR, m.OfflineReplicas
		p.EligibleLeaderReplicas, p.LastKnownELR = append([]int32{}, known.Partitions[i].ELR...), []int32{}
		if last := known.Partitions[i].LastKnownLeader; last != metadata.NoLeader {
			p.LastKnownELR = []int32{last} // Kafka, too, keeps the last leader under this name
		}
		t.Partitions = append(t.Partitions, p)
	}
	return t
}
