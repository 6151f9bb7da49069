package rocketmq

// The requests of producers, and that with which a consumer sends a message back.

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/rocketmq/remoting"
)

// routeFormat has no spaces, because the Go client splits brokerAddrs by hand.
const routeFormat = `{"brokerDatas":[{"cluster":"DefaultCluster","brokerName":%[1]q,"brokerAddrs":{"0":%[2]q}}],` +
	`"queueDatas":[{"brokerName":%[1]q,"readQueueNums":%[3]d,"writeQueueNums":%[3]d,"perm":6,"topicSysFlag":0}],"filterServerTable":{}}`

// route responds as the name server. Every route names the gateway as the only broker.
func (c *conn) route(ctx context.Context, r *request) (*remoting.Frame, error) {
	topic := r.topic("topic")
	if r.err != nil {
		return nil, r.err
	}
	queues := templateQueues
	if topic != templateTopic || !c.g.cfg.AutoCreate {
		info, err := c.g.store.refresh(ctx, topic)
		// RocketMQ creates a retry topic at the first heartbeat, so clients find it only 30 seconds later.
		if errors.Is(err, errNoTopic) && strings.HasPrefix(topic, retryPrefix) && !c.g.cfg.Strict {
			info, err = c.g.store.ensure(ctx, topic, 1)
		}
		if err != nil {
			return nil, err
		}
		queues = len(info.leaders)
	}
	addr := c.nc.LocalAddr().String()
	if _, port, err := net.SplitHostPort(addr); err == nil && c.g.cfg.Advertise != "" {
		addr = net.JoinHostPort(c.g.cfg.Advertise, port)
	}
	return &remoting.Frame{Body: fmt.Appendf(nil, routeFormat, brokerName, addr, queues)}, nil
}

// createTopic creates a topic, or adds queues to it.
func (c *conn) createTopic(ctx context.Context, r *request) error {
	topic, queues := r.topic("topic"), int32(max(r.number("writeQueueNums", 32), r.numberOr("readQueueNums", 32, 0)))
	if r.err != nil {
		return r.err
	}
	if queues < 1 {
		return r.malformed("a topic needs at least one queue")
	}
	info, err := c.g.store.ensure(ctx, topic, queues)
	if err != nil {
		return err
	}
	if len(info.leaders) > int(queues) {
		why := fmt.Sprintf("it has %d queues, and queues cannot be removed", len(info.leaders))
		return &rejection{remoting.SystemError, "the change of RocketMQ topic " + topic, why}
	}
	return c.g.store.grow(ctx, topic, queues)
}

// longFields has the names of the fields that SendShortFields and SendBatch call "a" to "m".
var longFields = [...]string{
	"producerGroup", "topic", "defaultTopic", "defaultTopicQueueNums", "queueId", "sysFlag", "bornTimestamp",
	"flag", "properties", "reconsumeTimes", "unitMode", "maxReconsumeTimes", "batch",
}

// messages returns the messages of a send request, and whether they are a batch.
func (r *request) messages() (all []remoting.Message, batch bool, err error) {
	if r.Code != remoting.Send {
		short := r.Fields
		r.Fields = make(remoting.Fields, len(longFields))
		for i, name := range longFields {
			r.Fields[name] = short[string(rune('a'+i))]
		}
	}
	q, sysFlag, born := r.queue(), r.numberOr("sysFlag", 32, 0), r.numberOr("bornTimestamp", 64, 0)
	flag, attempts := r.numberOr("flag", 32, 0), r.numberOr("reconsumeTimes", 32, 0)
	if r.err != nil {
		return nil, false, r.err
	}
	if len(r.Fields["properties"]) > remoting.MaxPropertiesBytes {
		return nil, false, illegalMessage("its properties have more than %d bytes; move data to the body", remoting.MaxPropertiesBytes)
	}
	body, err := remoting.Decompress(r.Body, int32(sysFlag))
	if batch = r.Code == remoting.SendBatch || r.Fields["batch"] == "true"; err == nil && batch {
		all, err = remoting.ParseBatch(body)
	} else {
		all = []remoting.Message{{Flag: int32(flag), Properties: remoting.ParseProperties(r.Fields["properties"]), Body: body}}
	}
	if err != nil {
		return nil, false, illegalMessage("%v", err)
	}
	for i := range all {
		m := &all[i]
		m.Topic, m.Queue, m.Born, m.Attempts = q.topic, max(q.id, 0), born, int32(attempts) // queue -1 lets the broker choose
		if err := checkProperties(m.Properties); err != nil {
			return nil, false, err
		}
	}
	return all, batch, nil
}

