package rocketmq

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/clients/franz"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/internal/rocketmq/remoting"
)

func TestSends_OutlastTheDeathOfEachBroker(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		cl := connect(t, c)
		var want []string
		for _, b := range c.Brokers() {
			require.NoError(t, b.Kill())
			for i := range 3 {
				want = append(want, fmt.Sprint(b.ID(), "-", i))
				cl.send("orders", want[len(want)-1], nil)
			}
			require.Equal(t, want, cl.readAll("orders", 0))
			require.NoError(t, b.Start())
			c.Must(brokersim.FullISR())
		}
	})
}

func TestSend_IsNotAcknowledgedWithoutEnoughReplicas(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		cl := connect(t, c)
		for _, b := range c.Followers("orders", 0) {
			require.NoError(t, b.Kill())
		}
		began := time.Now()
		require.EqualValues(t, remoting.NotAvailable, cl.call(remoting.Send, sendFields("orders", nil), "x").Code)
		require.Less(t, time.Since(began), 3*time.Second, "a client times out after three seconds")
	})
}

// Whichever request of the releasing transaction gets no response, and whether the gateway survives that or not, the
// message arrives once.
func TestDelayedMessage_ArrivesOnceIfItsReleaseIsInterrupted(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		var want []string
		for _, key := range []kmsg.Key{kmsg.Produce, kmsg.EndTxn} {
			for _, action := range []brokersim.Action{brokersim.HoldRequest, brokersim.HoldResponse} {
				for _, kill := range []bool{true, false} {
					want = append(want, fmt.Sprint(key.Name(), action, kill))
					connect(t, c).send("orders", want[len(want)-1], properties{"DELAY": "1"})
					fault := c.Net().Intercept([]brokersim.End{brokersim.Clients}, []brokersim.End{brokersim.AllNodes}, key.Int16(), action)
					if kill {
						time.Sleep(1500 * time.Millisecond)
						require.NoError(t, c.RocketMQ().Kill())
						require.NoError(t, c.RocketMQ().Start())
					} else {
						time.Sleep(7 * time.Second) // until the gateway has given the transaction up
					}
					fault.Heal()
					require.Equal(t, want, connect(t, c).readAll("orders", 4*time.Second))
				}
			}
		}
	}, brokersim.RequireFaults())
}

func TestWaitingMessages_OutlastGatewayAndLeader(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		cl := connect(t, c)
		cl.send("orders", "delayed", properties{"TIMER_DELAY_MS": "500"})
		cl.sendHalf("half")
		require.NoError(t, c.RocketMQ().Kill())
		require.ErrorContains(t, c.RocketMQ().Kill(), "already down")
		require.Equal(t, brokersim.Killed, c.Snapshot().RocketMQ)
		require.NoError(t, c.Leader("__rocketmq_pending", 0).Kill())
		time.Sleep(time.Second)
		require.NoError(t, c.RocketMQ().Start())
		require.ErrorContains(t, c.RocketMQ().Start(), "already running")
		require.Equal(t, brokersim.Running, c.Snapshot().RocketMQ)

		cl = connect(t, c)
		require.Equal(t, []string{"delayed"}, cl.readAll("orders", 5*time.Second), "no producer is there to be asked")
		cl.joinProducers()
		cl.decide(cl.next().Fields["tranStateTableOffset"], remoting.Commit)
		require.Equal(t, []string{"delayed", "half"}, cl.readAll("orders", time.Second))
	}, brokersim.RocketMQCheckBack(100*time.Millisecond, 100*time.Millisecond))
}

// When all replicas lose power, the log of waiting messages loses its end, and new messages get offsets that the gateway
// has already read.
func TestDelayedMessage_ArrivesAfterTheLogHasLostItsEnd(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		cl := connect(t, c)
		for range 20 {
			cl.send("orders", "lost", properties{"DELAY": "18"})
		}
		for _, b := range c.Brokers() {
			require.NoError(t, b.PowerOff())
		}
		for _, b := range c.Brokers() {
			require.NoError(t, b.Start())
		}
		c.Must(brokersim.FullISR())
		require.Less(t, c.Partition("__rocketmq_pending", 0).HighWatermark, int64(20))
		c.Eventually("a send succeeds", func() bool {
			return cl.call(remoting.Send, sendFields("orders", properties{"DELAY": "1"}), "later").Code == 0
		})
		require.Contains(t, cl.readAll("orders", 5*time.Second), "later")
	})
}

