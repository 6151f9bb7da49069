package shards

import (
	"context"
	"errors"
	"fmt"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/metadata"
)

// EnsureTopic has the topic created if it does not exist yet. It returns nil if
// this broker knows of the topic now, and ErrCoordinatorNotAvailable otherwise. With
// BrokerConfig.Strict it also returns that error if the topic did not exist before the call: Kafka
// lets nobody wait for it.
func (c *Shards[S]) EnsureTopic(ctx context.Context) error {
	if c.exists() {
		return nil
	}
	err := c.makeTopic(ctx)
	if err == nil && c.cfg.Config().Strict {
		err = errors.New("it is only just made")
	}
	if errors.Is(err, metadata.ErrInvalidReplicationFactor) {
		c.cfg.Events.Emit(event.Event{
			Kind: c.cfg.Waits, Node: c.cfg.Node, Topic: c.cfg.Topic, Part: -1,
			Once: event.Key("missing/" + c.cfg.Topic), Data: map[string]any{"why": err.Error() + "; set " + c.cfg.ReplicasConfig},
		})
	}
	if err != nil {
		// Not %w: clients of coordinators know few errors.
		return fmt.Errorf("%w: %s: %s", metadata.ErrCoordinatorNotAvailable, c.cfg.Topic, err.Error())
	}
	return nil
}

func (c *Shards[S]) exists() bool { return c.cfg.Image().TopicByName(c.cfg.Topic) != nil }

// makeTopic returns nil once this broker knows of the topic. One request at a time has it created.
func (c *Shards[S]) makeTopic(ctx context.Context) error {
	select {
	case c.making <- struct{}{}:
		defer func() { <-c.making }()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	if c.exists() {
		return nil
	}
	err := c.cfg.CreateTopic(c.cfg.Topic)
	switch {
	case c.exists():
		return nil
	case err == nil:
		return errors.New("it is not seen yet")
	}
	return err
}

// BrokerOf returns the broker that leads a key's partition of an internal topic. ok is false if there
// is none.
func BrokerOf(im *metadata.Image, topic, key string) (id int32, ok bool) {
	t := im.TopicByName(topic)
	if t == nil || len(t.Partitions) == 0 {
		return metadata.NoLeader, false
	}
	id = t.Partitions[metadata.GroupPartition(key, len(t.Partitions))].Leader
	return id, id != metadata.NoLeader
}
