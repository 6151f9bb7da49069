package brokersim

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
)

// CreateTopic creates a topic, as a client would, and returns once every partition has a leader that serves clients
// and every running broker knows the topic. Each cfg is a topic config under Kafka's name, as in
// "min.insync.replicas=2". An error from a broker's response wraps a *kerr.Error.
func (c *Cluster) CreateTopic(name string, partitions, rf int, cfg ...string) error {
	t := topic{name, partitions, rf, cfg}
	if err := t.check(len(c.brokers())); err != nil {
		return fmt.Errorf("create topic %q: %w", name, err)
	}
	ctx, cancel := context.WithTimeout(c.life, c.stepTimeout()+t.creationTime())
	defer cancel()
	if err := c.createTopics(ctx, []topic{t}); err != nil {
		return err
	}
	return c.awaitTopic(ctx, name, All(topicHasLeaders(name), metadataPropagated()))
}

// creationTime returns how long the brokers may need to create the topic's logs. On a real disk each log needs an
// fsync.
func (t topic) creationTime() time.Duration {
	return time.Duration(t.partitions*t.rf) * 10 * time.Millisecond
}

// createTopics creates topics, with as many requests as their partitions need.
func (c *Cluster) createTopics(ctx context.Context, topics []topic) error {
	for len(topics) > 0 {
		n := topicsInFirstRequest(topics)
		if err := c.createTogether(ctx, topics[:n]); err != nil {
			return err
		}
		topics = topics[n:]
	}
	return nil
}

// topicsInFirstRequest returns how many of the leading topics fit within the partition limit of one request, and at
// least one.
func topicsInFirstRequest(topics []topic) (n int) {
	for partitions := 0; n < len(topics); n++ {
		if partitions += topics[n].partitions; partitions > metadata.MaxNewPartitions {
			return max(n, 1)
		}
	}
	return n
}

// createTogether creates topics with one request.
func (c *Cluster) createTogether(ctx context.Context, topics []topic) error {
	if err := c.awaitTopic(ctx, "", anyUnfenced); err != nil {
		return fmt.Errorf("create topics: %w", err)
	}
	before := c.latestImage()
	return c.sendAdminRequest(ctx, "create topics", createRequest(topics), func(resp kmsg.Response, maybeApplied bool) error {
		return createResult(resp.(*kmsg.CreateTopicsResponse), func(topic string) bool { return maybeApplied && before.TopicByName(topic) == nil })
	})
}

func createRequest(topics []topic) *kmsg.CreateTopicsRequest {
	req := kmsg.NewPtrCreateTopicsRequest()
	req.Version = 7
	for _, t := range topics {
		rt := kmsg.NewCreateTopicsRequestTopic()
		rt.Topic = t.name
		rt.NumPartitions = int32(t.partitions)
		rt.ReplicationFactor = int16(t.rf)
		for _, kv := range t.cfg {
			key, value, _ := strings.Cut(kv, "=")
			cfg := kmsg.NewCreateTopicsRequestTopicConfig()
			cfg.Name, cfg.Value = strings.TrimSpace(key), kmsg.StringPtr(strings.TrimSpace(value))
			rt.Configs = append(rt.Configs, cfg)
		}
		req.Topics = append(req.Topics, rt)
	}
	return req
}

// createResult returns the first error in resp. It ignores TOPIC_ALREADY_EXISTS if ours reports that an earlier
// attempt may have created the topic.
func createResult(resp *kmsg.CreateTopicsResponse, ours func(topic string) bool) error {
	for _, t := range resp.Topics {
		if t.ErrorCode == 0 || t.ErrorCode == kerr.TopicAlreadyExists.Code && ours(t.Topic) {
			continue
		}
		return responseError(fmt.Sprintf("create topic %q", t.Topic), t.ErrorCode, t.ErrorMessage)
	}
	return nil
}

// anyUnfenced holds when there is a broker to place a leader on.
func anyUnfenced(s Snapshot) (bool, string) {
	return slices.ContainsFunc(s.Brokers, func(b BrokerState) bool {
		ok, _ := Registered(b.ID, Unfenced)(s)
		return ok
	}), "a broker that runs and is unfenced"
}

// topicHasLeaders holds when every partition of the topic has a leader that serves clients.
func topicHasLeaders(name string) Cond {
	return func(s Snapshot) (bool, string) {
		found := false
		for _, p := range s.Partitions {
			if p.Topic != name {
				continue
			}
			found = true
			if ok, why := hasLeader(p); !ok {
				return false, why
			}
		}
		return found, fmt.Sprintf("topic %q to exist", name)
	}
}

// metadataPropagated holds when every running, unfenced broker has applied the newest metadata.
func metadataPropagated() Cond {
	return func(s Snapshot) (bool, string) {
		for _, b := range s.Brokers {
			if b.Process == Running && b.Registration == Unfenced && b.Offset < s.Offset {
				return false, fmt.Sprintf("broker %d to apply metadata offset %d: it is at %d", b.ID, s.Offset, b.Offset)
			}
		}
		return true, ""
	}
}
