package simulation

import (
	"net"
	"strconv"
	"time"

	"github.com/brokersim/brokersim/internal/rocketmq/remoting"
)

// A rocketClient sends one request at a time to the gateway. RocketMQ's own clients cannot run in virtual time.
type rocketClient struct {
	run      *run
	conn     net.Conn          // nil after an error
	requests []*remoting.Frame // from the gateway
}

func (c *rocketClient) close() {
	if c.conn != nil {
		c.conn.Close()
		c.conn = nil
	}
}

// call returns nil if no response arrives.
func (c *rocketClient) call(code int32, fields remoting.Fields, body string) *remoting.Frame {
	if c.conn == nil {
		conn, err := c.run.cluster.Dial(c.run.ctx, "tcp", c.run.cluster.RocketMQ().Addr())
		if err != nil {
			return nil
		}
		c.conn = conn
	}
	c.conn.SetDeadline(time.Now().Add(10 * time.Second))
	_, err := c.conn.Write((&remoting.Frame{Code: code, Fields: fields, Body: []byte(body)}).Append(nil))
	for err == nil {
		var f *remoting.Frame
		if f, err = remoting.ReadFrame(c.conn); err == nil && f.Response {
			return f
		} else if err == nil {
			c.requests = append(c.requests, f)
		}
	}
	c.close()
	return nil
}

func (c *rocketClient) decide(half string, outcome int) {
	c.call(remoting.EndTransaction, remoting.Fields{"producerGroup": rocketGroup, "tranStateTableOffset": half, "commitOrRollback": strconv.Itoa(outcome)}, "")
}

func queueFields(topic string, queue int) remoting.Fields {
	return remoting.Fields{"consumerGroup": rocketGroup, "topic": topic, "queueId": strconv.Itoa(queue)}
}

// pull returns the messages at an offset, and the next offset. A member also commits the offset, and waits for messages.
func (c *rocketClient) pull(topic string, queue int, offset string, member bool) (messages []remoting.Message, next string, ok bool) {
	fields := queueFields(topic, queue)
	fields["queueOffset"], fields["maxMsgNums"], fields["sysFlag"] = offset, "32", "0"
	if member {
		fields["sysFlag"], fields["commitOffset"], fields["suspendTimeoutMillis"] = "3", offset, "1000"
	}
	resp := c.call(remoting.Pull, fields, "")
	if resp == nil || resp.Fields["nextBeginOffset"] == "" {
		return nil, "", false
	}
	messages, err := remoting.ParseMessages(resp.Body)
	if err != nil {
		c.run.errorf("a RocketMQ pull of %s: %w", topic, err)
	}
	return messages, resp.Fields["nextBeginOffset"], true
}
