package coordinator

import (
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/event"
)

// If a follower responds to a pipelined request with a newer term while the leader is about to send the next one, the
// leader's sender blocks forever, and so does Close. A sender that waits for each response cannot block like that.
func TestReplicationIsNotPipelined(t *testing.T) {
	withQuorum(t, 3, func(t *testing.T, r *testQuorum) {
		r.startAll()
		n := r.active()
		peer := n.cfg.Peers[n.cfg.ID%3]
		_, err := n.transport.AppendEntriesPipeline(raft.ServerID(peer.Raft), raft.ServerAddress(peer.Raft))
		require.ErrorIs(t, err, raft.ErrPipelineReplicationNotSupported)
	})
}

// Raft's own transport gives every message the same timeout, and retries a slower one forever. No later metadata
// change would then be committed.
func TestALargeEntryPassesASlowLink(t *testing.T) {
	withGroupBrokers(t, func(r *testQuorum, bs []*relayingBroker) {
		var nodes []string
		for id := range r.size {
			nodes = append(nodes, event.CoordinatorNode(id+1))
		}
		r.net.Bandwidth(nodes, nodes, 2<<20)
		m := bs[0].member("billing", "a-1")
		m.metadata = make([]byte, 3<<20)
		joined := make(chan error, 1)
		go func() { joined <- m.join() }()
		select {
		case err := <-joined:
			require.NoError(t, err)
		case <-time.After(30 * time.Second):
			require.Fail(t, "the entry is still under way")
		}
	})
}

func TestQuiescence_DelaysNoEntryOrRestartedNode(t *testing.T) {
	withQuorum(t, 3, func(t *testing.T, r *testQuorum) {
		r.startAll()
		n := r.active()
		time.Sleep(10 * time.Second)
		began := time.Now()
		require.NoError(t, n.verifyLeadership(t.Context()))
		require.Zero(t, time.Since(began))

		time.Sleep(10 * time.Second)
		other := n.cfg.ID%3 + 1
		r.kill(other)
		r.start(other)
		time.Sleep(2 * n.cfg.RaftTimeout)
		require.Equal(t, n.raft.Load().AppliedIndex(), r.nodes[other].raft.Load().AppliedIndex())
	})
}
