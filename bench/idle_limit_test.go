package bench

import (
	"io"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"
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

// messages is the least that an idle hour can cost with the default timings: hashicorp/raft at the
// coordinator's pace, three brokers' heartbeats and six followers' fetches. None of them has a byte, a deadline
// or a handler, and nothing could cut or delay them.
func messages(t *testing.T) {
	defer bareQuorum(t)()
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

// bareQuorum starts three nodes of Raft that hand each other pointers.
func bareQuorum(t *testing.T) (stop func()) {
	const timeout = 500 * time.Millisecond
	var voters raft.Configuration
	var links []*raft.InmemTransport
	for _, id := range []string{"1", "2", "3"} {
		addr, link := raft.NewInmemTransport(raft.ServerAddress(id))
		links, voters.Servers = append(links, link), append(voters.Servers, raft.Server{ID: raft.ServerID(id), Address: addr})
	}
	var nodes []*raft.Raft
	for i, link := range links {
		for _, other := range links {
			link.Connect(other.LocalAddr(), other)
		}
		c, store := raft.DefaultConfig(), raft.NewInmemStore()
		c.LocalID, c.LogOutput, c.NoLegacyTelemetry = voters.Servers[i].ID, io.Discard, true
		c.HeartbeatTimeout, c.ElectionTimeout, c.LeaderLeaseTimeout, c.CommitTimeout = timeout, timeout, timeout, timeout
		node, err := raft.NewRaft(c, new(raft.MockFSM), store, store, raft.NewInmemSnapshotStore(), link)
		require.NoError(t, err)
		require.NoError(t, node.BootstrapCluster(voters).Error())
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
