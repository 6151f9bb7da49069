package coordinator

import (
	"context"
	"time"

	"github.com/hashicorp/raft"

	"github.com/brokersim/brokersim/internal/base/clock"
)

// campaign makes a starting cluster elect this node immediately instead of after an election timeout. It uses
// TimeoutNow, the message with which a Raft leader transfers leadership. That message would depose an existing
// leader, so campaign first needs a pre-vote from a majority, and a node that knows a leader does not grant one.
// Without a majority, the normal election timeout applies.
func (n *Node) campaign() {
	ctx, cancel := context.WithTimeout(n.ctx, n.cfg.RaftTimeout)
	defer cancel()
	granted := make(chan bool, len(n.cfg.Peers))
	req := n.preVote()
	for _, p := range n.cfg.Peers {
		if p.ID == n.cfg.ID {
			granted <- true
			continue
		}
		n.spawn(func() { granted <- n.wouldVote(ctx, p, req) })
	}
	votes := 0
	for range n.cfg.Peers {
		select {
		case yes := <-granted:
			if yes {
				votes++
			}
		case <-ctx.Done():
			return
		}
		if votes > len(n.cfg.Peers)/2 {
			if leader, _ := n.quorum.leader(); leader == noNode {
				n.startElection()
			}
			return
		}
	}
}

// wouldVote requests a pre-vote from a peer. It retries until the peer responds or ctx ends, because the peer may not
// have started yet.
func (n *Node) wouldVote(ctx context.Context, p Peer, req *raft.RequestPreVoteRequest) bool {
	for {
		var resp raft.RequestPreVoteResponse
		err := n.transport.RequestPreVote(serverID(p.ID), raft.ServerAddress(p.Raft), req, &resp)
		if err == nil {
			return resp.Granted
		}
		if clock.Sleep(ctx, time.Millisecond) != nil {
			return false
		}
	}
}

func (n *Node) preVote() *raft.RequestPreVoteRequest {
	var last raft.Log
	if index, _ := n.store.LastIndex(); index > 0 {
		_ = n.store.GetLog(index, &last) // on an error the log looks empty, and the peers deny the pre-vote
	} else if snaps, _ := n.store.Snapshots().List(); len(snaps) > 0 {
		last.Index, last.Term = snaps[0].Index, snaps[0].Term
	}
	return &raft.RequestPreVoteRequest{
		RPCHeader: n.header(), Term: n.raft.Load().CurrentTerm() + 1,
		LastLogIndex: last.Index, LastLogTerm: last.Term,
	}
}

// startElection makes this node's own Raft instance start an election immediately.
func (n *Node) startElection() {
	self := n.peer(n.cfg.ID)
	req := &raft.TimeoutNowRequest{RPCHeader: n.header()}
	if err := n.transport.TimeoutNow(serverID(self.ID), raft.ServerAddress(self.Raft), req, &raft.TimeoutNowResponse{}); err != nil {
		n.logger.Warn("could not campaign", "error", err)
	}
}

func (n *Node) header() raft.RPCHeader {
	return raft.RPCHeader{
		ProtocolVersion: raft.ProtocolVersionMax,
		ID:              []byte(serverID(n.cfg.ID)), Addr: []byte(n.peer(n.cfg.ID).Raft),
	}
}
