package rocketmq

import (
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
