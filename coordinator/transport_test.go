package coordinator

import (
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/event"
)

// A follower that answers a pipelined request with a newer term, while the leader is about to send
// the next one, would block the leader's sender for ever, and with it Close. A sender that waits
// for each answer cannot be blocked like that.
func TestReplicationIsNotPipelined(t *testing.T) {
	bubble(t, 3, func(t *testing.T, r *rig) {
		r.startAll()
		n := r.active()
		peer := n.cfg.Peers[n.cfg.ID%3]
		_, err := n.transport.AppendEntriesPipeline(raft.ServerID(peer.Raft), raft.ServerAddress(peer.Raft))
		require.ErrorIs(t, err, raft.ErrPipelineReplicationNotSupported)
	})
}

// Raft gives a message of any size the same time, and repeats one that took longer, for ever. Behind
// it no change of the metadata would be committed any more.
func TestALargeEntryPassesASlowLink(t *testing.T) {
	inGroups(t, func(r *rig, bs []*relaying) {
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

func TestALullDelaysNeitherAnEntryNorANodeThatIsBack(t *testing.T) {
	bubble(t, 3, func(t *testing.T, r *rig) {
		r.startAll()
		n := r.active()
		time.Sleep(10 * time.Second)
		began := time.Now()
		require.NoError(t, n.verify(t.Context()))
		require.Zero(t, time.Since(began))

		time.Sleep(10 * time.Second)
		other := n.cfg.ID%3 + 1
		r.kill(other)
		r.start(other)
		time.Sleep(2 * n.cfg.RaftTimeout)
		require.Equal(t, n.raft.Load().AppliedIndex(), r.nodes[other].raft.Load().AppliedIndex())
	})
}
