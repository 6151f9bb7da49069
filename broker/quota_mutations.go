package broker

// controller_mutation_rate (KIP-599) counts the partitions that a client creates and deletes. Kafka
// counts them in its controller; here the broker that forwards does, which knows the client.
//
// One topic may overdraw the quota. The topics after it are refused with THROTTLING_QUOTA_EXCEEDED, in
// the versions that know this error; older ones succeed and are muted. A topic that fails costs nothing.

import (
	"context"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/quota"
	"github.com/brokersim/brokersim/wire"
)

// mutations is what one request costs.
type mutations struct {
	quotas  *clientQuotas
	quota   quota.Quota
	strict  bool           // the client knows the error
	paid    map[string]int // by topic
	refused []string
}

// mutating is forwarded for a request that the quota counts. If there is one, metered is called in
// place of plain.
func mutating[Q kmsg.Request](b *Broker, strictFrom int16, plain func(context.Context, Q) kmsg.Response,
	metered func(context.Context, Q, *mutations) kmsg.Response,
) handler[Q] {
	return func(ctx context.Context, r *wire.Request, req Q) wire.Reply {
		q, ok := b.quotas.of(r, metadata.ControllerMutationRate)
		if !ok {
			return forwarded(b, plain)(ctx, r, req)
		}
		m := &mutations{quotas: b.quotas, quota: q, strict: r.Version >= strictFrom, paid: map[string]int{}}
		reply := forwarded(b, func(ctx context.Context, req Q) kmsg.Response { return metered(ctx, req, m) })(ctx, r, req)
		reply.Mute = m.delay()
		return reply
	}
}

// refuses pays for the partitions of a topic, or reports that the quota does not allow it. A topic that
// is named again passes, so that the coordinator can object to that.
func (m *mutations) refuses(topic string, partitions int) bool {
	if partitions <= 0 || m.paid[topic] > 0 {
		return false
	}
	if !m.strict {
		m.quotas.charge(m.quota, (*quota.Bucket).Take, float64(partitions))
	} else if m.quotas.charge(m.quota, (*quota.Bucket).TakeUnlessOver, float64(partitions)) > 0 {
		m.refused = append(m.refused, topic)
		return true
	}
	m.paid[topic] = partitions
	return false
}

// ended gives back what was paid for a topic, if it is known to have failed.
func (m *mutations) ended(topic string, code int16) {
	if n := m.paid[topic]; n > 0 && code != 0 && code != kerr.RequestTimedOut.Code {
		m.quotas.charge(m.quota, (*quota.Bucket).Take, -float64(n))
		delete(m.paid, topic)
	}
}

func (m *mutations) delay() time.Duration {
	if m.strict && len(m.refused) == 0 {
		return 0
	}
	return m.quotas.charge(m.quota, (*quota.Bucket).Take, 0)
}

func mutationsExceeded() (code int16, message *string) {
	return kerr.ThrottlingQuotaExceeded.Code, kmsg.StringPtr("controller_mutation_rate is exceeded: try again after the throttle time")
}

func (b *Broker) createTopicsMetered(ctx context.Context, req *kmsg.CreateTopicsRequest, m *mutations) kmsg.Response {
	im := b.Image()
	req.Topics = slices.DeleteFunc(req.Topics, func(t kmsg.CreateTopicsRequestTopic) bool {
		n := int(t.NumPartitions)
		if len(t.ReplicaAssignment) > 0 {
			n = len(t.ReplicaAssignment)
		} else if n == -1 {
			n = b.cfg.config().NumPartitions
		}
		return im.TopicByName(t.Topic) == nil && n <= metadata.MaxNewPartitions && m.refuses(t.Topic, n)
	})
	resp := b.createTopics(ctx, req).(*kmsg.CreateTopicsResponse)
	for _, t := range resp.Topics {
		m.ended(t.Topic, t.ErrorCode)
	}
	for _, name := range m.refused {
		t := kmsg.NewCreateTopicsResponseTopic()
		t.Topic = name
		t.ErrorCode, t.ErrorMessage = mutationsExceeded()
		resp.Topics = append(resp.Topics, t)
	}
	completeCreated(resp)
	return resp
}

func (b *Broker) createPartitionsMetered(ctx context.Context, req *kmsg.CreatePartitionsRequest, m *mutations) kmsg.Response {
	im := b.Image()
	req.Topics = slices.DeleteFunc(req.Topics, func(want kmsg.CreatePartitionsRequestTopic) bool {
		t := im.TopicByName(want.Topic)
		return t != nil && m.refuses(t.Name, min(int(want.Count)-len(t.Partitions), metadata.MaxNewPartitions))
	})
	resp := b.createPartitions(ctx, req).(*kmsg.CreatePartitionsResponse)
	for _, t := range resp.Topics {
		m.ended(t.Topic, t.ErrorCode)
	}
	for _, name := range m.refused {
		t := kmsg.CreatePartitionsResponseTopic{Topic: name}
		t.ErrorCode, t.ErrorMessage = mutationsExceeded()
		resp.Topics = append(resp.Topics, t)
	}
	return resp
}

func (b *Broker) deleteTopicsMetered(ctx context.Context, req *kmsg.DeleteTopicsRequest, m *mutations) kmsg.Response {
	im := b.Image()
	find := func(name *string, id metadata.UUID) *metadata.Topic {
		if name != nil {
			return im.TopicByName(*name)
		}
		return im.TopicByID(id)
	}
	refuses := func(t *metadata.Topic) bool { return t != nil && m.refuses(t.Name, len(t.Partitions)) }
	req.TopicNames = slices.DeleteFunc(req.TopicNames, func(name string) bool { return refuses(im.TopicByName(name)) })
	req.Topics = slices.DeleteFunc(req.Topics, func(t kmsg.DeleteTopicsRequestTopic) bool { return refuses(find(t.Topic, t.TopicID)) })
	resp := b.deleteTopics(ctx, req).(*kmsg.DeleteTopicsResponse)
	for _, answer := range resp.Topics {
		if t := find(answer.Topic, answer.TopicID); t != nil {
			m.ended(t.Name, answer.ErrorCode)
		}
	}
	for _, name := range m.refused {
		t := kmsg.DeleteTopicsResponseTopic{Topic: &name, TopicID: im.TopicByName(name).ID}
		t.ErrorCode, t.ErrorMessage = mutationsExceeded()
		resp.Topics = append(resp.Topics, t)
	}
	return resp
}
