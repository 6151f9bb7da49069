package broker

// Metadata (key 3), versions 0 to 13: brokers and topics, as this broker knows them. Addresses are those of the
// listener that received the request. Fenced brokers are not listed. A partition whose leader is not listed has
// LEADER_NOT_AVAILABLE. Leader epochs are the real ones, since clients discard metadata with an older epoch than they
// have seen. ControllerID names a broker, because every broker accepts admin requests and forwards them.
//
// A topic that is requested by name and does not exist is created if the request and auto.create.topics.enable allow
// it (auto_create.go). The response waits briefly for the creation, and carries the error if it fails. With Strict
// the response does not wait, and reports the topic as unknown.
//
// Version 0 requests all topics with an empty list, and later versions with null. Version 4 adds the flag that allows
// auto-creation; 5 offline replicas; 7 leader epochs; 8 authorized operations; 9 the flexible encoding; 10 topic ids
// in the response; 12 requests by topic id; and 13 a top-level error that makes clients bootstrap again, which is
// sent here only as an injected error.

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/broker/internal/hosted"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// The operations that Kafka has for a cluster and for a topic, as bits.
const (
	clusterOperations int32 = 1<<5 | 1<<7 | 1<<8 | 1<<9 | 1<<10 | 1<<11 | 1<<12
	topicOperations   int32 = 1<<3 | 1<<4 | 1<<5 | 1<<6 | 1<<7 | 1<<8 | 1<<10 | 1<<11
)

func (b *Broker) describeMetadata(_ context.Context, r *wire.Request, req *kmsg.MetadataRequest) wire.Reply {
	if malformedMetadata(req) {
		return reject(r, kerr.InvalidRequest.Code)
	}
	im, rejected := b.Image(), map[string]int16(nil)
	if req.Version < 4 || req.AllowAutoTopicCreation {
		im, rejected = b.createMissingTopics(r.Conn, req, im)
	}
	resp := metadataResponse(&b.cfg, im, req, r.Conn.Listener())
	for i := range resp.Topics {
		if t := &resp.Topics[i]; t.ErrorCode == kerr.UnknownTopicOrPartition.Code && t.Topic != nil && rejected[*t.Topic] != 0 {
			t.ErrorCode = rejected[*t.Topic]
		}
	}
	return wire.Reply{Response: resp}
}

// metadataResponse builds the response to a well-formed request from im, with the addresses of one listener.
func metadataResponse(cfg *Config, im *metadata.Image, req *kmsg.MetadataRequest, listener string) *kmsg.MetadataResponse {
	resp := req.ResponseKind().(*kmsg.MetadataResponse)
	d := describer{image: im, listener: listener, version: req.Version, operations: req.IncludeTopicAuthorizedOperations}
	resp.ClusterID = kmsg.StringPtr(cfg.ClusterID)
	resp.ControllerID = controllerID(cfg.ID, d.image)
	resp.Brokers = d.brokers()
	resp.Topics = d.topics(req)
	if req.IncludeClusterAuthorizedOperations {
		resp.AuthorizedOperations = clusterOperations
	}
	return resp
}

// malformedMetadata reports whether req asks for a topic with neither name nor id, or by an id
// before version 12.
func malformedMetadata(req *kmsg.MetadataRequest) bool {
	return slices.ContainsFunc(req.Topics, func(t kmsg.MetadataRequestTopic) bool {
		requestedTopic, byID := t.Topic != nil, t.TopicID != [16]byte{}
		return !requestedTopic && !byID || byID && req.Version < 12
	})
}

// controllerID returns the id of an unfenced broker: this one if possible, -1 if there is none.
func controllerID(self int32, im *metadata.Image) int32 {
	if me, ok := im.Broker(self); ok && !me.Fenced {
		return self
	}
	for _, broker := range im.Brokers() {
		if !broker.Fenced {
			return broker.ID
		}
	}
	return -1
}

// A describer turns an image into the parts of a response, for a client of one listener.
type describer struct {
	image      *metadata.Image
	listener   string
	version    int16
	operations bool // list the allowed operations
}

