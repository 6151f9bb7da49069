package bench

import (
	"io"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/bench/internal/bare"
	"github.com/brokersim/brokersim/coordinator/raftnet"
	"github.com/brokersim/brokersim/internal/network"
)

// timers are twenty goroutines that wake ten times a second, for an hour.
func timers(*testing.T) {
	var all sync.WaitGroup
	for range 20 {
		all.Go(func() {
			for end := time.Now().Add(time.Hour); time.Now().Before(end); {
				time.Sleep(100 * time.Millisecond)
			}
		})
	}
	all.Wait()
}

// messages are those of an idle hour with the default timings, as pointers: hashicorp/raft at the
// coordinator's pace, three brokers' heartbeats and six followers' fetches. None of them has a byte, a deadline
// or a handler, and nothing could cut or delay them.
func messages(t *testing.T) {
	var links []raft.Transport
	for _, addr := range voters {
		_, link := raft.NewInmemTransport(raft.ServerAddress(addr))
		for _, other := range links {
			link.Connect(other.LocalAddr(), other)
			other.(*raft.InmemTransport).Connect(link.LocalAddr(), link)
		}
		links = append(links, link)
	}
	defer bareQuorum(t, links)()
	var all sync.WaitGroup
	exchange := func(pause, wait time.Duration) {
		asked, answered := make(chan bool), make(chan bool)
		all.Go(func() {
			defer close(asked)
			for end := time.Now().Add(time.Hour); time.Now().Before(end); time.Sleep(pause) {
				asked <- true
				<-answered
			}
		})
		all.Go(func() {
			for range asked {
				time.Sleep(wait)
				answered <- true
			}
		})
	}
	for range 3 {
		exchange(200*time.Millisecond, 0)
		exchange(0, 500*time.Millisecond)
		exchange(0, 500*time.Millisecond)
	}
	all.Wait()
}

// frames are the same messages as bytes that could be cut and delayed. Whoever asks has a deadline, and whoever
// waits could be woken. There is no broker and no coordinator: every answer is the empty one.
func frames(t *testing.T) {
	n := network.New(1)
	var links []raft.Transport
	for _, addr := range voters {
		l, err := n.Host("quorum").Listen(addr, false)
		require.NoError(t, err)
		link := raftnet.New(raftnet.Config{
			Listener: l, Addr: addr, Dial: n.Host("quorum").DialContext, Timeout: raftTimeout, Leads: func(uint64) bool { return false },
		})
		defer link.Wait()
		links = append(links, link)
	}
	defer bareQuorum(t, links)()
	var all sync.WaitGroup
	exchange := func(req kmsg.Request, pause, wait time.Duration) {
		asker, answerer := bare.Connect(t)
		all.Go(func() {
			defer asker.Close()
			timer, resp := time.NewTimer(0), req.ResponseKind()
			for end := time.Now().Add(time.Hour); time.Now().Before(end); bare.Await(t.Context().Done(), timer, pause) {
				if err := asker.Ask(req, resp); err != nil {
					t.Error(err)
					return
				}
			}
		})
		all.Go(func() {
			timer := time.NewTimer(0)
			answerer.Serve(func(kmsg.Request, kmsg.Response) { bare.Await(t.Context().Done(), timer, wait) })
		})
	}
	for range 3 {
		exchange(&kmsg.BrokerHeartbeatRequest{Version: 1}, 200*time.Millisecond, 0)
		exchange(&kmsg.FetchRequest{Version: 18}, 0, 500*time.Millisecond)
		exchange(&kmsg.FetchRequest{Version: 18}, 0, 500*time.Millisecond)
	}
	all.Wait()
}

const raftTimeout = 500 * time.Millisecond

var voters = []string{"quorum:1", "quorum:2", "quorum:3"}

// bareQuorum starts a node of Raft on each link.
func bareQuorum(t *testing.T, links []raft.Transport) (stop func()) {
	const timeout = raftTimeout
	var quorum raft.Configuration
	for _, addr := range voters {
		quorum.Servers = append(quorum.Servers, raft.Server{ID: raft.ServerID(addr), Address: raft.ServerAddress(addr)})
	}
	var nodes []*raft.Raft
	for i, link := range links {
		c, store := raft.DefaultConfig(), raft.NewInmemStore()
		c.LocalID, c.LogOutput, c.NoLegacyTelemetry = quorum.Servers[i].ID, io.Discard, true
		c.HeartbeatTimeout, c.ElectionTimeout, c.LeaderLeaseTimeout, c.CommitTimeout = timeout, timeout, timeout, timeout
		node, err := raft.NewRaft(c, new(raft.MockFSM), store, store, raft.NewInmemSnapshotStore(), link)
		require.NoError(t, err)
		require.NoError(t, node.BootstrapCluster(quorum).Error())
		nodes = append(nodes, node)
	}
	time.Sleep(20 * timeout)
	leader := nodes[slices.IndexFunc(nodes, func(n *raft.Raft) bool { return n.State() == raft.Leader })]
	pace := leader.ReloadableConfig()
	pace.HeartbeatTimeout, pace.ElectionTimeout = timeout*5/2, timeout*5/2
	require.NoError(t, leader.ReloadConfig(pace))
	return func() {
		require.Equal(t, raft.Leader, leader.State())
		for _, node := range nodes {
			require.NoError(t, node.Shutdown().Error())
		}
	}
}
