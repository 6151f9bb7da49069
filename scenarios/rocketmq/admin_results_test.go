package rocketmq

// These tests compare the results of administrative requests with those in the source of RocketMQ 5.3.3.

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/rocketmq/remoting"
)

func TestQueryByKey_ReturnsTheNewestMessagesOfAllQueues(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		cl := connect(t, c)
		for i := range 40 {
			send := sendFields("wide", properties{"KEYS": "k", "UNIQ_KEY": "id"})
			send["queueId"] = fmt.Sprint(i % 2)
			cl.must(remoting.Send, send, fmt.Sprint(i))
			time.Sleep(time.Millisecond)
		}
		byKey := cl.must(remoting.QueryByKey, fields{"topic": "wide", "key": "k", "maxNum": "3"}, "")
		require.Equal(t, []string{"37", "38", "39"}, bodies(cl.messages(byKey)))
		byID := cl.must(remoting.QueryByKey, fields{"topic": "wide", "key": "id", "maxNum": "3", "_UNIQUE_KEY_QUERY": "true"}, "")
		require.Len(t, cl.messages(byID), 32)
		none := cl.call(remoting.QueryByKey, fields{"topic": "wide", "key": "k", "maxNum": "-1"}, "")
		require.EqualValues(t, remoting.NotFound, none.Code)
	}, brokersim.Topic("wide", 2, 3))
}

func TestResetOffsets_NeedsAGroupThatExists(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		cl := connect(t, c)
		reset := func(group string) int {
			return int(cl.call(remoting.ResetOffsets, fields{"topic": "orders", "group": group}, "").Code)
		}
		for group, create := range map[string]func(){
			"billing": func() {
				cl.joinConsumers("ann", "*")
				cl.must(remoting.Unregister, fields{"consumerGroup": "billing"}, "")
			},
			"pulls":      func() { cl.pull("orders", 0, 0, fields{"consumerGroup": "pulls"}) },
			"configured": func() { cl.must(remoting.UpdateGroup, nil, `{"groupName":"configured"}`) },
		} {
			require.Equal(t, remoting.NoSuchGroup, reset(group), group)
			create()
			require.Contains(t, cl.text(remoting.AllGroupConfigs, nil), group)
			require.Zero(t, reset(group), group)
		}
		cl = restartGateway(t, c)
		require.Zero(t, reset("billing"), "its offsets show that it exists")

		cl.must(remoting.DeleteGroup, fields{"groupName": "billing", "cleanOffset": "1"}, "")
		require.Equal(t, remoting.NoSuchGroup, reset("billing"))
		require.NotContains(t, cl.text(remoting.AllGroupConfigs, nil), "billing")
		require.Contains(t, cl.text(remoting.GroupsOfTopic, fields{"topic": "orders"}), "billing", `only "true" removes the offsets`)
	})
}

func TestConsumerProgress_LeavesOutATopicThatTheGroupHasLeft(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		cl := connect(t, c)
		progress := func(topic, list string) string {
			return cl.text(remoting.ConsumerProgress, fields{"consumerGroup": "billing", "topic": topic, "topicList": list})
		}
		for _, topic := range []string{"old", "orders"} {
			cl.must(remoting.CommitOffset, queueFields(topic, fields{"commitOffset": "0"}), "")
		}
		require.Contains(t, progress("", ""), `"old"`, "the group has no members")
		cl.joinConsumers("ann", "*")
		require.Contains(t, progress("", ""), `"orders"`)
		require.NotContains(t, progress("", ""), `"old"`)
		require.NotContains(t, progress("old", ""), `"old"`)
		require.Contains(t, progress("orders", "old"), `"old"`)
		require.NotContains(t, progress("orders", "old"), `"orders"`)
	}, brokersim.Topic("old", 1, 3))
}

func TestConsumerProgress_HasTheRateOfItsTopics(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		cl := connect(t, c)
		for _, topic := range []string{"other", "other", "orders"} {
			cl.send(topic, "x", nil)
		}
		cl.readAll("other", 0)
		cl.readAll("orders", 0)
		time.Sleep(10 * time.Second)
		require.Contains(t, cl.text(remoting.ConsumerProgress, queueFields("orders", nil)), `"consumeTps":0.1`)
		require.Contains(t, cl.text(remoting.ConsumerProgress, queueFields("", fields{"topicList": "orders;other"})), `"consumeTps":0.3`)
	})
}

func TestBrokerStatus_HasTheTotalsOfClusterList(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		cl := connect(t, c)
		cl.send("orders", "x", nil)
		var status struct{ Table map[string]string }
		require.NoError(t, json.Unmarshal([]byte(cl.text(remoting.BrokerStatus, nil)), &status))
		require.Subset(t, status.Table, map[string]string{
			"msgPutTotalYesterdayMorning": "0", "msgPutTotalTodayMorning": "0", "msgPutTotalTodayNow": "1",
			"msgGetTotalYesterdayMorning": "0", "msgGetTotalTodayMorning": "0", "msgGetTotalTodayNow": "0",
		})
	})
}

func TestSystemTopics_CannotBeChanged(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		cl := connect(t, c)
		for _, topic := range []string{"TRANS_CHECK_MAX_TIME_TOPIC", "TBW102", "RMQ_SYS_TRACE_TOPIC", "DefaultCluster", "rmq_sys_x"} {
			for _, code := range []int32{remoting.CreateTopic, remoting.DeleteTopic} {
				require.EqualValues(t, remoting.BadParameter, cl.call(code, fields{"topic": topic, "writeQueueNums": "1"}, "").Code, topic)
			}
		}
		require.EqualValues(t, remoting.NoPermission, cl.call(remoting.Send, sendFields("SCHEDULE_TOPIC_XXXX", nil), "x").Code)
		cl.send("RMQ_SYS_TRACE_TOPIC", "clients write their traces here", nil)
	})
}

func TestConfigs_WithoutAnEffectAreReturned(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		const ofGroup = `"consumeFromMinEnable":false,"consumeMessageOrderly":true,"brokerId":2`
		cl := connect(t, c)
		cl.must(remoting.CreateTopic, fields{"topic": "orders", "writeQueueNums": "1", "order": "true"}, "")
		cl.must(remoting.UpdateGroup, nil, `{"groupName":"billing",`+ofGroup+`}`)
		cl = restartGateway(t, c)
		require.Contains(t, cl.text(remoting.TopicConfig, fields{"topic": "orders"}), `"order":true`)
		require.Contains(t, cl.text(remoting.GroupConfig, fields{"group": "billing"}), ofGroup)
	})
}
