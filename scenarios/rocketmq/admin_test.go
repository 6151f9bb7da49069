package rocketmq

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/clients/franz"
	"github.com/brokersim/brokersim/internal/rocketmq/remoting"
)

// text returns the body of the response to a request without one.
func (c *client) text(code int32, f fields) string {
	c.t.Helper()
	return string(c.must(code, f, "").Body)
}

func TestAdmin_SettingsOutlastGatewayAndLeaderOfASecuredCluster(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		cl, orders := connect(t, c), fields{"topic": "orders"}
		cl.send("orders", "first", nil)
		cl.must(remoting.CreateTopic, fields{"topic": "orders", "writeQueueNums": "8"}, "")
		cl.must(remoting.CreateTopic, fields{"topic": "orders", "writeQueueNums": "2"}, "")
		require.Contains(t, cl.call(remoting.Send, fields{"topic": "orders", "queueId": "2"}, "x").Remark, "queues 0 to 1")
		cl.must(remoting.CreateTopic, fields{"topic": "orders", "writeQueueNums": "2", "readQueueNums": "3", "perm": "4"}, "")
		cl.must(remoting.UpdateGroup, nil, `{"groupName":"closed","consumeEnable":false}`)
		cl.must(remoting.UpdateGroup, nil, `{"groupName":"billing","retryMaxTimes":0}`)
		require.NoError(t, c.Leader("__rocketmq_settings", 0).Kill())

		cl = restartGateway(t, c)
		require.Contains(t, cl.text(remoting.Route, orders), `"readQueueNums":3,"writeQueueNums":2,"perm":4`)
		require.EqualValues(t, remoting.NoPermission, cl.call(remoting.Send, sendFields("orders", nil), "x").Code)
		for _, forbidden := range []fields{{"consumerGroup": "closed"}, {"queueId": "3"}} {
			resp, _ := cl.pull("orders", 0, 0, forbidden)
			require.EqualValues(t, remoting.NoPermission, resp.Code, forbidden)
		}
		cl.must(remoting.DeleteGroup, fields{"groupName": "closed", "cleanOffset": "true"}, "")
		_, got := cl.pull("orders", 0, 0, fields{"consumerGroup": "closed"})
		cl.must(remoting.SendBack, sendBackFields("billing", got[0], 0), "")
		require.Equal(t, []string{"first"}, cl.readAll("%DLQ%billing", 0))

		cl.must(remoting.DeleteTopic, orders, "")
		require.EqualValues(t, remoting.NoSuchTopic, cl.call(remoting.Route, orders, "").Code)
		require.JSONEq(t, `{"topicList":["%DLQ%billing"]}`, cl.text(remoting.ListTopics, nil))
		cl.send("orders", "again", nil)
		require.Equal(t, []string{"again"}, cl.readAll("orders", 0))
	}, brokersim.Brokers(4), brokersim.SASL(), brokersim.ACLs())
}

