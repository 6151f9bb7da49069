package rocketmq

import (
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/rocketmq/remoting"
)

func TestRejections_NameTheirCause(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		cl := connect(t, c)
		c.CreateTopic("limited", 1, 3, "max.message.bytes=1048588")
		for _, tc := range []struct {
			code   int32
			fields fields
			body   string
			result int32
			words  string
		}{
			{200050, nil, "", remoting.NotSupported, "pop consumption"},
			{remoting.Send, sendFields("orders", properties{"TIMER_DEL_UNIQKEY": "id"}), "x", remoting.NotSupported, "recall"},
			{26, nil, "", remoting.NotSupported, "request GET_BROKER_CONFIG (26)"},
			{9999, nil, "", remoting.NotSupported, "request 9999"},
			{remoting.CreateTopic, fields{"topic": "new", "writeQueueNums": "1", "perm": "9"}, "", remoting.SystemError, "6 for both"},
			{remoting.DeleteTopic, fields{"topic": "__consumer_offsets"}, "", remoting.NoSuchTopic, "belong to the cluster"},
			{remoting.Send, sendFields("orders", properties{"REPLY_TO_CLIENT": "me"}), "x", remoting.NotSupported, "request and reply"},
			{remoting.CheckFilter, nil, `{"subscriptionData":{"expressionType":"SQL92"}}`, remoting.BadFilter, "SQL"},
			{remoting.Pull, queueFields("orders", fields{"queueOffset": "0", "maxMsgNums": "1", "sysFlag": "0", "expressionType": "SQL92"}), "", remoting.BadFilter, "SQL"},
			{remoting.Send, sendFields("__rocketmq_pending", nil), "x", remoting.NoSuchTopic, "belong to the cluster"},
			{remoting.Route, fields{"topic": "a b"}, "", remoting.NoSuchTopic, "use letters"},
			{remoting.Send, fields{"topic": "orders", "queueId": "1"}, "x", remoting.SystemError, "queues 0 to 0"},
			{remoting.Send, fields{"topic": "orders", "queueId": "one"}, "x", remoting.SystemError, "field queueId"},
			{remoting.Send, sendFields("orders", properties{"__rocketmq.half": "x"}), "x", remoting.IllegalMessage, "belong to the gateway"},
			{remoting.Send, sendFields("orders", properties{"TIMER_DELAY_SEC": "259201"}), "x", remoting.IllegalMessage, "three days"},
			{remoting.Send, sendFields("limited", nil), strings.Repeat("x", 2<<20), remoting.IllegalMessage, "max.message.bytes"},
			{remoting.Send, sendFields("orders", nil), strings.Repeat("x", 4<<20+1), remoting.IllegalMessage, "4194304 bytes"},
			{remoting.SendBatch, fields{"b": "orders", "e": "0"}, "short", remoting.IllegalMessage, "of the batch"},
			{remoting.Heartbeat, nil, "{", remoting.SystemError, "JSON"},
		} {
			resp := cl.call(tc.code, tc.fields, tc.body)
			require.Equal(t, tc.result, resp.Code, resp.Remark)
			require.Contains(t, resp.Remark, tc.words)
			require.Contains(t, refusals(t, c), tc.words)
		}
		cl.send("orders", "fine", nil)
		require.Equal(t, []string{"fine"}, cl.readAll("orders", 0))
	})
}

// This test uses real sockets, so it also runs without the tag synctests.
func TestBrokenFrame_ClosesOnlyItsConnection(t *testing.T) {
	c := start(t, brokersim.Listen("127.0.0.2", "127.0.0.1"), brokersim.Advertise("kafka.example"))
	good := connect(t, c)
	for bytes, words := range map[string]string{
		"\x01\x00\x00\x01":                  "announces 16777217 bytes",
		"\x00\x00\x00\x05\x00\x00\x00\x01{": "not RocketMQ's JSON",
		"PRI ":                              "gRPC protocol",
		"\x16\x03\x01\x02":                  "TLS",
	} {
		bad := connect(t, c)
		_, err := io.WriteString(bad, bytes)
		require.NoError(t, err)
		_, err = bad.Read(make([]byte, 1))
		require.Error(t, err)
		require.Contains(t, refusals(t, c), words)
	}
	require.Regexp(t, `^127\.0\.0\.1:\d+$`, c.RocketMQ().Addr())
	require.Contains(t, string(good.must(remoting.Route, fields{"topic": "TBW102"}, "").Body), c.RocketMQ().Addr())
}

func TestOptions_RejectMistakes(t *testing.T) {
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer taken.Close()
	on := brokersim.RocketMQ(0)
	for words, opts := range map[string][]brokersim.Option{
		"between 1 and 65535":  {brokersim.RocketMQ(70000)},
		"add RocketMQ(9876)":   {brokersim.RocketMQDelayLevels(time.Second)},
		"at least one delay":   {on, brokersim.RocketMQDelayLevels()},
		"at least a milli":     {on, brokersim.RocketMQCheckBack(time.Second, 0)},
		"without a port":       {on, brokersim.RocketMQListen("127.0.0.1:9876")},
		"contradict":           {on, brokersim.RocketMQListen("127.0.0.1"), brokersim.InMemoryClients()},
		"choose another port ": {brokersim.RocketMQ(taken.Addr().(*net.TCPAddr).Port), brokersim.Brokers(1), brokersim.Coordinators(1)},
	} {
		_, err := brokersim.New(t.Context(), opts...)
		require.ErrorContains(t, err, words)
	}
}
