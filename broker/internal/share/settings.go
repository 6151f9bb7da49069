package share

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/brokersim/brokersim/broker/internal/sharepartition"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/replication"
)

// maxInFlight caps share.partition.max.record.locks, as Kafka does.
const maxInFlight = 10_000

// settings are the configs of a group in one image.
type settings struct {
	sharepartition.Config
	image           *metadata.Image
	reset           metadata.OffsetReset
	readCommitted   bool
	deadLetterTopic string
	deadLetterCopy  bool
}

func (s *Server) settingsOf(im *metadata.Image, group string) settings {
	c := s.cfg.Config().Group(im, group).Share
	return settings{
		Config: sharepartition.Config{
			LockDuration: c.LockDuration, DeliveryLimit: int16(c.DeliveryLimit), MaxInFlight: int64(min(c.MaxLocks, maxInFlight)),
			Renew: c.Renew, DeadLetters: c.DeadLetterTopic != "" && im.ShareVersion() >= levelDeadLetters, InUnits: s.cfg.Config().Strict,
		},
		image: im, reset: c.OffsetReset, readCommitted: c.ReadCommitted, deadLetterTopic: c.DeadLetterTopic, deadLetterCopy: c.DeadLetterCopy,
	}
}

// resetOffset returns the offset that share.auto.offset.reset selects in a log.
func (s settings) resetOffset(r *replication.Replica, leaderEpoch int32) (offset int64, err error) {
	if s.reset.Earliest {
		offset, _, err = r.StartOffset(leaderEpoch)
		return offset, err
	}
	if offset, _, err = r.EndOffset(leaderEpoch); err != nil || !s.reset.ByDuration {
		return offset, err
	}
	found, err := r.OffsetForTime(leaderEpoch, max(0, time.Now().Add(-s.reset.Duration).UnixMilli()))
	if found.Offset >= 0 {
		offset = found.Offset
	}
	return offset, err
}

// deadLetterSwitch is the topic config that allows groups to write dead letters to a topic.
const deadLetterSwitch = "errors.deadletterqueue.group.enable"

// deadLetterTopic returns a dead-letter topic and the size of its largest batch. It creates the topic if the cluster's
// configs say so.
func (s *Server) deadLetterTopic(name string) (topic *metadata.Topic, maxBytes int, err error) {
	if prefix := s.cfg.Config().DeadLetterPrefix; !strings.HasPrefix(name, prefix) {
		return nil, 0, fmt.Errorf("%w: the name must begin with errors.deadletterqueue.topic.name.prefix=%s", metadata.ErrInvalidConfig, prefix)
	}
	if s.cfg.Image().TopicByName(name) == nil && s.cfg.Config().AutoCreateDeadLetterTopics {
		err = s.cfg.CreateTopicWith(name, deadLetterSwitch, "true")
	}
	if topic = s.cfg.Image().TopicByName(name); topic == nil {
		return nil, 0, cmp.Or(err, fmt.Errorf("%w: create %s with %s=true", metadata.ErrUnknownTopicOrPartition, name, deadLetterSwitch))
	}
	config := s.cfg.Config().Topic(topic.Configs)
	if !config.DeadLetters {
		return nil, 0, fmt.Errorf("%w: set %s=true on the topic %s", metadata.ErrInvalidConfig, deadLetterSwitch, name)
	}
	const aroundTheBatch = 200 // more than the other bytes of the Produce request
	return topic, min(config.MaxMessageBytes, config.SegmentBytes, s.cfg.Config().SocketRequestMaxBytes-aroundTheBatch), nil
}
