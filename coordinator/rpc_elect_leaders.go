package coordinator

import (
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/coordinator/state"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// This file handles ElectLeaders (43), forwarded in an Envelope. Type 0, the only type in version 0, elects preferred
// leaders. Type 1 holds unclean elections where no eligible replica is left. Null topics means all partitions; those
// that need no election are then omitted from the response, as in Kafka. The request's timeout is ignored.

func (a *activeCoordinator) electLeaders(req *kmsg.ElectLeadersRequest, propose proposer) (kmsg.Response, error) {
	resp := req.ResponseKind().(*kmsg.ElectLeadersResponse)
	resp.Topics = []kmsg.ElectLeadersResponseTopic{}
	if req.ElectionType != 0 && req.ElectionType != 1 {
		resp.ErrorCode = wire.Code(metadata.ErrInvalidRequest)
		return resp, nil
	}
	partitions, topics := a.requestedPartitions(req)
	if partitions != nil && len(partitions) == 0 {
		return resp, nil
	}
	result, err := propose(state.ElectLeaders{Unclean: req.ElectionType == 1, Partitions: partitions})
	if err != nil {
		return nil, err
	}
	builder := electResponseBuilder{resp: resp}
	for i, r := range result.Partitions {
		switch {
		case partitions == nil && errors.Is(r.Err, metadata.ErrElectionNotNeeded):
			continue
		case r.Topic == "":
			r.Topic = topics[i]
			r.Err = fmt.Errorf("%w: %s", metadata.ErrUnknownTopicOrPartition, r.Topic)
		}
		builder.add(r.Topic, r.ID.Partition, r.Err)
	}
	return resp, nil
}

// requestedPartitions returns the partitions that the request names, each with the name of its topic, or nil if
// it asks for all. The id of an unknown topic is zero.
func (a *activeCoordinator) requestedPartitions(req *kmsg.ElectLeadersRequest) (partitions []metadata.TopicIDPartition, topics []string) {
	if req.Topics == nil {
		return nil, nil
	}
	im := a.n.Image()
	partitions = []metadata.TopicIDPartition{}
	for _, t := range req.Topics {
		var id metadata.UUID
		if topic := im.TopicByName(t.Topic); topic != nil {
			id = topic.ID
		}
		for _, p := range t.Partitions {
			partitions, topics = append(partitions, metadata.TopicIDPartition{Topic: id, Partition: p}), append(topics, t.Topic)
		}
	}
	return partitions, topics
}

// electResponseBuilder builds the response, grouping the results by topic.
type electResponseBuilder struct {
	resp *kmsg.ElectLeadersResponse
	at   map[string]int
}

func (e *electResponseBuilder) add(topic string, partition int32, err error) {
	if e.at == nil {
		e.at = map[string]int{}
	}
	at, ok := e.at[topic]
	if !ok {
		t := kmsg.NewElectLeadersResponseTopic()
		t.Topic = topic
		at = len(e.resp.Topics)
		e.at[topic], e.resp.Topics = at, append(e.resp.Topics, t)
	}
	p := kmsg.NewElectLeadersResponseTopicPartition()
	p.Partition, p.ErrorCode, p.ErrorMessage = partition, wire.Code(err), wire.Message(err)
	e.resp.Topics[at].Partitions = append(e.resp.Topics[at].Partitions, p)
}
