package rocketmq

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

// groupSubscriptions has one subscription for each group and topic, as RocketMQ has, whatever the members want.
type groupSubscriptions map[string]map[string]subscription

// update applies a member's heartbeat. For each of its topics the newest version wins, and all other topics are dropped.
func (gs groupSubscriptions) update(group string, topics map[string]subscription) {
	merged := make(map[string]subscription, len(topics))
	for topic, s := range topics {
		if old, ok := gs[group][topic]; ok && old.version >= s.version {
			s = old
		}
		merged[topic] = s
	}
	gs[group] = merged
}

// tags returns the expression in a form that is equal for equal filters.
func (s subscription) tags() string {
	filter, err := parseFilter(s.kind, s.expression)
	if err != nil {
		return s.expression
	}
	slices.Sort(filter)
	return cmp.Or(strings.Join(slices.Compact(filter), " || "), "*")
}

// A disagreement is a topic to which two members of a group subscribe in different ways. The tags of a member that does
// not subscribe to it are "".
type disagreement struct{ topic, client, tags, other, otherTags string }

// disagreement compares the subscriptions of a connection with those of the oldest other member of the group.
func (ms members) disagreement(conn int64, group string) (d disagreement, found bool) {
	own, conns := ms[conn], ms.consumersOf(group)
	i := slices.IndexFunc(conns, func(id int64) bool { return ms[id].clientID != own.clientID })
	if i < 0 {
		return d, false
	}
	other := ms[conns[i]]
	tags := func(r *registration, topic string) string {
		if s, ok := r.consumers[group][topic]; ok {
			return s.tags()
		}
		return ""
	}
	topics := slices.AppendSeq(slices.Collect(maps.Keys(own.consumers[group])), maps.Keys(other.consumers[group]))
	slices.Sort(topics)
	for _, topic := range topics {
		d = disagreement{topic, own.clientID, tags(own, topic), other.clientID, tags(other, topic)}
		// Pull consumers may choose their queues, and announce a topic only once they have pulled from it.
		mayChoose := own.styles[group].consumeType == pullConsumer && (d.tags == "" || d.otherTags == "")
		if d.tags != d.otherTags && topic != retryPrefix+group && !mayChoose {
			return d, true
		}
	}
	return disagreement{}, false
}
