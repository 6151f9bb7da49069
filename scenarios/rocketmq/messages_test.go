package rocketmq

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/clients/franz"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/internal/rocketmq/remoting"
)

func TestKafkaAndRocketMQReadEachOther(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		cl := connect(t, c)
		cl.send("orders", "from RocketMQ", properties{"TAGS": "paid", "KEYS": "k1"})
		kafka := franz.Client(t, c, kgo.TransactionalID("t"), kgo.ProducerBatchCompression(kgo.ZstdCompression()))
		long := strings.Repeat("from Kafka ", 50)
		for _, commit := range []kgo.TransactionEndTry{kgo.TryAbort, kgo.TryCommit} {
			require.NoError(t, kafka.BeginTransaction())
			r := &kgo.Record{Topic: "orders", Key: []byte("k2"), Value: []byte(long), Headers: []kgo.RecordHeader{{Key: "a", Value: []byte("b")}, {Key: "binary", Value: []byte{2}}}}
			require.NoError(t, kafka.ProduceSync(t.Context(), r).FirstErr())
			require.NoError(t, kafka.EndTransaction(t.Context(), commit))
		}
		require.Equal(t, []string{"from RocketMQ", long}, cl.readAll("orders", time.Second))
		_, got := cl.pull("orders", 1, 0, nil)
		require.Len(t, got[0].Properties["UNIQ_KEY"], 32)
		delete(got[0].Properties, "UNIQ_KEY")
		require.Equal(t, delivered(properties{"KEYS": "k2", "a": "b"}), got[0].Properties)

		r := franz.ReadAll(t, c, "orders")[0]
		require.Equal(t, []string{"k1", "from RocketMQ"}, []string{string(r.Key), string(r.Value)})
		require.Equal(t, []kgo.RecordHeader{{Key: "TAGS", Value: []byte("paid")}}, r.Headers)

		cl.must(remoting.CommitOffset, queueFields("orders", fields{"commitOffset": "1"}), "")
		committed, err := kadm.NewClient(kafka).FetchOffsets(t.Context(), "billing")
		require.NoError(t, err)
		require.EqualValues(t, 1, committed["orders"][0].At)
	})
}

func TestPull_FiltersWaitsAndCommits(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		cl := connect(t, c)
		cl.joinConsumers("ann", "A || B")
		for _, tag := range []string{"A", "C", "B", "C"} {
			cl.send("orders", tag, properties{"TAGS": tag})
		}
		resp, got := cl.pull("orders", 0, 0, nil)
		require.Equal(t, []string{"A", "B"}, bodies(got))
		require.Equal(t, "4", resp.Fields["nextBeginOffset"])
		resp, _ = cl.pull("orders", 0, 0, fields{"maxMsgNums": "1"})
		require.Equal(t, "1", resp.Fields["nextBeginOffset"])
		resp, _ = cl.pull("orders", 3, 0, nil)
		require.EqualValues(t, remoting.NothingMatched, resp.Code)
		_, got = cl.pull("orders", 0, 0, fields{"subVersion": "6"})
		require.Len(t, got, 4, "the heartbeat's subscription is out of date")
		_, got = cl.pull("orders", 0, 0, fields{"sysFlag": "4", "subscription": "C"})
		require.Equal(t, []string{"C", "C"}, bodies(got))

		require.Equal(t, "0", cl.must(remoting.QueryOffset, queueFields("orders", nil), "").Fields["offset"])
		began := time.Now()
		resp, _ = cl.pull("orders", 4, 5*time.Second, fields{"sysFlag": "3", "commitOffset": "4"})
		require.EqualValues(t, remoting.NothingNew, resp.Code)
		require.InDelta(t, 5, time.Since(began).Seconds(), 0.1)
		require.Equal(t, "4", cl.must(remoting.QueryOffset, queueFields("orders", nil), "").Fields["offset"])

		cl.send("orders", "late", nil)
		require.Equal(t, "4", cl.must(remoting.OffsetForTime, queueFields("orders", fields{"timestamp": fmt.Sprint(began.UnixMilli() + 1000)}), "").Fields["offset"])
		_, err := kadm.NewClient(franz.Client(t, c)).DeleteRecords(t.Context(), kadm.Offsets{"orders": {0: {Topic: "orders", At: 2}}})
		require.NoError(t, err)
		for offset, next := range map[int64]string{0: "2", 99: "5"} {
			resp, _ = cl.pull("orders", offset, 0, nil)
			require.EqualValues(t, remoting.OffsetMoved, resp.Code, resp.Remark)
			require.Equal(t, next, resp.Fields["nextBeginOffset"])
		}
		require.EqualValues(t, remoting.NotFound, cl.call(remoting.QueryOffset, queueFields("orders", fields{"consumerGroup": "new"}), "").Code)
	})
}

