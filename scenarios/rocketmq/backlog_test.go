package rocketmq

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/clients/franz"
	"github.com/brokersim/brokersim/internal/dev/testmain"
	"github.com/brokersim/brokersim/internal/rocketmq/remoting"
)

// sendMany sends n messages to orders, a hundred at a time. n must be a multiple of that.
func (c *client) sendMany(n int, message func(i int) (string, properties)) {
	for first := 0; first < n; first += 100 {
		var frames []byte
		for i := range 100 {
			body, p := message(first + i)
			frames = (&remoting.Frame{Code: remoting.Send, Fields: sendFields("orders", p), Body: []byte(body)}).Append(frames)
		}
		_, err := c.Write(frames)
		require.NoError(c.t, err)
		for range 100 {
			require.Zero(c.t, c.next().Code)
		}
	}
}

func slowBrokers(c *brokertest.C, latency time.Duration) {
	c.Net().Latency([]brokersim.End{brokersim.Clients}, []brokersim.End{brokersim.AllNodes}, latency, 0)
}

func TestBacklog_TimerMessagesInRandomOrder(t *testing.T) {
	testTimerBacklog(t, 1000, 300, time.Second)
}

func TestBacklog_LargerThanTheCache(t *testing.T) {
	testmain.OnlyFullRun(t)
	testTimerBacklog(t, 20_000, 4000, 40*time.Second)
}

func testTimerBacklog(t *testing.T, count, size int, within time.Duration) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		cl, order, due := connect(t, c), rand.New(rand.NewPCG(1, 1)).Perm(count), time.Now().Add(2*time.Second)
		cl.sendMany(count, func(i int) (string, properties) {
			return fmt.Sprintf("%06d", order[i]/100) + strings.Repeat("x", size), properties{"TIMER_DELIVER_MS": fmt.Sprint(due.UnixMilli() + int64(order[i]/100))}
		})
		slowBrokers(c, 10*time.Millisecond)
		c.Must(brokersim.Committed("orders", 0, int64(count)))
		require.Less(t, time.Since(due), within)
		got := cl.readAll("orders", time.Second)
		require.Equal(t, count, len(got))
		require.True(t, slices.IsSorted(got), "they arrive in the order of their due times")
	})
}

func TestBacklog_CheckBacksInRandomOrder(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		const count = 800
		cl := connect(t, c)
		cl.sendMany(count, func(i int) (string, properties) {
			return strings.Repeat("x", 300), properties{"TRAN_MSG": "true", "PGROUP": "shop", "CHECK_IMMUNITY_TIME_IN_SECONDS": fmt.Sprint(1 + i%25)}
		})
		require.NoError(t, c.RocketMQ().Kill())
		time.Sleep(25 * time.Second)
		slowBrokers(c, 10*time.Millisecond)
		require.NoError(t, c.RocketMQ().Start())
		cl = connect(t, c)
		began, asked := time.Now(), map[string]bool{}
		cl.joinProducers()
		for range count {
			asked[cl.next().Fields["tranStateTableOffset"]] = true
		}
		require.Equal(t, count, len(asked))
		require.Less(t, time.Since(began), 1500*time.Millisecond)
	})
}

// The network is too slow for a transaction of the usual size, so the gateway has to make smaller ones.
func TestBacklog_OnASlowNetwork(t *testing.T) {
	virtual(t, func(t *testing.T, c *brokertest.C) {
		const count = 200
		due := fmt.Sprint(time.Now().Add(time.Second).UnixMilli())
		connect(t, c).sendMany(count, func(int) (string, properties) { return strings.Repeat("x", 2000), properties{"TIMER_DELIVER_MS": due} })
		time.Sleep(time.Second / 2)
		slow := c.Net().Bandwidth([]brokersim.End{brokersim.Clients}, []brokersim.End{brokersim.AllNodes}, 50_000)
		time.Sleep(40 * time.Second)
		require.NoError(t, c.RocketMQ().Kill())
		slow.Heal()
		require.Equal(t, count, len(franz.ReadAll(t, c, "orders")))
	})
}