func TestAdmin_FindsMessagesAndResetsOffsets(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		cl := connect(t, c)
		cl.joinConsumers("ann", "*")
		cl.send("orders", "old", properties{"KEYS": "a ab"})
		time.Sleep(time.Second)
		since := fmt.Sprint(time.Now().UnixMilli())
		for body, p := range map[string]properties{"new": {"KEYS": "ab c", "UNIQ_KEY": "id"}, "waits": {"DELAY": "18"}} {
			physical, err := strconv.ParseInt(cl.send("orders", body, p).Fields["msgId"][16:], 16, 64)
			require.NoError(t, err)
			require.Equal(t, []string{body}, bodies(cl.messages(cl.must(remoting.ViewMessage, fields{"offset": fmt.Sprint(physical)}, ""))))
		}
		for key, want := range map[string][]string{"ab": {"old", "new"}, "a": {"old"}, "id": {"new"}, "b": nil} {
			require.Equal(t, want, bodies(cl.messages(cl.call(remoting.QueryByKey, fields{"topic": "orders", "key": key}, ""))), key)
		}
		require.Contains(t, cl.text(remoting.TopicStatus, fields{"topic": "orders"}), `"maxOffset":2,"minOffset":0`)
		require.Contains(t, cl.text(remoting.ConsumerConnections, fields{"consumerGroup": "billing"}), `"clientId":"ann"`)

		cl.must(remoting.ResetOffsets, fields{"group": "billing", "topic": "orders", "timestamp": since}, "")
		cl.must(remoting.CommitOffset, queueFields("orders", fields{"commitOffset": "2"}), "")
		resp, _ := cl.pull("orders", 2, 0, fields{"sysFlag": "1", "commitOffset": "2"})
		require.Equal(t, []any{remoting.OffsetMoved, "1"}, []any{int(resp.Code), resp.Fields["nextBeginOffset"]})
		cl = restartGateway(t, c)
		require.Equal(t, "1", cl.offset(remoting.QueryOffset, nil), "the commits of a consumer that did not know the reset are ignored")
		require.JSONEq(t, `{"groupList":["billing"]}`, cl.text(remoting.GroupsOfTopic, fields{"topic": "orders"}))
	})
}

func TestAdmin_FollowsKafkasTools(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		cl, admin := connect(t, c), kadm.NewClient(franz.Client(t, c))
		cl.joinConsumers("ann", "*")
		sendAndSkip := func() {
			cl.send("orders", "skipped", nil)
			cl.must(remoting.ResetOffsets, fields{"group": "billing", "topic": "orders"}, "")
		}

		sendAndSkip()
		require.NoError(t, admin.CommitAllOffsets(t.Context(), "billing", kadm.Offsets{"orders": {0: {Topic: "orders", LeaderEpoch: -1}}}))
		require.Equal(t, []string{"skipped"}, cl.readAll("orders", 0), "the later reset counts")

		sendAndSkip()
		_, err := admin.DeleteTopic(t.Context(), "orders")
		require.NoError(t, err)
		time.Sleep(time.Second)
		cl.must(remoting.CreateTopic, fields{"topic": "orders", "writeQueueNums": "1"}, "")
		cl.send("orders", "new", nil)
		require.Equal(t, []string{"new"}, cl.readAll("orders", 0), "a reset ends with its topic")
	})
}

func TestDeleteGroup_KeepsAShareGroup(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		kafka := franz.Client(t, c)
		req := kmsg.NewPtrAlterShareGroupOffsetsRequest()
		req.GroupID = "workers"
		req.Topics = []kmsg.AlterShareGroupOffsetsRequestTopic{{Topic: "orders", Partitions: []kmsg.AlterShareGroupOffsetsRequestTopicPartition{{}}}}
		c.Eventually("the share group exists", func() bool {
			resp, err := req.RequestWith(t.Context(), kafka)
			return err == nil && resp.ErrorCode == 0
		})
		connect(t, c).must(remoting.DeleteGroup, fields{"groupName": "workers", "cleanOffset": "true"}, "")
		groups, err := kadm.NewClient(kafka).ListGroups(t.Context())
		require.NoError(t, err)
		require.Equal(t, []string{"workers"}, groups.Groups())
	}, brokersim.BrokerConfig("share.coordinator.state.topic.num.partitions=1"))
}

func TestAdmin_HoldsFewResponsesForAClientThatDoesNotRead(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		const requests = 64
		cl, results := connect(t, c), map[int32]int{}
		cl.send("orders", strings.Repeat("x", 100<<10), properties{"KEYS": "k"})
		for range requests {
			_, err := cl.Write((&remoting.Frame{Code: remoting.QueryByKey, Fields: fields{"topic": "orders", "key": "k"}}).Append(nil))
			require.NoError(t, err)
		}
		time.Sleep(5 * time.Second)
		for range requests {
			results[cl.next().Code]++
		}
		require.Greater(t, results[remoting.NotAvailable], requests/2, results)
		cl.must(remoting.ClusterInfo, nil, "")
	})
}
