package broker

import (
	"context"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// createMissingTopics creates the topics that req names and im does not have, if auto.create.topics.enable is on. It
// returns the image to respond from, which includes the new topics so that a client's first attempt succeeds, and the
// error codes of the topics that cannot be created. With Strict it returns im without waiting, as Kafka does: the
// client sees an unknown topic and has to retry.
func (b *Broker) createMissingTopics(conn *wire.Conn, req *kmsg.MetadataRequest, im *metadata.Image) (_ *metadata.Image, rejected map[string]int16) {
	if !b.cfg.config().AutoCreateTopics {
		return im, nil
	}
	ctx, names := b.onBehalfOf(conn), missingTopics(req, im)
	if b.cfg.config().Strict {
		if names = b.creation.begin(names); len(names) > 0 {
			b.wg.Go(func() {
				defer b.creation.end(names)
				b.createWithDefaults(ctx, names)
			})
		}
		return im, nil
	}
	if len(names) > 0 {
		rejected = map[string]int16{}
		for _, t := range b.createWithDefaults(ctx, names).(*kmsg.CreateTopicsResponse).Topics {
			if err := kerr.TypedErrorForCode(t.ErrorCode); err != nil && !err.Retriable && err != kerr.TopicAlreadyExists {
				rejected[t.Topic] = t.ErrorCode
			}
		}
	}
	return b.Image(), rejected
}

// missingTopics returns the valid topic names in req that im does not have, without duplicates, and at most as many
// as one request can create.
func missingTopics(req *kmsg.MetadataRequest, im *metadata.Image) (names []string) {
	seen := map[string]bool{}
	for _, t := range req.Topics {
		if len(names) == metadata.MaxNewPartitions {
			break
		}
		if t.Topic == nil || seen[*t.Topic] || im.TopicByName(*t.Topic) != nil || metadata.ValidateTopicName(*t.Topic) != nil {
			continue
		}
		seen[*t.Topic] = true
		names = append(names, *t.Topic)
	}
	return names
}

// autoCreateWait limits how long a broker waits for an automatically created topic.
const autoCreateWait = 2 * time.Second

// createWithDefaults creates topics with the default numbers of partitions and replicas.
func (b *Broker) createWithDefaults(ctx context.Context, names []string) kmsg.Response {
	ctx, cancel := context.WithTimeout(ctx, autoCreateWait+responseWait)
	defer cancel()
	create := kmsg.NewPtrCreateTopicsRequest()
	create.Version, create.TimeoutMillis = createTopicsVersion, int32(autoCreateWait.Milliseconds())
	for _, name := range names {
		topic := kmsg.NewCreateTopicsRequestTopic()
		topic.Topic, topic.NumPartitions, topic.ReplicationFactor = name, -1, -1
		create.Topics = append(create.Topics, topic)
	}
	return b.createTopics(ctx, create)
}

// maxAutoCreations limits how many topics are created in the background at a time. Clients retry for the others.
const maxAutoCreations = 1000

// An autoCreation tracks the topics that are being created in the background, so that a client's retry does not start
// a second creation.
type autoCreation struct {
	mu         sync.Mutex
	inProgress map[string]bool
}

// begin marks names as being created, up to the limit, and returns those that were not marked before.
func (c *autoCreation) begin(names []string) (begun []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.inProgress == nil {
		c.inProgress = map[string]bool{}
	}
	for _, name := range names {
		if !c.inProgress[name] && len(c.inProgress) < maxAutoCreations {
			c.inProgress[name] = true
			begun = append(begun, name)
		}
	}
	return begun
}

func (c *autoCreation) end(names []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, name := range names {
		delete(c.inProgress, name)
	}
}