func (c *conn) send(ctx context.Context, r *request) (*remoting.Frame, error) {
	select {
	case c.g.sends <- struct{}{}:
		defer func() { <-c.g.sends }()
	case <-ctx.Done():
		return nil, errors.New("too many sends are waiting for the brokers")
	}
	all, batch, err := r.messages()
	if err != nil {
		return nil, err
	}
	q := queue{all[0].Topic, all[0].Queue}
	queues, maxAttempts := r.numberOr("defaultTopicQueueNums", 32, 4), r.numberOr("maxReconsumeTimes", 32, defaultMaxAttempts)
	if r.err != nil {
		return nil, r.err
	}
	group, isRetry := strings.CutPrefix(q.topic, retryPrefix)
	if isRetry {
		q.id, all[0].Queue = 0, 0
	} else if err := c.prepareQueue(ctx, q, int32(min(max(queues, 1), templateQueues))); err != nil {
		return nil, err
	}
	if batch {
		if isRetry {
			return nil, illegalMessage("a retry topic takes no batch; send the messages one by one")
		}
		return c.sendBatch(ctx, q, all)
	}
	p, err := c.g.cfg.Timings.place(all[0], time.Now())
	if err != nil {
		return nil, err
	}
	var offset int64
	if isRetry {
		// A consumer sends to its retry topic if SendBack has failed. Java's ordered consumer gives a message up that way.
		if int64(p.Attempts) > maxAttempts || c.g.consumesInOrder(group) {
			p = deadLetter(p.Message, group)
		}
		offset, err = c.g.putFailed(ctx, p, group)
	} else {
		offset, err = c.g.put(ctx, p)
	}
	if err != nil {
		return nil, err
	}
	resp := sendResponse(q, offset, remoting.MessageID(c.host, physicalOffset(q, offset, "")))
	if p.producerGroup != "" {
		resp.Fields["transactionId"] = p.Properties[idProperty]
	}
	return resp, nil
}

// prepareQueue checks that a queue exists. It first creates a missing topic, if the cluster allows that.
func (c *conn) prepareQueue(ctx context.Context, q queue, queues int32) error {
	if q.topic == templateTopic {
		return illegalMessage("%s only describes the topics that sends create; choose another topic", templateTopic)
	}
	_, err := c.g.store.queue(ctx, q)
	if errors.Is(err, errNoTopic) && c.g.cfg.AutoCreate {
		if _, err = c.g.store.ensure(ctx, q.topic, queues); err == nil {
			_, err = c.g.store.queue(ctx, q)
		}
	}
	return err
}

// sendBatch appends messages at consecutive offsets. As in RocketMQ, a batch is neither delayed nor transactional.
func (c *conn) sendBatch(ctx context.Context, q queue, all []remoting.Message) (*remoting.Frame, error) {
	records := make([]*kgo.Record, len(all))
	for i, m := range all {
		records[i] = toRecord(m)
	}
	if err := c.g.store.append(ctx, q.topic, records, nil); err != nil {
		return nil, err
	}
	ids := make([]string, len(all))
	for i, r := range records {
		ids[i] = remoting.MessageID(c.host, physicalOffset(q, r.Offset, ""))
	}
	return sendResponse(q, records[0].Offset, strings.Join(ids, ",")), nil
}

