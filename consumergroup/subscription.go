package consumergroup

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// The subscriptions and assignments of "consumer" groups are opaque to the group protocol. The functions below
// decode them, for callers that describe groups, expire offsets or check assignments.

// Subscription returns the topics that a member of a "consumer" group subscribes to, according to
// the protocol that the group has chosen. ok is false if they cannot be decoded.
func (md *Metadata) Subscription(m Member) (topics []string, ok bool) {
	if m.ServerSide != nil {
		return md.topics.of(m.ServerSide), true
	}
	if md.ProtocolType != ConsumerProtocolType {
		return nil, false
	}
	i := slices.IndexFunc(m.Protocols, func(p Protocol) bool { return p.Name == md.Protocol })
	if i < 0 {
		return nil, false
	}
	var s kmsg.ConsumerMemberMetadata
	if err := s.ReadFrom([]byte(m.Protocols[i].Metadata)); err != nil {
		return nil, false
	}
	return s.Topics, true
}

// Owned returns, by topic, the partitions that a member of a "consumer" group was assigned. In a server-side group
// that includes those which it is revoking. ok is false if they cannot be decoded.
func (md *Metadata) Owned(m Member) (partitions map[string][]int32, ok bool) {
	if m.ServerSide != nil {
		return ByName(m.ServerSide.Owned()), true
	}
	if md.ProtocolType != ConsumerProtocolType {
		return nil, false
	}
	if m.Assignment == "" {
		return nil, true
	}
	var a kmsg.ConsumerMemberAssignment
	if err := a.ReadFrom([]byte(m.Assignment)); err != nil {
		return nil, false
	}
	partitions = map[string][]int32{}
	for _, t := range a.Topics {
		partitions[t.Topic] = append(partitions[t.Topic], t.Partitions...)
	}
	return partitions, true
}

// Subscribes reports whether some member of the group subscribes to a topic. known is false if that
// cannot be determined: the protocol type is not "consumer", or the group is between two generations.
func Subscribes(md *Metadata, topic string) (subscribes, known bool) {
	if md == nil {
		return false, false
	}
	for _, m := range md.Members {
		topics, ok := md.Subscription(m)
		if !ok {
			return false, false
		}
		subscribes = subscribes || slices.Contains(topics, topic)
	}
	return subscribes, true
}
