package rocketmq

// The requests about the members of groups and their locks. Clients divide the queues among themselves.

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/rocketmq/remoting"
)

// maxJSONBytes limits the body of a heartbeat or a lock request.
const maxJSONBytes = 1 << 20

func (r *request) decodeBody(into any) error {
	if len(r.Body) > maxJSONBytes {
		return r.malformed("its body has more than %d bytes", maxJSONBytes)
	}
	if err := json.Unmarshal(r.Body, into); err != nil {
		return r.malformed("its body is not the expected JSON: %.200s", err)
	}
	return nil
}

func jsonResponse(body any) (*remoting.Frame, error) {
	encoded, err := json.Marshal(body)
	return &remoting.Frame{Body: encoded}, err
}

type subscriptionData struct {
	Topic, SubString, ExpressionType string
	SubVersion                       remoting.Int64
}

func (r *request) registration() (registration, error) {
	var body struct {
		ClientID        string
		ProducerDataSet []struct{ GroupName string }
		ConsumerDataSet []struct {
			GroupName                                   string
			ConsumeType, MessageModel, ConsumeFromWhere remoting.Scalar
			SubscriptionDataSet                         []subscriptionData
		}
	}
	r.fail(r.decodeBody(&body))
	beat := registration{
		clientID: body.ClientID, language: r.Language, version: r.Version,
		producers: map[string]bool{}, consumers: map[string]map[string]subscription{}, styles: map[string]style{},
	}
	for _, p := range body.ProducerDataSet {
		r.fail(checkGroup(p.GroupName))
		beat.producers[p.GroupName] = true
	}
	for _, c := range body.ConsumerDataSet {
		r.fail(checkGroup(c.GroupName))
		topics := map[string]subscription{}
		for _, s := range c.SubscriptionDataSet {
			topics[s.Topic] = subscription{s.ExpressionType, s.SubString, int64(s.SubVersion)}
		}
		beat.consumers[c.GroupName] = topics
		beat.styles[c.GroupName] = style{
			c.ConsumeType.Name(pullConsumer, "CONSUME_PASSIVELY", "CONSUME_POP"), c.MessageModel.Name(broadcasting, "CLUSTERING"),
			c.ConsumeFromWhere.Name("CONSUME_FROM_LAST_OFFSET", "CONSUME_FROM_LAST_OFFSET_AND_FROM_MIN_WHEN_BOOT_FIRST",
				"CONSUME_FROM_MIN_OFFSET", "CONSUME_FROM_MAX_OFFSET", "CONSUME_FROM_FIRST_OFFSET", "CONSUME_FROM_TIMESTAMP"),
		}
	}
	return beat, r.err
}

func (c *conn) heartbeat(ctx context.Context, r *request) error {
	beat, err := r.registration()
	if err != nil {
		return err
	}
	joined, ok := c.register(beat)
	if !ok {
		return r.malformed("the groups and subscriptions of a connection may have %d bytes; use more clients", maxRegistrationBytes)
	}
	for _, group := range joined {
		if _, retries := beat.consumers[group][retryPrefix+group]; retries && checkTopic(retryPrefix+group) == nil {
			_, failed := c.g.store.ensure(ctx, retryPrefix+group, 1)
			err = errors.Join(err, failed)
		}
	}
	return err
}

// register is members.register. It also reports a member whose new subscriptions differ from those of its group.
func (c *conn) register(beat registration) (joined []string, ok bool) {
	g := c.g
	g.mu.Lock()
	defer g.mu.Unlock()
	before := cmp.Or(g.members[c.id], &registration{})
	if joined, ok = g.members.register(c.id, beat); !ok {
		return nil, false
	}
	for _, group := range slices.Sorted(maps.Keys(beat.consumers)) {
		g.progress.noteGroup(group, true)
		g.subscriptions.update(group, beat.consumers[group])
		if old, known := before.consumers[group]; known && maps.Equal(old, beat.consumers[group]) {
			continue
		}
		if d, found := g.members.disagreement(c.id, group); found {
			g.reportDisagreement(group, d)
		}
	}
	g.rebalanceLocked(joined...)
	return joined, true
}

