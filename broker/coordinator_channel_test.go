package broker

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/sim/network"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// A scriptedNode is a fake coordinator node that responds to heartbeats with a fixed error code, or not at all.
type scriptedNode struct {
	code         atomic.Int32
	unresponsive atomic.Bool
	asked        atomic.Int32
	server       *wire.Server
}

func (s *scriptedNode) Handle(ctx context.Context, r *wire.Request) wire.Reply {
	s.asked.Add(1)
	if s.unresponsive.Load() {
		<-ctx.Done()
	}
	resp := r.Body.ResponseKind().(*kmsg.BrokerHeartbeatResponse)
	resp.ErrorCode = int16(s.code.Load())
	return wire.Reply{Response: resp}
}

const notController = 41

// withChannel runs f with a channel to three scripted nodes; the first is active.
func withChannel(t *testing.T, f func(t *testing.T, c *coordinatorChannel, net *network.Network, nodes []*scriptedNode)) {
	synctest.Test(t, func(t *testing.T) {
		net := network.New(1)
		defer net.Close()
		var nodes []*scriptedNode
		var addrs []string
		for id := int32(1); id <= 3; id++ {
			s := &scriptedNode{}
			if id > 1 {
				s.code.Store(notController)
			}
			addr := event.CoordinatorNode(id) + ":9090"
			l, err := net.Host(event.CoordinatorNode(id)).Listen(addr, true)
			require.NoError(t, err)
			s.server = wire.NewServer(wire.ServerConfig{Listener: l, Handler: s, MaxRequestBytes: 1 << 20,
				Versions: func(int16) (int16, int16, bool) { return 0, 2, true }})
			go s.server.Serve()
			defer s.server.Close()
			nodes, addrs = append(nodes, s), append(addrs, addr)
		}
		config := Config{ID: 1, Dial: net.Host("broker-1").DialContext, Seed: 1}
		c := newCoordinatorChannel(config, newCoordinatorTracker(addrs), 1, 500*time.Millisecond)
		defer c.Close()
		f(t, c, net, nodes)
	})
}

// timeHeartbeat sends one heartbeat and returns how long it took.
func timeHeartbeat(t *testing.T, c *coordinatorChannel) time.Duration {
	t.Helper()
	began := time.Now()
	req := kmsg.NewPtrBrokerHeartbeatRequest()
	req.Version = 1
	resp, err := c.Do(t.Context(), req)
	require.NoError(t, err)
	require.Zero(t, resp.(*kmsg.BrokerHeartbeatResponse).ErrorCode)
	return time.Since(began)
}

func requestCounts(nodes []*scriptedNode) (n [3]int32) {
	for i, s := range nodes {
		n[i] = s.asked.Load()
	}
	return n
}

func TestChannelFindsTheActiveNodeAndRemembersIt(t *testing.T) {
	withChannel(t, func(t *testing.T, c *coordinatorChannel, _ *network.Network, nodes []*scriptedNode) {
		nodes[0].code.Store(notController)
		nodes[2].code.Store(0)
		require.Zero(t, timeHeartbeat(t, c))
		require.Equal(t, [3]int32{1, 1, 1}, requestCounts(nodes))
		require.Zero(t, timeHeartbeat(t, c))
		require.Equal(t, [3]int32{1, 1, 2}, requestCounts(nodes))
	})
}

func TestChannelGoesRoundUntilThereIsAnActiveNode(t *testing.T) {
	withChannel(t, func(t *testing.T, c *coordinatorChannel, _ *network.Network, nodes []*scriptedNode) {
		nodes[0].code.Store(notController)
		time.AfterFunc(time.Second, func() { nodes[1].code.Store(0) })
		took := timeHeartbeat(t, c)
		require.GreaterOrEqual(t, took, time.Second)
		require.Less(t, took, time.Second+50*time.Millisecond)
		require.Less(t, nodes[0].asked.Load(), int32(60), "it pauses between rounds")
	})
}

