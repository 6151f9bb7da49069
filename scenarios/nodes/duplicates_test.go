package nodes

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

// An administrator sends each request to one broker, and only once.
type administrator struct {
	t  *testing.T
	cl *kgo.Client
}

// create has a broker create topics with one partition, and returns the error codes and the ids.
func (a administrator) create(broker int32, names ...string) (codes []int16, ids [][16]byte) {
	req := kmsg.NewPtrCreateTopicsRequest()
	req.TimeoutMillis = 30_000
	for _, name := range names {
		topic := kmsg.NewCreateTopicsRequestTopic()
		topic.Topic, topic.NumPartitions, topic.ReplicationFactor = name, 1, 3
		req.Topics = append(req.Topics, topic)
	}
	for _, topic := range a.ask(broker, req).(*kmsg.CreateTopicsResponse).Topics {
		codes, ids = append(codes, topic.ErrorCode), append(ids, topic.TopicID)
	}
	return codes, ids
}

func (a administrator) delete(broker int32, name string) (code int16) {
	req := kmsg.NewPtrDeleteTopicsRequest()
	req.TimeoutMillis, req.TopicNames = 30_000, []string{name}
	topic := kmsg.NewDeleteTopicsRequestTopic()
	topic.Topic = &name
	req.Topics = append(req.Topics, topic)
	return a.ask(broker, req).(*kmsg.DeleteTopicsResponse).Topics[0].ErrorCode
}

func (a administrator) ask(broker int32, req kmsg.Request) kmsg.Response {
	ctx, cancel := context.WithTimeout(a.t.Context(), time.Minute)
	defer cancel()
	resp, err := a.cl.Broker(int(broker)).Request(ctx, req)
	require.NoError(a.t, err)
	return resp
}

// withAdministrator runs f with a cluster that has the topic old, and makes Raft's snapshots often.
func withAdministrator(t *testing.T, f func(t *testing.T, c *brokertest.C, a administrator)) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Topic("old", 1, 3), brokersim.SnapshotEvery(4))
		cl := clustertest.Client(t, c)
		require.NoError(t, cl.Ping(t.Context()))
		f(t, c, administrator{t, cl})
	})
}

// interceptForwarded intercepts the client requests that broker 1 forwards to the active coordinator.
func interceptForwarded(c *brokertest.C, do brokersim.Action) *brokersim.Fault {
	return c.Net().Intercept([]brokersim.End{brokersim.B(1)}, []brokersim.End{brokersim.Q(1), brokersim.Q(2), brokersim.Q(3)}, kmsg.Envelope.Int16(), do)
}

// killActive kills the active coordinator after a second, by which time it has executed the forwarded request. The
// responses that f holds back or drops are lost.
func killActive(c *brokertest.C, f *brokersim.Fault) {
	time.AfterFunc(time.Second, func() {
		_ = c.Coordinator().Active().Kill()
		f.Heal()
	})
}

// A broker waits for a slow coordinator's response, and does not forward the request again.
func TestASlowAnswerIsWaitedFor(t *testing.T) {
	withAdministrator(t, func(t *testing.T, c *brokertest.C, a administrator) {
		held := interceptForwarded(c, brokersim.HoldResponse)
		time.AfterFunc(5*time.Second, func() { held.Heal() })
		sent, stop := clustertest.CountRequests(c, brokersim.B(1), brokersim.Q(c.Coordinator().Active().ID()), kmsg.Envelope)
		defer stop()
		codes, _ := a.create(1, "orders")
		require.Equal(t, []int16{0}, codes)
		require.EqualValues(t, 1, sent.Load())
	})
}

// If the response to a forwarded request is lost, the broker forwards it again. The coordinator recognizes the
// duplicate, also after a failover, and the client gets the original response.
func TestDuplicateRequest_GetsFirstResponse(t *testing.T) {
	withAdministrator(t, func(t *testing.T, c *brokertest.C, a administrator) {
		dropped := interceptForwarded(c, brokersim.DropResponse)
		time.AfterFunc(100*time.Millisecond, func() { dropped.Heal() })
		codes, ids := a.create(1, "orders", "old", "a/b")
		require.Equal(t, []int16{0, 36, 17}, codes)

		killActive(c, interceptForwarded(c, brokersim.HoldResponse))
		codes, more := a.create(1, "orders", "payments")
		require.Equal(t, []int16{36, 0}, codes)

		_, now := a.create(2, "other")
		require.NotContains(t, append(ids, more...), now[0])
	})
}

// A duplicate is recognized even after the coordinator nodes have restarted from snapshots, when the Raft log no longer
// has the original request.
func TestDuplicateRequest_RecognizedFromSnapshot(t *testing.T) {
	withAdministrator(t, func(t *testing.T, c *brokertest.C, a administrator) {
		held := interceptForwarded(c, brokersim.HoldResponse)
		done := make(chan []int16, 1)
		go func() {
			codes, _ := a.create(1, "orders")
			done <- codes
		}()
		for i := range 20 {
			a.create(2, fmt.Sprint("more-", i))
			time.Sleep(200 * time.Millisecond)
		}
		require.Empty(t, done)
		for _, n := range c.Coordinator().Nodes() {
			require.NoError(t, n.Kill())
		}
		held.Heal()
		for _, n := range c.Coordinator().Nodes() {
			require.NoError(t, n.Start())
		}
		require.Equal(t, []int16{0}, <-done)
	})
}

// A duplicate DeleteTopics request does not delete a new topic that has the same name as the deleted one.
func TestDuplicateRequest_DeletesNothingMore(t *testing.T) {
	withAdministrator(t, func(t *testing.T, c *brokertest.C, a administrator) {
		held := interceptForwarded(c, brokersim.HoldResponse)
		killActive(c, held)
		deleted := make(chan int16, 1)
		go func() { deleted <- a.delete(1, "old") }()
		time.Sleep(500 * time.Millisecond)
		codes, _ := a.create(2, "old")
		require.Equal(t, []int16{0}, codes)
		require.Zero(t, <-deleted)
		codes, _ = a.create(2, "old")
		require.Equal(t, []int16{36}, codes, "it is still there")
	})
}
