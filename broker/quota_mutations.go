package broker

// controller_mutation_rate (KIP-599) limits the partitions that a client creates and deletes. Kafka counts them in
// its controller. Here the forwarding broker counts them, because it knows the client.
//
// One topic may exceed the quota. The topics after it are rejected with THROTTLING_QUOTA_EXCEEDED in the request
// versions that have this error. In older versions they succeed, and the connection is muted. A topic that fails is
// not charged.
//
// Authorization comes first, but the coordinator decides it. So a topic that this broker's ACLs deny is forwarded
// whatever the quota, and is charged only if it succeeds.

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

// mutationCharges tracks what one request is charged against controller_mutation_rate.
type mutationCharges struct {
	quotas   *clientQuotas
	quota    quota.Quota
	strict   bool           // the request version supports THROTTLING_QUOTA_EXCEEDED
	paid     map[string]int // partitions charged, by topic
	unpaid   map[string]int // partitions of the topics that allowed denies
	allowed  func(topic string) bool
	rejected []string
}

// withMutationQuota is like forwarded, for a request that counts against the mutation quota. The handler calls
// metered if the client has such a quota, and plain otherwise.
func withMutationQuota[Q kmsg.Request](b *Broker, strictFrom int16, plain func(context.Context, Q) kmsg.Response,
	metered func(context.Context, Q, *mutationCharges) kmsg.Response,
) handler[Q] {
	return func(ctx context.Context, r *wire.Request, req Q) wire.Reply {
		q, ok := b.quotas.Of(r, metadata.ControllerMutationRate)
		if !ok {
			return forwarded(b, plain)(ctx, r, req)
		}
		m := &mutationCharges{
			quotas: b.quotas, quota: q, strict: r.Version >= strictFrom, paid: map[string]int{}, unpaid: map[string]int{},
			allowed: b.mayMutate(r.Conn, kmsg.Key(req.Key())),
		}
		reply := forwarded(b, func(ctx context.Context, req Q) kmsg.Response { return metered(ctx, req, m) })(ctx, r, req)
		reply.Mute = m.delay()
		return reply
	}
}

// chargeOrReject charges the quota for the partitions of a topic, and returns true if the topic is rejected instead.
// A duplicate topic is let through, so that the coordinator can report the duplicate.
func (m *mutationCharges) chargeOrReject(topic string, partitions int) bool {
	if partitions <= 0 || m.paid[topic] > 0 {
		return false
	}
	if !m.allowed(topic) {
		m.unpaid[topic] = partitions
		return false
	}
	if !m.strict {
		m.quotas.Charge(m.quota, (*quota.Bucket).Take, float64(partitions))
	} else if m.quotas.Charge(m.quota, (*quota.Bucket).TakeUnlessOver, float64(partitions)) > 0 {
		m.rejected = append(m.rejected, topic)
		return true
	}
	m.paid[topic] = partitions
	return false
}

// settle charges for an unpaid topic that has succeeded, and refunds the charge for one that has definitely failed.
func (m *mutationCharges) settle(topic string, code int16) {
	if n := m.unpaid[topic]; n > 0 && code == 0 {
		m.quotas.Charge(m.quota, (*quota.Bucket).Take, float64(n))
		delete(m.unpaid, topic)
	}
	if n := m.paid[topic]; n > 0 && code != 0 && code != kerr.RequestTimedOut.Code {
		m.quotas.Charge(m.quota, (*quota.Bucket).Take, -float64(n))
		delete(m.paid, topic)
	}
}

func (m *mutationCharges) delay() time.Duration {
	if m.strict && len(m.rejected) == 0 {
		return 0
	}
	return m.quotas.Charge(m.quota, (*quota.Bucket).Take, 0)
}

func mutationsExceeded() (code int16, message *string) {
	return kerr.ThrottlingQuotaExceeded.Code, kmsg.StringPtr("controller_mutation_rate is exceeded: try again after the throttle time")
}

func (b *Broker) createTopicsMetered(ctx context.Context, req *kmsg.CreateTopicsRequest, m *mutationCharges) kmsg.Response {
	im := b.Image()
	req.Topics = slices.DeleteFunc(req.Topics, func(t kmsg.CreateTopicsRequestTopic) bool {
		n := int(t.NumPartitions)
		if len(t.ReplicaAssignment) > 0 {
			n = len(t.ReplicaAssignment)
		} else if n == -1 {
			n = b.cfg.config().NumPartitions
		}
		return im.TopicByName(t.Topic) == nil && n <= metadata.MaxNewPartitions && m.chargeOrReject(t.Topic, n)
	})
	resp := b.createTopics(ctx, req).(*kmsg.CreateTopicsResponse)
	for _, t := range resp.Topics {
		m.settle(t.Topic, t.ErrorCode)
	}
	for _, name := range m.rejected {
		t := kmsg.NewCreateTopicsResponseTopic()
		t.Topic = name
		t.ErrorCode, t.ErrorMessage = mutationsExceeded()
		resp.Topics = append(resp.Topics, t)
	}
	fillNullConfigs(resp)
	return resp
}

func (b *Broker) createPartitionsMetered(ctx context.Context, req *kmsg.CreatePartitionsRequest, m *mutationCharges) kmsg.Response {
	im := b.Image()
	req.Topics = slices.DeleteFunc(req.Topics, func(want kmsg.CreatePartitionsRequestTopic) bool {
		t := im.TopicByName(want.Topic)
		return t != nil && m.chargeOrReject(t.Name, min(int(want.Count)-len(t.Partitions), metadata.MaxNewPartitions))
	})
	resp := b.createPartitions(ctx, req).(*kmsg.CreatePartitionsResponse)
	for _, t := range resp.Topics {
		m.settle(t.Topic, t.ErrorCode)
	}
	for _, name := range m.rejected {
		t := kmsg.CreatePartitionsResponseTopic{Topic: name}
		t.ErrorCode, t.ErrorMessage = mutationsExceeded()
		resp.Topics = append(resp.Topics, t)
	}
	return resp
}

func (b *Broker) deleteTopicsMetered(ctx context.Context, req *kmsg.DeleteTopicsRequest, m *mutationCharges) kmsg.Response {
	if !b.cfg.config().DeleteTopics { // The coordinator rejects every topic, whatever the quota.
		return b.deleteTopics(ctx, req)
	}
	im := b.Image()
	find := func(name *string, id metadata.UUID) *metadata.Topic {
		if name != nil {
			return im.TopicByName(*name)
		}
		return im.TopicByID(id)
	}
	chargeOrReject := func(t *metadata.Topic) bool { return t != nil && m.chargeOrReject(t.Name, len(t.Partitions)) }
	req.TopicNames = slices.DeleteFunc(req.TopicNames, func(name string) bool { return chargeOrReject(im.TopicByName(name)) })
	req.Topics = slices.DeleteFunc(req.Topics, func(t kmsg.DeleteTopicsRequestTopic) bool { return chargeOrReject(find(t.Topic, t.TopicID)) })
	resp := b.deleteTopics(ctx, req).(*kmsg.DeleteTopicsResponse)
	for _, response := range resp.Topics {
		if t := find(response.Topic, response.TopicID); t != nil {
			m.settle(t.Name, response.ErrorCode)
		}
	}
	for _, name := range m.rejected {
		t := kmsg.DeleteTopicsResponseTopic{Topic: &name, TopicID: im.TopicByName(name).ID}
		t.ErrorCode, t.ErrorMessage = mutationsExceeded()
		resp.Topics = append(resp.Topics, t)
	}
	return resp
}