func TestChannel_SkipsDeadNodeImmediately(t *testing.T) {
	withChannel(t, func(t *testing.T, c *coordinatorChannel, net *network.Network, nodes []*scriptedNode) {
		timeHeartbeat(t, c)
		net.Host("coordinator-1").Kill()
		nodes[1].code.Store(0)
		require.Zero(t, timeHeartbeat(t, c))
	})
}

// A node that is cut off or paused costs time only once, not with every request.
func TestChannel_SkipsUnresponsiveNode(t *testing.T) {
	for _, how := range []string{"cut", "no answer"} {
		t.Run(how, func(t *testing.T) {
			withChannel(t, func(t *testing.T, c *coordinatorChannel, net *network.Network, nodes []*scriptedNode) {
				timeHeartbeat(t, c)
				if how == "cut" {
					net.Cut([]string{"broker-1"}, []string{"coordinator-1"})
				} else {
					nodes[0].unresponsive.Store(true)
				}
				nodes[1].code.Store(0)
				require.Equal(t, 500*time.Millisecond, timeHeartbeat(t, c))
				require.Zero(t, timeHeartbeat(t, c))
			})
		})
	}
}

// An active node that timed out once is tried again within the session timeout. If it were skipped for longer, the
// session of a live broker would expire.
func TestChannel_RetriesNodeThatTimedOut(t *testing.T) {
	withChannel(t, func(t *testing.T, c *coordinatorChannel, _ *network.Network, nodes []*scriptedNode) {
		timeHeartbeat(t, c)
		nodes[0].unresponsive.Store(true)
		time.AfterFunc(600*time.Millisecond, func() { nodes[0].unresponsive.Store(false) })
		require.Less(t, timeHeartbeat(t, c), 750*time.Millisecond)
		require.Zero(t, timeHeartbeat(t, c))
	})
}

// When one channel learns of a new active node, the others stop waiting for the old one.
func TestChannelStopsWaitingWhenAnotherNodeIsActive(t *testing.T) {
	withChannel(t, func(t *testing.T, c *coordinatorChannel, _ *network.Network, nodes []*scriptedNode) {
		nodes[0].unresponsive.Store(true)
		nodes[1].code.Store(0)
		time.AfterFunc(100*time.Millisecond, func() { c.nodes.markActive(1) })
		require.Equal(t, 100*time.Millisecond, timeHeartbeat(t, c))
	})
}

func TestChannelGivesUpWithItsContext(t *testing.T) {
	withChannel(t, func(t *testing.T, c *coordinatorChannel, _ *network.Network, nodes []*scriptedNode) {
		nodes[0].code.Store(notController)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		req := kmsg.NewPtrBrokerHeartbeatRequest()
		_, err := c.Do(ctx, req)
		require.ErrorIs(t, err, metadata.ErrBrokerNotAvailable)
		require.ErrorIs(t, err, metadata.ErrNotController)
		require.ErrorIs(t, err, context.DeadlineExceeded)
	})
}

// A request without a timeout, such as a relayed group request, may be waiting for an unreachable node that is not
// even active. It moves on as soon as a heartbeat has found the active node, whether that is the old one or a new
// one.
func TestChannel_RequestWithoutTimeoutMovesToActiveNode(t *testing.T) {
	for _, active := range []int{0, 2} {
		withChannel(t, func(t *testing.T, c *coordinatorChannel, net *network.Network, nodes []*scriptedNode) {
			relays := newCoordinatorChannel(Config{ID: 1, Dial: net.Host("broker-1").DialContext, Seed: 1}, c.nodes, 5, 0)
			defer relays.Close()
			net.Cut([]string{"broker-1"}, []string{"coordinator-2"})
			nodes[0].code.Store(notController)
			defer runAfter(time.Second, func() {
				nodes[active].code.Store(0)
				timeHeartbeat(t, c)
			})()
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			req := kmsg.NewPtrBrokerHeartbeatRequest()
			req.Version = 1
			_, err := relays.Do(ctx, req)
			require.NoError(t, err)
		})
	}
}
