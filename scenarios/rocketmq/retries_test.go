package rocketmq

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/rocketmq/remoting"
)

func sendBackFields(group string, m remoting.Message, level int) fields {
	return fields{"group": group, "originTopic": "outgoing", "offset": fmt.Sprint(m.Physical), "delayLevel": fmt.Sprint(level)}
}

// A listener may change the topic of a message, and its client then sends that topic back.
func TestSendBack_PhysicalOffsetAloneNamesTheMessage(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		cl, ids := connect(t, c), map[string]bool{}
		for _, topic := range []string{"orders", "outgoing"} {
			ids[cl.send(topic, "in "+topic, nil).Fields["msgId"]] = true
			for range 2 {
				ids[cl.send(topic, "waits", properties{"TIMER_DELAY_SEC": "999"}).Fields["msgId"]] = true
			}
		}
		require.Len(t, ids, 6)
		_, failed := cl.pull("orders", 0, 0, nil)

		cl = restartGateway(t, c)
		cl.must(remoting.SendBack, sendBackFields("billing", failed[0], 0), "")
		_, retried := cl.pull("%RETRY%billing", 0, 5*time.Second, nil)
		require.Equal(t, []string{"in orders"}, bodies(retried))
		for _, group := range []string{"a|b", strings.Repeat("g", 200)} {
			cl.must(remoting.SendBack, sendBackFields(group, retried[0], -1), "")
			require.Equal(t, []string{"in orders"}, cl.readAll("%DLQ%"+group, 0))
		}

		cl.must(remoting.DeleteTopic, fields{"topic": "orders"}, "")
		cl.send("orders", "in the topic's successor", nil)
		require.EqualValues(t, remoting.SystemError, cl.call(remoting.SendBack, sendBackFields("billing", failed[0], 0), "").Code)
	}, brokersim.RocketMQDelayLevels(10*time.Millisecond))
}

// Release 2.1.2 of the Go client takes every response for a success, and then commits the offset of the message.
func TestSendBack_GoClientGetsNoResponseToAFailure(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		cl := connect(t, c)
		cl.send("orders", "fails", nil)
		_, got := cl.pull("orders", 0, 0, nil)
		sendBack := func(m remoting.Message) {
			f := remoting.Frame{Code: remoting.SendBack, Opaque: -1, Fields: sendBackFields("billing", m, 0)}
			_, err := cl.Write(bytes.Replace(f.Append(nil), []byte(`"JAVA"`), []byte(`"GO"  `), 1))
			require.NoError(t, err)
		}
		sendBack(got[0])
		require.Zero(t, cl.next().Code)

		for _, b := range c.Followers("__rocketmq_pending", 0) {
			require.NoError(t, b.Kill())
		}
		sendBack(got[0])
		sendBack(remoting.Message{Physical: 0}) // as release 963629c has numbered the message
		time.Sleep(time.Second)
		require.Regexp(t, `"sendThreadPoolQueueSize":"[12]"`, connect(t, c).text(remoting.BrokerStatus, nil), "the limit of sends applies")
		time.Sleep(5 * time.Second)
		cl.must(remoting.ClusterInfo, nil, "") // this is the next response
	})
}
