package rocketmq

import (
	"cmp"
	"maps"
	"slices"
)

// A registration is what a client has announced in the heartbeats of one connection.
type registration struct {
	clientID  string
	producers map[string]bool                    // by group
	consumers map[string]map[string]subscription // by group and topic
	styles    map[string]style                   // by consumer group
	language  string
	version   int32
}

// A style says how a client consumes, in RocketMQ's names. A part is "" if the client has not named it.
type style struct{ consumeType, model, from string }

const (
	pullConsumer = "CONSUME_ACTIVELY"
	broadcasting = "BROADCASTING"
)

type subscription struct {
	kind, expression string
	version          int64
}

// members holds the registrations, by the number of their connection.
type members map[int64]*registration

// register adds a heartbeat to the registration of a connection, and returns the consumer groups that the client has
// joined with it. As in RocketMQ, a client does not leave a group by omitting it. ok is false if the connection would
// have registered more than maxRegistrationBytes.
func (ms members) register(conn int64, beat registration) (joined []string, ok bool) {
	r := beat
	r.producers, r.consumers, r.styles = map[string]bool{}, map[string]map[string]subscription{}, map[string]style{}
	old := cmp.Or(ms[conn], &registration{})
	for _, from := range []*registration{old, &beat} {
		maps.Copy(r.producers, from.producers)
		maps.Copy(r.consumers, from.consumers)
		maps.Copy(r.styles, from.styles)
	}
	if r.size() > maxRegistrationBytes {
		return nil, false
	}
	ms[conn] = &r
	for _, group := range slices.Sorted(maps.Keys(beat.consumers)) {
		if _, known := old.consumers[group]; !known {
			joined = append(joined, group)
		}
	}
	return joined, true
}

// maxRegistrationBytes limits the groups and subscriptions of one connection.
const maxRegistrationBytes = 1 << 20

// size estimates the memory of the groups and subscriptions.
func (r *registration) size() (bytes int) {
	const perEntry = 64
	for group := range r.producers {
		bytes += perEntry + len(group)
	}
	for group, topics := range r.consumers {
		bytes += perEntry + len(group)
		for topic, s := range topics {
			bytes += perEntry + len(topic) + len(s.kind) + len(s.expression)
		}
	}
	return bytes
}

// leave removes a connection from a producer group and a consumer group, and reports whether it was in the latter.
func (ms members) leave(conn int64, producerGroup, consumerGroup string) (left bool) {
	if r := ms[conn]; r != nil {
		_, left = r.consumers[consumerGroup]
		delete(r.producers, producerGroup)
		delete(r.consumers, consumerGroup)
		delete(r.styles, consumerGroup)
	}
	return left
}

// remove forgets a connection, and returns its consumer groups.
func (ms members) remove(conn int64) (left []string) {
	if r := ms[conn]; r != nil {
		left = slices.Sorted(maps.Keys(r.consumers))
	}
	delete(ms, conn)
	return left
}

// consumersOf returns the connections of a consumer group, oldest first.
func (ms members) consumersOf(group string) []int64 {
	return ms.where(func(r *registration) bool { _, ok := r.consumers[group]; return ok })
}

// producersOf returns the connections of a producer group, oldest first.
func (ms members) producersOf(group string) []int64 {
	return ms.where(func(r *registration) bool { return r.producers[group] })
}

func (ms members) where(wanted func(*registration) bool) (conns []int64) {
	for conn, r := range ms {
		if wanted(r) {
			conns = append(conns, conn)
		}
	}
	slices.Sort(conns)
	return conns
}

// clientIDs returns the sorted ids of the members of a consumer group.
func (ms members) clientIDs(group string) (ids []string) {
	for _, conn := range ms.consumersOf(group) {
		ids = append(ids, ms[conn].clientID)
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// subscription returns what a connection has subscribed to, unless that is older than version. The zero subscription
// lets every message pass, which is safe because clients filter by tag again.
func (ms members) subscription(conn int64, group, topic string, version int64) subscription {
	if r := ms[conn]; r != nil && r.consumers[group][topic].version >= version {
		return r.consumers[group][topic]
	}
	return subscription{}
}