// A client that reads no responses makes the gateway hold the messages of only a few of its pulls.
func TestPull_ClientThatDoesNotRead(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		const pulls = 100
		stalled, other := connect(t, c), connect(t, c)
		f := queueFields("orders", fields{"queueOffset": "0", "maxMsgNums": "1", "sysFlag": "2", "suspendTimeoutMillis": "1000"})
		_, err := stalled.Write(bytes.Repeat((&remoting.Frame{Code: remoting.Pull, Fields: f}).Append(nil), pulls))
		require.NoError(t, err)
		other.send("orders", strings.Repeat("x", 500<<10), nil)
		require.Len(t, other.readAll("orders", 4*time.Second), 1)
		results := map[int32]int{}
		for range pulls {
			results[stalled.next().Code]++
		}
		require.Less(t, results[remoting.Success], pulls/2)
		require.Equal(t, pulls, results[remoting.Success]+results[remoting.NotAvailable])
		require.Len(t, stalled.readAll("orders", 0), 1)
	})
}

// The gateway needs no credentials, and a cluster of one broker can hold its internal topics.
func TestSecuredClusterOfOneBroker(t *testing.T) {
	clustertest.NeedVirtualClients(t)
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.RocketMQ(0), brokersim.Brokers(1), brokersim.Coordinators(1), fewPartitions,
			brokersim.TLS(), brokersim.SASL(), brokersim.ACLs())
		cl := connect(t, c)
		cl.send("orders", "delayed", properties{"DELAY": "1"})
		require.Equal(t, []string{"delayed"}, cl.readAll("orders", 2*time.Second))
		cl.must(remoting.CommitOffset, queueFields("orders", fields{"commitOffset": "1"}), "")
	})
}

func TestSixteenRetriesThenADeadLetter(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		cl := connect(t, c)
		id := cl.send("orders", "poison", properties{"UNIQ_KEY": "id"}).Fields["msgId"]
		_, got := cl.pull("orders", 0, 0, nil)
		for attempt, next := 1, int64(0); ; attempt++ {
			began := time.Now()
			cl.must(remoting.SendBack, fields{"group": "billing", "originTopic": "orders", "offset": fmt.Sprint(got[0].Physical)}, "")
			if attempt == 17 {
				break
			}
			_, got = cl.pull("%RETRY%billing", next, time.Minute, nil)
			require.Len(t, got, 1)
			require.EqualValues(t, attempt, got[0].Attempts)
			require.InDelta(t, min(attempt+2, 4), time.Since(began).Seconds()*10, 0.5, "levels 3, 4, 4, and so on")
			next = got[0].Offset + 1
		}
		_, got = cl.pull("%DLQ%billing", 0, 0, nil)
		require.Equal(t, []string{"poison"}, bodies(got))
		require.Equal(t, delivered(properties{
			"UNIQ_KEY": "id", "ORIGIN_MESSAGE_ID": id, "RETRY_TOPIC": "orders", "DELAY": "0", "REAL_TOPIC": "%RETRY%billing", "REAL_QID": "0",
		}), got[0].Properties)
		require.Equal(t, 16, clustertest.Count(t, c, event.RocketMQRetry))
		require.Equal(t, 1, clustertest.Count(t, c, event.RocketMQDeadLetter))
	}, brokersim.RocketMQDelayLevels(100*time.Millisecond, 200*time.Millisecond, 300*time.Millisecond, 400*time.Millisecond))
}

func TestHalfMessages(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		cl := connect(t, c)
		cl.joinProducers()
		yes, no := cl.sendHalf("yes"), cl.sendHalf("no")
		cl.sendHalf("never")
		require.Empty(t, cl.readAll("orders", 0))
		cl.decide(yes, remoting.Commit)
		cl.decide(yes, remoting.Commit)
		cl.decide(no, remoting.Rollback)
		cl.decide(no, remoting.Commit)
		for i := range 15 {
			checkBack := cl.next()
			require.Equal(t, "never", checkBack.Fields["msgId"])
			require.Equal(t, fmt.Sprint(i+1), cl.messages(checkBack)[0].Properties["TRANSACTION_CHECK_TIMES"])
		}
		require.Equal(t, []string{"yes"}, cl.readAll("orders", time.Second))
		require.Equal(t, []string{"never"}, cl.readAll("TRANS_CHECK_MAX_TIME_TOPIC", time.Second))
		require.Equal(t, 15, clustertest.Count(t, c, event.RocketMQCheckBack))
		require.Equal(t, 1, clustertest.Count(t, c, event.RocketMQAbandoned))
	}, brokersim.RocketMQCheckBack(time.Second, 100*time.Millisecond))
}