// A message that cannot be released does not keep others from their queues, and is not lost.
func TestDelayedMessage_WaitsForItsTopic(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		cl, delay, large := connect(t, c), properties{"DELAY": "1"}, strings.Repeat("x", 2000)
		c.CreateTopic("small", 1, 3, "max.message.bytes=1000")
		c.CreateTopic("single", 1, 1)
		cl.send("single", "a", delay)
		cl.send("small", large, delay)
		cl.send("small", "b", delay)
		down := c.Leader("single", 0)
		require.NoError(t, down.Kill())
		require.Equal(t, []string{"b"}, cl.readAll("small", 3*time.Second))
		require.Contains(t, refusals(t, c), "raise the topic's max.message.bytes")

		require.NoError(t, down.Start())
		_, err := kadm.NewClient(franz.Client(t, c)).AlterTopicConfigs(t.Context(), []kadm.AlterConfig{{Name: "max.message.bytes", Value: kadm.StringPtr("9000")}}, "small")
		require.NoError(t, err)
		time.Sleep(time.Minute)
		require.Equal(t, []string{"b", large}, cl.readAll("small", 0))
		require.Equal(t, []string{"a"}, cl.readAll("single", 0))
	})
}

func TestDataDir_KeepsMessagesOffsetsAndWaitingMessages(t *testing.T) {
	clustertest.NeedVirtualClients(t)
	dir := brokersim.DataDir(t.TempDir())
	brokertest.Virtual(t, func(t *testing.T) {
		c := start(t, dir)
		cl := connect(t, c)
		cl.send("orders", "released", properties{"DELAY": "1"})
		cl.send("orders", "delayed", properties{"DELAY": "3"})
		cl.sendHalf("half")
		require.Equal(t, []string{"released"}, cl.readAll("orders", 2*time.Second))
		cl.must(remoting.CommitOffset, queueFields("orders", fields{"commitOffset": "1"}), "")
		require.NoError(t, c.RocketMQ().Kill())
		for _, b := range c.Brokers() {
			require.NoError(t, b.Kill())
		}
		require.NoError(t, c.Close())

		cl = connect(t, start(t, dir))
		require.Equal(t, "1", cl.must(remoting.QueryOffset, queueFields("orders", nil), "").Fields["offset"])
		cl.joinProducers()
		cl.decide(cl.next().Fields["tranStateTableOffset"], remoting.Commit)
		require.ElementsMatch(t, []string{"released", "half", "delayed"}, cl.readAll("orders", 10*time.Second))
	})
}

func TestMembers_ReturnToANewGatewayWhileTheBrokersAreDown(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		for _, b := range c.Brokers() {
			require.NoError(t, b.Kill())
		}
		cl := restartGateway(t, c)
		cl.joinProducers()
		require.Contains(t, cl.call(remoting.Send, sendFields("orders", nil), "x").Remark, "__rocketmq_settings")
	})
}

func TestDelayedMessage_IsNotHeldUpByManyQueuesWithoutALeader(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		const queues = 60
		c.CreateTopic("fragile", queues, 1)
		cl := connect(t, c)
		for id := range queues {
			cl.must(remoting.Send, fields{"topic": "fragile", "queueId": fmt.Sprint(id), "properties": properties{"TIMER_DELAY_SEC": "3"}.Encode()}, "waits")
		}
		victim := c.Leader("fragile", 0)
		require.NoError(t, victim.Kill())
		time.Sleep(6 * time.Second)
		for offset := int64(0); offset < 6; offset += 2 {
			cl.send("orders", "punctual", properties{"TIMER_DELAY_MS": "100"})
			_, got := cl.pull("orders", offset, time.Second, nil)
			require.Equal(t, []string{"punctual"}, bodies(got))
		}
		require.NoError(t, victim.Start())
		_, got := cl.pull("fragile", 0, 15*time.Second, nil)
		require.Equal(t, []string{"waits"}, bodies(got))
	})
}
