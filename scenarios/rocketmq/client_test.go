package rocketmq

import (
	"fmt"
	"maps"
	"net"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/internal/rocketmq/remoting"
)

type (
	fields     = remoting.Fields
	properties = remoting.Properties
)

var fewPartitions = brokersim.BrokerConfig("offsets.topic.num.partitions=1", "transaction.state.log.num.partitions=1")

// start starts a cluster with a gateway and the topic orders, which has one queue.
func start(t *testing.T, more ...brokersim.Option) *brokertest.C {
	return brokertest.Start(t, append([]brokersim.Option{
		brokersim.RocketMQ(0), brokersim.Coordinators(1), brokersim.Topic("orders", 1, 3, "min.insync.replicas=2"),
		fewPartitions,
	}, more...)...)
}

// virtual runs f in virtual time, with a cluster from start.
func virtual(t *testing.T, f func(*testing.T, *brokertest.C), more ...brokersim.Option) {
	clustertest.NeedVirtualClients(t)
	brokertest.Virtual(t, func(t *testing.T) { f(t, start(t, more...)) })
}

// A client sends one request at a time.
type client struct {
	t *testing.T
	net.Conn
	opaque   int32
	requests []*remoting.Frame // from the gateway, and not yet taken by next
}

func connect(t *testing.T, c *brokertest.C) *client { return connectTo(t, c, c.RocketMQ().Addr()) }

func connectTo(t *testing.T, c *brokertest.C, addr string) *client {
	conn, err := c.Dial(t.Context(), "tcp", addr)
	require.NoError(t, err)
	t.Cleanup(func() { conn.Close() })
	return &client{t: t, Conn: conn}
}

func (c *client) call(code int32, f fields, body string) *remoting.Frame {
	c.t.Helper()
	c.opaque++
	_, err := c.Write((&remoting.Frame{Code: code, Opaque: c.opaque, Fields: f, Body: []byte(body)}).Append(nil))
	require.NoError(c.t, err)
	for {
		resp, err := remoting.ReadFrame(c)
		require.NoError(c.t, err)
		if resp.Response {
			require.Equal(c.t, c.opaque, resp.Opaque)
			return resp
		}
		c.requests = append(c.requests, resp)
	}
}

func (c *client) must(code int32, f fields, body string) *remoting.Frame {
	c.t.Helper()
	resp := c.call(code, f, body)
	require.Zero(c.t, resp.Code, resp.Remark)
	return resp
}

// next returns the gateway's next request.
func (c *client) next() (f *remoting.Frame) {
	c.t.Helper()
	if len(c.requests) > 0 {
		f, c.requests = c.requests[0], c.requests[1:]
		return f
	}
	f, err := remoting.ReadFrame(c)
	require.NoError(c.t, err)
	return f
}

func sendFields(topic string, p properties) fields {
	return fields{"topic": topic, "queueId": "0", "properties": p.Encode()}
}

func (c *client) send(topic, body string, p properties) *remoting.Frame {
	c.t.Helper()
	return c.must(remoting.Send, sendFields(topic, p), body)
}

// sendHalf sends a half message of the group shop to orders, and returns what identifies it.
func (c *client) sendHalf(body string) string {
	c.t.Helper()
	return c.send("orders", body, properties{"TRAN_MSG": "true", "PGROUP": "shop", "UNIQ_KEY": body}).Fields["queueOffset"]
}

func (c *client) decide(half string, outcome int) {
	c.t.Helper()
	c.must(remoting.EndTransaction, decisionFields(half, outcome), "")
}

func decisionFields(half string, outcome int) fields {
	return fields{"producerGroup": "shop", "tranStateTableOffset": half, "commitOrRollback": strconv.Itoa(outcome)}
}

func (c *client) joinProducers() {
	c.must(remoting.Heartbeat, nil, `{"clientID":"p","producerDataSet":[{"groupName":"shop"}]}`)
}

func (c *client) joinConsumers(id, tags string) {
	c.must(remoting.Heartbeat, nil, fmt.Sprintf(`{"clientID":%q,"consumerDataSet":[{"groupName":"billing","subscriptionDataSet":[
		{"topic":"orders","subString":%q,"expressionType":"TAG","subVersion":5},{"topic":"%%RETRY%%billing","subString":"*"}]}]}`, id, tags))
}

// queueFields returns the fields that name queue 0 of a topic and the group billing, and more.
func queueFields(topic string, more fields) fields {
	f := fields{"consumerGroup": "billing", "topic": topic, "queueId": "0"}
	maps.Copy(f, more)
	return f
}

func (c *client) pull(topic string, offset int64, wait time.Duration, more fields) (*remoting.Frame, []remoting.Message) {
	c.t.Helper()
	f := queueFields(topic, fields{"queueOffset": fmt.Sprint(offset), "maxMsgNums": "32", "sysFlag": "2", "suspendTimeoutMillis": fmt.Sprint(wait.Milliseconds())})
	maps.Copy(f, more)
	resp := c.call(remoting.Pull, f, "")
	return resp, c.messages(resp)
}

func (c *client) messages(f *remoting.Frame) []remoting.Message {
	c.t.Helper()
	messages, err := remoting.ParseMessages(f.Body)
	require.NoError(c.t, err)
	return messages
}

// delivered adds the properties that every message has when a consumer gets it.
func delivered(p properties) properties {
	p["MSG_REGION"], p["TRACE_ON"], p["CLUSTER"] = "DefaultRegion", "true", "DefaultCluster"
	return p
}

// offset returns the result of a request about queue 0 of orders.
func (c *client) offset(code int32, more fields) string {
	c.t.Helper()
	return c.must(code, queueFields("orders", more), "").Fields["offset"]
}

// restartGateway returns a client of the new gateway.
func restartGateway(t *testing.T, c *brokertest.C) *client {
	require.NoError(t, c.RocketMQ().Kill())
	require.NoError(t, c.RocketMQ().Start())
	return connect(t, c)
}

// readAll returns the bodies in queue 0 of a topic, once no further message has arrived for quiet.
func (c *client) readAll(topic string, quiet time.Duration) (all []string) {
	c.t.Helper()
	for offset := int64(0); ; {
		resp, messages := c.pull(topic, offset, quiet, nil)
		if resp.Code == remoting.NothingNew {
			return all
		}
		require.Zero(c.t, resp.Code, resp.Remark)
		all, offset = append(all, bodies(messages)...), messages[len(messages)-1].Offset+1
	}
}

func bodies(messages []remoting.Message) (all []string) {
	for _, m := range messages {
		all = append(all, string(m.Body))
	}
	return all
}

// refusals returns the narrations of all client.refused events.
func refusals(t *testing.T, c *brokertest.C) string { return narrations(t, c, event.ClientRefused) }

// narrations returns a line for each event of a kind.
func narrations(t *testing.T, c *brokertest.C, kind event.Kind) (text string) {
	for _, e := range clustertest.Events(t, c) {
		if e.Kind == kind {
			text += event.Narrate(e) + "\n"
		}
	}
	return text
}
