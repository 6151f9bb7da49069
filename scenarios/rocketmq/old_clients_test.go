package rocketmq

import (
	"net"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/internal/rocketmq/remoting"
)

func TestBatchFlag_IsReportedOnceUnlessItIsTrue(t *testing.T) {
	// The batch has one message: its size, three unused numbers, a body of one byte, and no properties.
	batch := string([]byte{3: 23, 19: 1, 20: 'x', 22: 0})
	virtual(t, func(t *testing.T, c *brokertest.C) {
		cl := connect(t, c)
		send := func(flag, body string) {
			cl.must(remoting.Send, fields{"topic": "orders", "queueId": "0", "batch": flag}, body)
		}
		send("0", "x")
		send("True", batch)
		require.Empty(t, narrations(t, c, event.RocketMQBatchFlag))
		send("1", batch)
		send("1", batch)
		require.Regexp(t, `^client .* batch=1, .*\n$`, narrations(t, c, event.RocketMQBatchFlag))
		require.Equal(t, []string{"x", "x", "x", "x"}, cl.readAll("orders", 0))
	})
}

// connectVIP connects two ports below the gateway's address.
func connectVIP(t *testing.T, c *brokertest.C) *client {
	require.Empty(t, narrations(t, c, event.RocketMQNoVIPPort))
	host, port, err := net.SplitHostPort(c.RocketMQ().Addr())
	require.NoError(t, err)
	number, err := strconv.Atoi(port)
	require.NoError(t, err)
	return connectTo(t, c, net.JoinHostPort(host, strconv.Itoa(number-2)))
}

func testVIPPort(t *testing.T, c *brokertest.C) {
	vip := connectVIP(t, c)
	first, second := vip.send("orders", "a", nil), connect(t, c).send("orders", "b", nil)
	require.Equal(t, second.Fields["msgId"][:16], first.Fields["msgId"][:16], "a message's id names the main port")
	require.Contains(t, vip.text(remoting.Route, fields{"topic": "orders"}), c.RocketMQ().Addr())

	restartGateway(t, c)
	require.Equal(t, []string{"a", "b"}, connectVIP(t, c).readAll("orders", 0))
}

func TestVIPPort_InMemory(t *testing.T) { virtual(t, testVIPPort) }

func TestVIPPort_OverTCP(t *testing.T) { testVIPPort(t, start(t)) }

func TestVIPPort_IsReportedIfItCannotBeUsed(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		connect(t, c).send("orders", "x", nil)
		require.Contains(t, narrations(t, c, event.RocketMQNoVIPPort), "sendMessageWithVIPChannel=false")
	}, brokersim.RocketMQ(2))
}

func TestVIPPort_IsLeftToAnAddedBroker(t *testing.T) {
	port := clustertest.FreePorts(t, 6)
	c := brokertest.Start(t, brokersim.Ports(port), brokersim.RocketMQ(port+5))
	_, err := c.Cluster.AddBroker()
	require.NoError(t, err)
	require.Contains(t, narrations(t, c, event.RocketMQNoVIPPort), "added broker")
}
