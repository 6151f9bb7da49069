package broker

// DescribeProducers (key 61), version 0: the idempotent and transactional producers that a partition's log knows, and
// where their open transactions begin (KIP-664). As in Kafka, every replica responds from its own log, whether or not
// it is the leader. A partition that is requested twice appears once in the response, so that a small request cannot
// cause a huge response.

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/broker/internal/hosted"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

func (b *Broker) describeProducers(req *kmsg.DescribeProducersRequest) kmsg.Response {
	resp := req.ResponseKind().(*kmsg.DescribeProducersResponse)
	im, responded := b.Image(), map[metadata.TopicPartition]bool{}
	for _, t := range req.Topics {
		topic := kmsg.DescribeProducersResponseTopic{Topic: t.Topic}
		for _, n := range t.Partitions {
			if tp := (metadata.TopicPartition{Topic: t.Topic, Partition: n}); !responded[tp] {
				responded[tp] = true
				producers, err := producersOf(b.lookup, im, tp)
				topic.Partitions = append(topic.Partitions, kmsg.DescribeProducersResponseTopicPartition{
					Partition: n, ErrorCode: wire.Code(err), ActiveProducers: producers,
				})
			}
		}
		resp.Topics = append(resp.Topics, topic)
	}
	return resp
}

type activeProducer = kmsg.DescribeProducersResponseTopicPartitionActiveProducer

func producersOf(lookup *hosted.Lookup, im *metadata.Image, tp metadata.TopicPartition) (active []activeProducer, err error) {
	if err := metadata.ValidateTopicName(tp.Topic); err != nil {
		return nil, err
	}
	r, _, err := lookup.Replica(im, hosted.ByName(tp.Topic), tp.Partition)
	if err != nil {
		return nil, err
	}
	for _, p := range r.Log().Producers() {
		active = append(active, activeProducer{
			ProducerID: p.Producer.ID, ProducerEpoch: int32(p.Producer.Epoch), LastSequence: p.LastSequence,
			LastTimestamp: p.LastTimestamp, CoordinatorEpoch: p.CoordinatorEpoch, CurrentTxnStartOffset: p.FirstOffset,
		})
	}
	return active, nil
}