// reportDisagreement emits an event, once for each group, topic and pair of filters.
func (g *Gateway) reportDisagreement(group string, d disagreement) {
	short := func(text string) string { return fmt.Sprintf("%.200s", text) } // the event log keeps them
	topic, tags, otherTags := short(kafkaName(d.topic)), short(d.tags), short(d.otherTags)
	g.cfg.Events.Emit(event.Event{
		Kind: event.RocketMQSubscriptionsDiffer, Node: Node, Topic: topic, Part: -1,
		Once: event.Key(fmt.Sprintf("subscriptions/%q/%q/%q/%q", group, topic, min(tags, otherTags), max(tags, otherTags))),
		Data: map[string]any{"group": group, "client": short(d.client), "tags": tags, "other": short(d.other), "otherTags": otherTags},
	})
}

func (c *conn) unregister(r *request) {
	c.g.mu.Lock()
	defer c.g.mu.Unlock()
	if group := r.Fields["consumerGroup"]; c.g.members.leave(c.id, r.Fields["producerGroup"], group) {
		c.g.rebalanceLocked(group)
	}
}

func (g *Gateway) disconnected(c *conn) {
	g.mu.Lock()
	defer g.mu.Unlock()
	delete(g.conns, c.id)
	g.rebalanceLocked(g.members.remove(c.id)...)
}

// rebalanceLocked tells the members of the groups to divide the queues again. A member that misses this does so within
// 20 seconds anyway.
func (g *Gateway) rebalanceLocked(groups ...string) {
	for _, group := range groups {
		conns := g.members.consumersOf(group)
		if len(conns) == 0 {
			delete(g.subscriptions, group)
		}
		if !g.settings.group(group).NotifyOthers {
			continue
		}
		for _, id := range conns {
			g.conns[id].notify(&remoting.Frame{Code: remoting.MembersChanged, Fields: remoting.Fields{"consumerGroup": group}})
		}
	}
}

func (c *conn) listMembers(r *request) (*remoting.Frame, error) {
	c.g.mu.Lock()
	ids := c.g.members.clientIDs(r.Fields["consumerGroup"])
	c.g.mu.Unlock()
	if len(ids) == 0 { // after an error a client keeps its queues, which matters after a restart of the gateway
		return &remoting.Frame{Code: remoting.SystemError, Remark: "no member of the group has sent a heartbeat"}, nil
	}
	return jsonResponse(map[string]any{"consumerIdList": ids})
}

// producersOf returns the connections of a producer group, oldest first.
func (g *Gateway) producersOf(group string) (conns []*conn) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, id := range g.members.producersOf(group) {
		conns = append(conns, g.conns[id])
	}
	return conns
}

func (g *Gateway) consumesInOrder(group string) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.locks.anyHeld(group, time.Now())
}

// maxClientIDBytes limits the client id that a lock keeps.
const maxClientIDBytes = 1024

// A messageQueue is a queue in the JSON of a request or a response.
type messageQueue struct {
	Topic      string         `json:"topic"`
	BrokerName string         `json:"brokerName"`
	QueueID    remoting.Int32 `json:"queueId"`
}

// lock locks or unlocks queues.
func (c *conn) lock(r *request) (*remoting.Frame, error) {
	var body struct {
		ConsumerGroup, ClientID string
		MQSet                   []messageQueue
	}
	r.fail(r.decodeBody(&body))
	r.fail(checkGroup(body.ConsumerGroup))
	for _, q := range body.MQSet {
		r.fail(checkTopic(q.Topic))
	}
	if len(body.ClientID) > maxClientIDBytes {
		r.fail(r.malformed("the client id has more than %d bytes", maxClientIDBytes))
	}
	if r.err != nil {
		return nil, r.err
	}
	locked := []messageQueue{}
	c.g.mu.Lock()
	for _, q := range body.MQSet {
		key := groupQueue{body.ConsumerGroup, queue{q.Topic, int32(q.QueueID)}}
		if r.Code == remoting.Unlock {
			c.g.locks.release(key, body.ClientID)
		} else if c.g.locks.acquire(key, body.ClientID, time.Now()) {
			locked = append(locked, q)
		}
	}
	c.g.mu.Unlock()
	return jsonResponse(map[string]any{"lockOKMQSet": locked})
}

// checkFilter lets Java's consumer fail at its start if it has an SQL filter.
func checkFilter(r *request) error {
	var body struct{ SubscriptionData subscriptionData }
	if err := r.decodeBody(&body); err != nil {
		return err
	}
	_, err := parseFilter(body.SubscriptionData.ExpressionType, body.SubscriptionData.SubString)
	return err
}
