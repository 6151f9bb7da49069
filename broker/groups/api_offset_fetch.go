package groups

// OffsetFetch (key 9), versions 1 to 10: what a group has committed, in the partitions that are
// named or in all. A partition without a commit has offset -1 and no error. A commit of a topic that
// was deleted meanwhile does not count.
//
// The in-sync replicas have everything that is shown: the answer waits for the newest commit of the
// group, for shards.CommitTimeout at most. Kafka shows the commit before that one at once. Then a member
// can begin there and find its offset overwritten by a commit of the generation before.
//
// Whoever asks for stable offsets gets UNSTABLE_OFFSET_COMMIT where an open transaction has committed
// one, and asks again: to begin at the older offset would be to do that transaction's work twice.
//
// Left out: authorization; the member epochs of version 9.
//
// Versions: 2 null asks for all partitions, and the group has an error of its own; 5 leader epochs;
// 6 flexible; 7 stable offsets (KIP-447); 8 several groups (KIP-709); 10 topics by id.

import (
	"cmp"
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/consumergroup/offsets"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// OffsetFetch returns what groups have committed, or NOT_COORDINATOR if the groups may have another
// broker by now.
func (g *Groups) OffsetFetch(ctx context.Context, req *kmsg.OffsetFetchRequest) wire.Reply {
	if req.Version < 8 {
		return wire.Reply{Later: func() kmsg.Response { return g.fetchOffsetsOfOne(ctx, req) }}
	}
	return wire.Reply{Later: func() kmsg.Response {
		resp := req.ResponseKind().(*kmsg.OffsetFetchResponse)
		resp.Groups = []kmsg.OffsetFetchResponseGroup{}
		for _, ask := range req.Groups {
			resp.Groups = append(resp.Groups, g.fetchOffsets(ctx, ask, req))
		}
		return resp
	}}
}

// fetchOffsetsOfOne answers a request of a version before 8, which names one group.
func (g *Groups) fetchOffsetsOfOne(ctx context.Context, req *kmsg.OffsetFetchRequest) kmsg.Response {
	resp := req.ResponseKind().(*kmsg.OffsetFetchResponse)
	resp.Topics = []kmsg.OffsetFetchResponseTopic{}
	ask := kmsg.NewOffsetFetchRequestGroup()
	ask.Group = req.Group
	if req.Topics != nil || req.Version < 2 {
		ask.Topics = []kmsg.OffsetFetchRequestGroupTopic{}
	}
	for _, t := range req.Topics {
		ask.Topics = append(ask.Topics, kmsg.OffsetFetchRequestGroupTopic{Topic: t.Topic, Partitions: t.Partitions})
	}
	a := g.fetchOffsets(ctx, ask, req)
	resp.ErrorCode = a.ErrorCode
	if a.ErrorCode != 0 && req.Version < 2 { // the answer has no other place for it
		a.Topics = failedTopics(ask.Topics, a.ErrorCode)
	}
	for _, t := range a.Topics {
		topic := kmsg.NewOffsetFetchResponseTopic()
		topic.Topic = t.Topic
		for _, p := range t.Partitions {
			topic.Partitions = append(topic.Partitions, kmsg.OffsetFetchResponseTopicPartition(p))
		}
		resp.Topics = append(resp.Topics, topic)
	}
	return resp
}

// failedTopics answers with an error for each partition that is asked for.
func failedTopics(ask []kmsg.OffsetFetchRequestGroupTopic, code int16) (topics []kmsg.OffsetFetchResponseGroupTopic) {
	for _, t := range ask {
		topic := kmsg.NewOffsetFetchResponseGroupTopic()
		topic.Topic = t.Topic
		for _, n := range t.Partitions {
			topic.Partitions = append(topic.Partitions, uncommitted(n, code))
		}
		topics = append(topics, topic)
	}
	return topics
}

// uncommitted answers for a partition that has no commit, or whose commit cannot be told.
func uncommitted(partition int32, code int16) kmsg.OffsetFetchResponseGroupTopicPartition {
	p := kmsg.NewOffsetFetchResponseGroupTopicPartition()
	p.Partition, p.Offset, p.LeaderEpoch, p.Metadata, p.ErrorCode = partition, -1, -1, kmsg.StringPtr(""), code
	return p
}

// fetchOffsets answers for one group.
func (g *Groups) fetchOffsets(ctx context.Context, ask kmsg.OffsetFetchRequestGroup, req *kmsg.OffsetFetchRequest) kmsg.OffsetFetchResponseGroup {
	a := kmsg.NewOffsetFetchResponseGroup()
	a.Group, a.Topics = ask.Group, []kmsg.OffsetFetchResponseGroupTopic{}
	at, err := g.committedOffsets(ctx, ask.Group, req.RequireStable)
	if err != nil {
		a.ErrorCode = codeFor(kmsg.OffsetFetch, err)
		return a
	}
	if ask.Topics == nil {
		ask.Topics = topicsOf(at.commits, g.image())
	}
	for _, t := range ask.Topics {
		a.Topics = append(a.Topics, g.fetchedTopic(t, at, req.Version >= 10))
	}
	return a
}

func (g *Groups) committedOffsets(ctx context.Context, group string, stable bool) (positions, error) {
	s, err := g.shards.Loaded(ctx, group)
	if err != nil {
		return positions{}, err
	}
	at, err := s.committed(ctx, group, stable)
	return at, cmp.Or(err, g.mayConfirmAlone(time.Now()))
}

// topicsOf returns the topics of a request for everything that a group has committed.
func topicsOf(commits map[metadata.TopicPartition]offsets.Commit, im *metadata.Image) (topics []kmsg.OffsetFetchRequestGroupTopic) {
	for _, p := range offsets.Places(commits) {
		if n := len(topics); n == 0 || topics[n-1].Topic != p.Topic {
			t := kmsg.NewOffsetFetchRequestGroupTopic()
			t.Topic = p.Topic
			if known := im.TopicByName(p.Topic); known != nil {
				t.TopicID = known.ID
			}
			topics = append(topics, t)
		}
		last := &topics[len(topics)-1]
		last.Partitions = append(last.Partitions, p.Partition)
	}
	return topics
}

func (g *Groups) fetchedTopic(ask kmsg.OffsetFetchRequestGroupTopic, at positions, byID bool) kmsg.OffsetFetchResponseGroupTopic {
	topic := kmsg.NewOffsetFetchResponseGroupTopic()
	topic.Topic, topic.TopicID = ask.Topic, ask.TopicID
	name, code := ask.Topic, int16(0)
	if byID {
		known, err := g.image().FindTopic(ask.TopicID, "", true)
		if code = wire.Code(err); err == nil {
			name = known.Name
		}
	}
	for _, n := range ask.Partitions {
		p, place := uncommitted(n, code), metadata.TopicPartition{Topic: name, Partition: n}
		switch c, ok := at.commits[place]; {
		case code != 0:
		case at.unstable[place]:
			p.ErrorCode = wire.Code(metadata.ErrUnstableOffsetCommit)
		case ok:
			p.Offset, p.LeaderEpoch, p.Metadata = c.Offset, c.LeaderEpoch, &c.Metadata
		}
		topic.Partitions = append(topic.Partitions, p)
	}
	return topic
}