func sendResponse(q queue, offset int64, id string) *remoting.Frame {
	return &remoting.Frame{Fields: remoting.Fields{"msgId": id, "queueId": decimal(int64(q.id)), "queueOffset": decimal(offset)}}
}

// put stores a message, and returns its offset: in its queue or, if it has to wait, in PendingTopic.
func (g *Gateway) put(ctx context.Context, p placement) (int64, error) {
	if p.waits {
		return g.scheduler.hold(ctx, p)
	}
	r := toRecord(p.Message)
	if err := g.store.append(ctx, p.Topic, []*kgo.Record{r}, nil); err != nil {
		return 0, err
	}
	return r.Offset, nil
}

// putFailed is put for a retry or a dead letter of the group.
func (g *Gateway) putFailed(ctx context.Context, p placement, group string) (int64, error) {
	if err := checkTopic(p.Topic); err != nil {
		return 0, err
	}
	if _, err := g.store.ensure(ctx, p.Topic, 1); err != nil {
		return 0, err
	}
	offset, err := g.put(ctx, p)
	if err != nil {
		return 0, err
	}
	kind, data := event.RocketMQDeadLetter, map[string]any{"group": group, "message": eventID(p.Message), "attempts": int(p.Attempts)}
	if strings.HasPrefix(p.Topic, retryPrefix) {
		kind, data["delay"] = event.RocketMQRetry, p.delay
	}
	g.emit(kind, queue{p.Topic, p.Queue}, data)
	return offset, nil
}

// sendBack schedules a retry of a message that a consumer has failed to process. The request only names the message.
func (c *conn) sendBack(ctx context.Context, r *request) error {
	group := r.group("group")
	q, offset := locate(r.number("offset", 64), r.topic("originTopic"), group)
	level, maxAttempts := r.numberOr("delayLevel", 32, 0), r.numberOr("maxReconsumeTimes", 32, defaultMaxAttempts)
	if r.fail(checkTopic(q.topic)); r.err != nil {
		return r.err
	}
	f, err := c.g.store.fetch(ctx, q, offset, 1, 0)
	if err != nil && !errors.Is(err, kerr.OffsetOutOfRange) {
		return err
	}
	if len(f.records) == 0 || f.records[0].Offset != offset {
		return fmt.Errorf("queue %d of %s has no message at offset %d", q.id, q.topic, offset) // the client then sends its own copy
	}
	p := c.g.cfg.Timings.placeFailed(f.message(0, q, group), group, level, maxAttempts)
	_, err = c.g.putFailed(ctx, p, group)
	return err
}

// endTransaction passes a producer's decision to the scheduler. Clients wait for no response: if the decision is lost,
// a check-back asks for it again.
func (c *conn) endTransaction(ctx context.Context, r *request) error {
	d := decision{offset: r.number("tranStateTableOffset", 64), producerGroup: r.group("producerGroup")}
	switch r.number("commitOrRollback", 32) {
	case remoting.Commit:
		d.state = committed
	case remoting.Rollback:
		d.state = rolledBack
	}
	if r.err != nil || d.state == undecided {
		return r.err
	}
	select {
	case c.g.scheduler.decisions <- d:
		return nil
	case <-ctx.Done():
		return errors.New("too many decisions are waiting for the brokers")
	}
}

// checkRequest returns the request that asks a producer about a half message, whose offset is that in PendingTopic.
func checkRequest(m remoting.Message, host netip.AddrPort) *remoting.Frame {
	m.Physical = m.Offset
	id := m.Properties[idProperty]
	return &remoting.Frame{Code: remoting.CheckTransaction, Body: m.Append(nil, host), Fields: remoting.Fields{
		"tranStateTableOffset": decimal(m.Offset), "commitLogOffset": decimal(m.Physical), "topic": m.Topic, "bname": brokerName,
		"msgId": id, "transactionId": id, "offsetMsgId": remoting.MessageID(host, m.Physical),
	}}
}
