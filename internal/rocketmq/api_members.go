package rocketmq

// The requests about the members of groups and their locks. Clients divide the queues among themselves.

import (
	"context"
	"encoding/json"
	"errors"
	"time"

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
	SubVersion                       int64
}

func (r *request) registration() (registration, error) {
	var body struct {
		ClientID        string
		ProducerDataSet []struct{ GroupName string }
		ConsumerDataSet []struct {
			GroupName           string
			SubscriptionDataSet []subscriptionData
		}
	}
	r.fail(r.decodeBody(&body))
	beat := registration{clientID: body.ClientID, producers: map[string]bool{}, consumers: map[string]map[string]subscription{}}
	for _, p := range body.ProducerDataSet {
		r.fail(checkGroup(p.GroupName))
		beat.producers[p.GroupName] = true
	}
	for _, c := range body.ConsumerDataSet {
		r.fail(checkGroup(c.GroupName))
		topics := map[string]subscription{}
		for _, s := range c.SubscriptionDataSet {
			topics[s.Topic] = subscription{s.ExpressionType, s.SubString, s.SubVersion}
		}
		beat.consumers[c.GroupName] = topics
	}
	return beat, r.err
}

func (c *conn) heartbeat(ctx context.Context, r *request) error {
	beat, err := r.registration()
	if err != nil {
		return err
	}
	c.g.mu.Lock()
	joined, ok := c.g.members.register(c.id, beat)
	c.g.rebalanceLocked(joined...)
	c.g.mu.Unlock()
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
		for _, id := range g.members.consumersOf(group) {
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

// producerOf returns a connection of the producer group, or nil. Successive turns get different connections.
func (g *Gateway) producerOf(group string, turn int) *conn {
	g.mu.Lock()
	defer g.mu.Unlock()
	ids := g.members.producersOf(group)
	if len(ids) == 0 {
		return nil
	}
	return g.conns[ids[turn%len(ids)]]
}

func (g *Gateway) consumesInOrder(group string) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.locks.anyHeld(group, time.Now())
}

// maxClientIDBytes limits the client id that a lock keeps.
const maxClientIDBytes = 1024

// lock locks or unlocks queues.
func (c *conn) lock(r *request) (*remoting.Frame, error) {
	type messageQueue struct {
		Topic      string `json:"topic"`
		BrokerName string `json:"brokerName"`
		QueueID    int32  `json:"queueId"`
	}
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
		key := lockKey{body.ConsumerGroup, queue{q.Topic, q.QueueID}}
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
