package rocketmq

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/internal/rocketmq/remoting"
)

// In the directories of release 963629c, the queue of orders has four messages, with gaps after the delayed and the
// transactional one. The group shipping has committed the offset of the second gap. It has sent back the first three
// messages: one was retried, one waits for an hour, and one is a dead letter. A message with a timer waits for 90
// minutes, one with a delay level for two hours, and a half message for its decision.
func TestDirectoriesOfRelease_963629c(t *testing.T) {
	clustertest.NeedVirtualClients(t)
	const quiet = 2 * time.Second
	written := []string{"plain", "was delayed", "was committed", "unread"}
	clustertest.OnSamples(t, "963629c", func(t *testing.T, sample clustertest.Sample) {
		sample.Open(t, 0, func(t *testing.T, c *brokertest.C) {
			cl := connect(t, c)
			require.Equal(t, written, cl.readAll("orders", quiet))
			_, got := cl.pull("orders", 0, 0, nil)
			require.Equal(t, []int64{0, 1, 3, 5}, []int64{got[0].Offset, got[1].Offset, got[2].Offset, got[3].Offset})
			require.Subset(t, got[0].Properties, properties{"TAGS": "paid", "KEYS": "k1", "UNIQ_KEY": "plain"})

			require.Equal(t, "4", cl.must(remoting.QueryOffset, queueFields("orders", fields{"consumerGroup": "shipping"}), "").Fields["offset"])
			_, got = cl.pull("orders", 4, 0, nil)
			require.Equal(t, []string{"unread"}, bodies(got))

			require.Equal(t, []string{"plain"}, cl.readAll("%RETRY%shipping", 0))
			require.Equal(t, []string{"was committed"}, cl.readAll("%DLQ%shipping", 0))

			cl.joinProducers()
			checkBack := cl.next()
			require.Equal(t, "undecided", checkBack.Fields["msgId"])
			cl.decide(checkBack.Fields["tranStateTableOffset"], remoting.Commit)
			require.Equal(t, append(written, "undecided"), cl.readAll("orders", quiet))
		}, brokersim.RocketMQ(0))

		sample.Open(t, 100*time.Minute, func(t *testing.T, c *brokertest.C) {
			cl := connect(t, c)
			require.Equal(t, append(written, "undecided", "by timer"), cl.readAll("orders", quiet))
			_, got := cl.pull("%RETRY%shipping", 0, 0, nil)
			require.Equal(t, []string{"plain", "was delayed"}, bodies(got))
			require.Equal(t, []any{1, "orders"}, []any{int(got[1].Attempts), got[1].Properties["RETRY_TOPIC"]})
		}, brokersim.RocketMQ(0))

		sample.Open(t, 2*time.Hour, func(t *testing.T, c *brokertest.C) {
			require.Equal(t, append(written, "undecided", "by timer", "by level"), connect(t, c).readAll("orders", quiet))
		}, brokersim.RocketMQ(0))
	})
}

// In the directories of release 0bbd198, the topic archive and the group closed have settings, and those of the group
// deleted were removed. The group shipping has committed the first of two orders, and has sent it back for an hour. A
// message with a delay level waits for two hours, and a half message for its decision.
func TestDirectoriesOfRelease_0bbd198(t *testing.T) {
	clustertest.NeedVirtualClients(t)
	const quiet = 2 * time.Second
	clustertest.OnSamples(t, "0bbd198", func(t *testing.T, sample clustertest.Sample) {
		sample.Open(t, 0, func(t *testing.T, c *brokertest.C) {
			cl := connect(t, c)
			requireSampleSettings(t, cl)
			require.Equal(t, []string{"plain", "unread"}, cl.readAll("orders", quiet))
			require.Equal(t, "1", cl.offset(remoting.QueryOffset, fields{"consumerGroup": "shipping"}))

			cl.joinProducers()
			cl.decide(cl.next().Fields["tranStateTableOffset"], remoting.Commit)
			require.Equal(t, []string{"plain", "unread", "undecided"}, cl.readAll("orders", quiet))
		}, brokersim.RocketMQ(0))

		sample.Open(t, 2*time.Hour, func(t *testing.T, c *brokertest.C) {
			cl := connect(t, c)
			requireSampleSettings(t, cl)
			require.Equal(t, []string{"plain", "unread", "undecided", "by level"}, cl.readAll("orders", quiet))
			require.Equal(t, []string{"plain"}, cl.readAll("%RETRY%shipping", 0))
		}, brokersim.RocketMQ(0))
	})
}

func requireSampleSettings(t *testing.T, cl *client) {
	archive := fields{"topic": "archive"}
	require.Contains(t, cl.text(remoting.Route, archive), `"readQueueNums":2,"writeQueueNums":1,"perm":4`)
	require.EqualValues(t, remoting.NoPermission, cl.call(remoting.Send, sendFields("archive", nil), "x").Code)

	require.JSONEq(t, `{
		"groupName": "closed", "consumeEnable": false, "consumeBroadcastEnable": false, "retryQueueNums": 0,
		"retryMaxTimes": 3, "notifyConsumerIdsChangedEnable": false
	}`, cl.text(remoting.GroupConfig, fields{"group": "closed"}))
	for group, want := range map[string]int{"closed": remoting.NoPermission, "deleted": 0} {
		resp, _ := cl.pull("orders", 0, 0, fields{"consumerGroup": group})
		require.EqualValues(t, want, resp.Code, group)
	}

	ordered := cl.must(remoting.GetValue, fields{"namespace": "ORDER_TOPIC_CONFIG", "key": "archive"}, "")
	require.Equal(t, "broker-a:1", ordered.Fields["value"])
}