// liveEndpoint returns an unfenced broker and its address on the listener. It returns false if there is no such
// broker or address.
func (d *describer) liveEndpoint(id int32) (metadata.Broker, metadata.Endpoint, bool) {
	broker, ok := d.image.Broker(id)
	if !ok || broker.Fenced {
		return broker, metadata.Endpoint{}, false
	}
	e, ok := broker.Endpoint(d.listener)
	return broker, e, ok
}

func (d *describer) brokers() []kmsg.MetadataResponseBroker {
	brokers := []kmsg.MetadataResponseBroker{}
	for _, known := range d.image.Brokers() {
		if broker, e, ok := d.liveEndpoint(known.ID); ok {
			brokers = append(brokers, kmsg.MetadataResponseBroker{NodeID: broker.ID, Host: e.Host, Port: e.Port, Rack: hosted.RackOf(broker)})
		}
	}
	return brokers
}

// topics describes what the request asks for: every topic, or once each topic that it names.
func (d *describer) topics(req *kmsg.MetadataRequest) []kmsg.MetadataResponseTopic {
	topics := []kmsg.MetadataResponseTopic{}
	if req.Topics == nil || len(req.Topics) == 0 && req.Version == 0 {
		for t := range d.image.Topics() {
			topics = append(topics, d.topic(t))
		}
		return topics
	}
	type name struct {
		id   metadata.UUID
		name string
	}
	seen := map[name]bool{}
	for _, want := range req.Topics {
		ref := hosted.TopicRef{ID: want.TopicID, ByID: want.TopicID != [16]byte{}}
		if !ref.ByID {
			ref.Name = *want.Topic
		}
		if n := (name{ref.ID, ref.Name}); !seen[n] {
			seen[n] = true
			topics = append(topics, d.requestedTopic(ref))
		}
	}
	return topics
}

// requestedTopic describes one topic that the request names. The topic may not exist.
func (d *describer) requestedTopic(ref hosted.TopicRef) kmsg.MetadataResponseTopic {
	if !ref.ByID {
		if err := metadata.ValidateTopicName(ref.Name); err != nil {
			return d.topicError(ref, err)
		}
	}
	t, err := ref.Find(d.image)
	if err != nil {
		return d.topicError(ref, err)
	}
	return d.topic(t)
}

func (d *describer) topicError(ref hosted.TopicRef, err error) kmsg.MetadataResponseTopic {
	topic := kmsg.NewMetadataResponseTopic()
	topic.ErrorCode, topic.TopicID = wire.Code(err), ref.ID
	if !ref.ByID {
		topic.Topic = &ref.Name
	}
	topic.IsInternal = metadata.InternalTopic(ref.Name)
	topic.Partitions = []kmsg.MetadataResponseTopicPartition{}
	return topic
}

func (d *describer) topic(t *metadata.Topic) kmsg.MetadataResponseTopic {
	topic := kmsg.NewMetadataResponseTopic()
	topic.Topic, topic.TopicID, topic.IsInternal = &t.Name, t.ID, metadata.InternalTopic(t.Name)
	if d.operations {
		topic.AuthorizedOperations = topicOperations
	}
	topic.Partitions = make([]kmsg.MetadataResponseTopicPartition, len(t.Partitions))
	for i := range t.Partitions {
		topic.Partitions[i] = d.partition(int32(i), &t.Partitions[i])
	}
	return topic
}

func (d *describer) partition(n int32, p *metadata.Partition) kmsg.MetadataResponseTopicPartition {
	a := kmsg.NewMetadataResponseTopicPartition()
	a.Partition, a.Leader, a.LeaderEpoch = n, p.Leader, p.LeaderEpoch
	a.Replicas, a.ISR, a.OfflineReplicas = p.Replicas, p.ISR, []int32{}
	for _, id := range p.Replicas {
		if broker, ok := d.image.Broker(id); !ok || broker.Fenced {
			a.OfflineReplicas = append(a.OfflineReplicas, id)
		}
	}
	if _, _, ok := d.liveEndpoint(p.Leader); !ok {
		a.Leader, a.ErrorCode = metadata.NoLeader, kerr.LeaderNotAvailable.Code
	}
	return a
}
