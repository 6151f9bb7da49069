package shards

import (
	"context"
	"errors"
	"fmt"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/metadata"
)

// EnsureTopic creates the topic if it does not exist yet. It returns nil if the topic is in this broker's
// metadata now, and ErrCoordinatorNotAvailable otherwise. With BrokerConfig.Strict it also returns that
// error if the topic did not exist before the call, because Kafka does not wait for the creation.
func (ss *Shards[S]) EnsureTopic(ctx context.Context) error {
	if ss.exists() {
		return nil
	}
	err := ss.makeTopic(ctx)
	if err == nil && ss.cfg.Config().Strict {
		err = errors.New("the topic has only just been created")
	}
	if errors.Is(err, metadata.ErrInvalidReplicationFactor) {
		ss.cfg.Events.Emit(event.Event{
			Kind: ss.cfg.Waits, Node: ss.cfg.Node, Topic: ss.cfg.Topic, Part: -1,
			Once: event.Key("missing/" + ss.cfg.Topic), Data: map[string]any{"why": err.Error() + "; set " + ss.cfg.ReplicasConfig},
		})
	}
	if err != nil {
		// Not %w: clients expect only a few error codes from a group or transaction coordinator.
		return fmt.Errorf("%w: %s: %s", metadata.ErrCoordinatorNotAvailable, ss.cfg.Topic, err.Error())
	}
	return nil
}

func (ss *Shards[S]) exists() bool { return ss.cfg.Image().TopicByName(ss.cfg.Topic) != nil }

// makeTopic creates the topic and returns nil if it is then in this broker's metadata. Calls run one at a time.
func (ss *Shards[S]) makeTopic(ctx context.Context) error {
	select {
	case ss.creating <- struct{}{}:
		defer func() { <-ss.creating }()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	if ss.exists() {
		return nil
	}
	err := ss.cfg.CreateTopic(ss.cfg.Topic)
	switch {
	case ss.exists():
		return nil
	case err == nil:
		return errors.New("the topic is not in this broker's metadata yet")
	}
	return err
}

// CoordinatorOf returns the broker that leads a key's partition of an internal topic. ok is false if there
// is none.
func CoordinatorOf(im *metadata.Image, topic, key string) (id int32, ok bool) {
	t := im.TopicByName(topic)
	if t == nil || len(t.Partitions) == 0 {
		return metadata.NoLeader, false
	}
	id = t.Partitions[metadata.GroupPartition(key, len(t.Partitions))].Leader
	return id, id != metadata.NoLeader
}
