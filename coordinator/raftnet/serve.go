package raftnet

import (
	"io"

	"github.com/hashicorp/raft"
)

// Consumer implements [raft.Transport].
func (t *Transport) Consumer() <-chan raft.RPC { return t.requests }

// SetHeartbeatHandler implements [raft.Transport]: heartbeats do not wait while Raft waits for its disk.
func (t *Transport) SetHeartbeatHandler(handle func(raft.RPC)) { t.heartbeat.Store(&handle) }

func isHeartbeat(req any) bool {
	a, ok := req.(*raft.AppendEntriesRequest)
	return ok && a.PrevLogEntry == 0 && len(a.Entries) == 0 && a.LeaderCommitIndex == 0
}

func (t *Transport) accept() {
	for {
		nc, err := t.cfg.Listener.Accept()
		if err != nil {
			return
		}
		if c, err := t.track(nc, 0); err == nil {
			t.serving.Go(func() { t.serve(c) })
		}
	}
}

// serve answers a peer's requests until one fails. It is not told why: Raft logs that on this side.
func (t *Transport) serve(c *conn) {
	defer t.drop(c)
	answers := make(chan raft.RPCResponse, 1)
	for {
		k, req, err := c.receiveRequest()
		if err != nil {
			return
		}
		rpc := raft.RPC{Command: req, RespChan: answers}
		if install, ok := req.(*raft.InstallSnapshotRequest); ok {
			rpc.Reader = io.LimitReader(c.in, install.Size)
		}
		if a := t.handle(rpc, answers); a.Error != nil || c.send(k, a.Response) != nil || rpc.Reader != nil {
			return
		}
	}
}

func (t *Transport) handle(rpc raft.RPC, answers <-chan raft.RPCResponse) raft.RPCResponse {
	if beat := t.heartbeat.Load(); beat != nil && isHeartbeat(rpc.Command) {
		if (*beat)(rpc); len(answers) > 0 {
			return <-answers
		}
	} else {
		select {
		case t.requests <- rpc:
		case <-t.ctx.Done():
		}
	}
	select {
	case a := <-answers:
		return a
	case <-t.ctx.Done():
		return raft.RPCResponse{Error: raft.ErrTransportShutdown}
	}
}