func TestMembersAndLocks(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		ann, bob := connect(t, c), connect(t, c)
		members := func() string {
			return string(ann.must(remoting.ListMembers, fields{"consumerGroup": "billing"}, "").Body)
		}
		ann.joinConsumers("ann", "*")
		ann.next()
		bob.joinConsumers("bob", "*")
		require.EqualValues(t, remoting.MembersChanged, ann.next().Code)
		require.JSONEq(t, `{"consumerIdList":["ann","bob"]}`, members())

		const queues = `[{"topic":"orders","brokerName":"broker-a","queueId":0}]`
		lock := func(cl *client, id string) string {
			return string(cl.must(remoting.Lock, nil, fmt.Sprintf(`{"consumerGroup":"billing","clientId":%q,"mqSet":%s}`, id, queues)).Body)
		}
		require.JSONEq(t, `{"lockOKMQSet":`+queues+`}`, lock(bob, "bob"))
		bob.send("%RETRY%billing", "given up by an ordered consumer", properties{"DELAY": "3"})
		require.Len(t, bob.readAll("%DLQ%billing", 0), 1)
		bob.Close()
		require.EqualValues(t, remoting.MembersChanged, ann.next().Code)
		require.JSONEq(t, `{"consumerIdList":["ann"]}`, members())
		require.JSONEq(t, `{"lockOKMQSet":[]}`, lock(ann, "ann"), "bob may still be at work")
	})
}

func TestTopics_AreCreatedGrownAndReplaced(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		cl := connect(t, c)
		require.EqualValues(t, remoting.NoSuchTopic, cl.call(remoting.Route, fields{"topic": "new"}, "").Code)
		cl.must(remoting.Route, fields{"topic": "TBW102"}, "")
		cl.must(remoting.Route, fields{"topic": "%RETRY%billing"}, "")
		largest := strings.Repeat("x", remoting.MaxBodyBytes)
		cl.send("new", largest, properties{"DELAY": "1"})
		require.True(t, cl.readAll("new", 2*time.Second)[0] == largest)
		require.Contains(t, string(cl.must(remoting.Route, fields{"topic": "new"}, "").Body), `"writeQueueNums":4`)
		require.Len(t, c.Partition("new", 0).Assigned, 3)

		cl.send("new", "small", nil)
		cl.must(remoting.CreateTopic, fields{"topic": "new", "writeQueueNums": "6"}, "")
		cl.must(remoting.Send, fields{"topic": "new", "queueId": "5"}, "in a new queue")

		_, err := kadm.NewClient(franz.Client(t, c)).DeleteTopics(t.Context(), "new", "__rocketmq_pending")
		require.NoError(t, err)
		for _, p := range []properties{nil, {"DELAY": "1"}} {
			c.Eventually("a send succeeds", func() bool { return cl.call(remoting.Send, sendFields("new", p), "again").Code == 0 })
		}
		require.Equal(t, []string{"again", "again"}, cl.readAll("new", 5*time.Second))
	})
}

func TestStrict_CreatesTheRetryTopicAtTheHeartbeat(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		cl := connect(t, c)
		for _, topic := range []string{"%RETRY%billing", "TBW102"} {
			require.EqualValues(t, remoting.NoSuchTopic, cl.call(remoting.Route, fields{"topic": topic}, "").Code)
		}
		require.EqualValues(t, remoting.NoSuchTopic, cl.call(remoting.Send, sendFields("new", nil), "x").Code)
		cl.joinConsumers("ann", "*")
		cl.must(remoting.Route, fields{"topic": "%RETRY%billing"}, "")
	}, brokersim.Strict(), brokersim.BrokerConfig("auto.create.topics.enable=false"))
}

func TestRoute_IgnoresABrokerWhoseMetadataIsBehind(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		cl := connect(t, c)
		for _, b := range c.Brokers() {
			slow := c.Net().Latency([]brokersim.End{brokersim.B(b.ID())}, []brokersim.End{brokersim.Q(1)}, time.Second/2, 0)
			topic := fields{"topic": b.Name(), "writeQueueNums": "1"}
			cl.must(remoting.CreateTopic, topic, "")
			for range 10 {
				cl.must(remoting.Route, topic, "")
			}
			slow.Heal()
		}
	}, brokersim.Strict())
}
