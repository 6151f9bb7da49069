package rocketmq

import (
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

func TestQueue_EndsAfterItsLastMessage(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		cl := connect(t, c)
		var before []int64
		for range 3 {
			before = append(before, time.Now().UnixMilli())
			cl.send("orders", "x", properties{"TIMER_DELAY_MS": "10"})
			time.Sleep(500 * time.Millisecond)
		}
		kafka := franz.Client(t, c, kgo.TransactionalID("t"))
		require.NoError(t, kafka.BeginTransaction())
		for range 5 {
			require.NoError(t, kafka.ProduceSync(t.Context(), &kgo.Record{Topic: "orders"}).FirstErr())
		}
		require.NoError(t, kafka.EndTransaction(t.Context(), kgo.TryAbort))
		c.Must(brokersim.Committed("orders", 0, 12))

		for range 2 { // a new gateway has seen none of these records
			for _, offset := range []int64{0, 5, 99} {
				resp, _ := cl.pull("orders", offset, 0, nil)
				require.Equal(t, []string{"5", "5"}, []string{resp.Fields["nextBeginOffset"], resp.Fields["maxOffset"]}, "from %d", offset)
			}
			cl = restartGateway(t, c)
			require.Equal(t, "5", cl.offset(remoting.MaxOffset, nil))
		}
		for boundary, want := range map[string][]string{"": {"0", "2", "4", "5"}, "UPPER": {"0", "0", "2", "4"}} {
			for i, at := range append(before, time.Now().UnixMilli()+1) {
				require.Equal(t, want[i], cl.offset(remoting.OffsetForTime, fields{"timestamp": fmt.Sprint(at), "boundaryType": boundary}), boundary)
			}
		}

		cl.must(remoting.CommitOffset, queueFields("orders", fields{"commitOffset": "5"}), "")
		require.Equal(t, "5", cl.offset(remoting.QueryOffset, nil))
		require.Contains(t, cl.text(remoting.ConsumerProgress, fields{"consumerGroup": "billing"}), `"brokerOffset":5,"consumerOffset":5`)
		committed, err := kadm.NewClient(kafka).FetchOffsets(t.Context(), "billing")
		require.NoError(t, err)
		require.EqualValues(t, 12, committed["orders"][0].At, "Kafka's tools show no lag either")
	})
}

func TestSizes_AreThoseOfRocketMQ(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		cl := connect(t, c)
		for range 33 {
			cl.send("sizes", strings.Repeat("x", 3000), nil)
		}
		_, got := cl.pull("sizes", 0, 0, nil)
		require.Equal(t, 32, len(got))

		large := strings.Repeat("x", 1500<<10)
		c.CreateTopic("later", 1, 3)
		cl.send("orders", large, nil)
		cl.send("later", large, properties{"TIMER_DELAY_MS": "1"})
		require.True(t, cl.readAll("later", time.Second)[0] == large)

		one := "\x00\x00\x00\x17" + strings.Repeat("\x00", 15) + "\x01x\x00\x00"
		resp := cl.must(remoting.SendBatch, fields{"b": "orders", "e": "0"}, strings.Repeat(one, 12_000))
		require.Equal(t, 12_000, strings.Count(resp.Fields["msgId"], ",")+1)
		require.Equal(t, "12001", cl.offset(remoting.MaxOffset, nil))
	})
}

func TestSubscriptions_ThatDifferInOneGroup(t *testing.T) {
	for want, options := range map[string][]brokersim.Option{"B": nil, "A": {brokersim.Strict()}} {
		virtual(t, func(t *testing.T, c *brokertest.C) {
			ann, bob := connect(t, c), connect(t, c)
			ann.joinConsumers("ann", "A")
			for range 2 {
				bob.joinConsumers("bob", "B")
			}
			require.Equal(t, 1, clustertest.Count(t, c, event.RocketMQSubscriptionsDiffer))
			for _, tag := range []string{"A", "B"} {
				ann.send("orders", tag, properties{"TAGS": tag})
			}
			_, got := bob.pull("orders", 0, 0, nil)
			require.Equal(t, []string{want}, bodies(got))

			// This heartbeat has the forms of the C++ client.
			bob.must(remoting.Heartbeat, nil, `{"clientID":"bob","consumerDataSet":[{"groupName":"billing","consumeType":1,"messageModel":1,
				"subscriptionDataSet":[{"topic":"other","subString":"*","subVersion":"7"}]}]}`)
			require.Equal(t, 2, clustertest.Count(t, c, event.RocketMQSubscriptionsDiffer))
			resp, _ := ann.pull("orders", 0, 0, nil)
			require.Equal(t, options != nil, resp.Code == remoting.NoSubscription)
		}, options...)
	}
}
