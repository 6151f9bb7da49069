package coordinator

import (
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/coordinator/znode"
	"github.com/brokersim/brokersim/internal/base/clock"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
	"github.com/brokersim/brokersim/zookeeper"
)

// A zkSessionTracker is the active coordinator's part of the ZooKeeper service. It commits the commands that the
// nodes' ZooKeeper servers forward, and it alone expires sessions and removes unused container and TTL znodes.
type zkSessionTracker struct {
	a *activeCoordinator

	mu      sync.Mutex // no other lock is taken while it is held
	silence znode.SessionTracker
}

// handleForwarded handles an envelope in which a node's ZooKeeper server forwards an operation.
func (n *Node) handleForwarded(r *wire.Request, req *kmsg.EnvelopeRequest, op wire.ForwardedOp) wire.Reply {
	a := n.active.Load()
	if a == nil {
		return reject(req, errNotStarted)
	}
	reply := n.replyAsync(r, func() kmsg.Response {
		if op == wire.OpAdminRequest {
			return a.envelope(req)
		}
		return &kmsg.EnvelopeResponse{ErrorCode: wire.Code(a.zkSessions.run(op, req.RequestData))}
	})
	reply.OutOfOrder = true
	return reply
}

func (t *zkSessionTracker) run(op wire.ForwardedOp, data []byte) error {
	if op == wire.OpCommitZnodes {
		return t.commitAll(data)
	}
	c, err := znode.DecodeCommand(data)
	if err != nil {
		return err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	// A ZooKeeper server that lags may not know that the session has ended or moved to another connection.
	s, lives := t.a.n.fsm.znodes.Load().Session(c.Session.ID)
	if !lives || s.Attached != c.Session.Attached || !t.silence.Hear(s, time.Now()) {
		return metadata.ErrRequestTimedOut
	}
	return nil
}

// commitAll commits the commands that zkServer.CommitAll has encoded, or none if one is malformed.
func (t *zkSessionTracker) commitAll(data []byte) error {
	d := metadata.NewDecoder(data)
	entries := metadata.DecodeList(d, 1, func(d *metadata.Decoder) []byte {
		entry := d.Bytes(zookeeper.MaxPipelineBytes)
		if _, err := znode.DecodeCommand(entry); err != nil {
			d.Fail("a command about znodes: %v", err)
		}
		return entry
	})
	if err := d.End(); err != nil {
		return err
	}
	return t.a.n.proposeAll(t.a.ctx, entries)
}

func (t *zkSessionTracker) commit(c znode.Command) error {
	return t.a.n.proposeAll(t.a.ctx, [][]byte{c.Encode()})
}

// reapEvery is the number of ticks between two checks for unused container and TTL znodes. With ZooKeeper's default
// tick time, it equals the default of znode.container.checkIntervalMs.
const reapEvery = 30

// watch expires sessions and znodes until the term ends. One tick is the broker heartbeat interval. If this node
// wakes up late, it may have missed reports of live sessions, so it restarts all session timeouts.
func (t *zkSessionTracker) watch() {
	n := t.a.n
	tick := n.cfg.Broker.HeartbeatInterval
	for ticks, last := 1, time.Now(); clock.Sleep(t.a.ctx, tick) == nil && n.cfg.Gate.Pass() == nil; ticks++ {
		tree, now := n.fsm.znodes.Load(), time.Now()
		t.mu.Lock()
		if now.Sub(last) > tick+tick/2 {
			t.silence.Forgive(now)
		}
		expired := t.silence.GiveUp(tree.Sessions(), now)
		t.mu.Unlock()
		last = now
		// If a command fails, this node has lost leadership, and the next active node decides again.
		for _, s := range expired {
			t.a.spawn(func() { _ = t.commit(znode.Command{Kind: znode.Expire, Session: s}) })
		}
		if ticks%reapEvery == 0 && len(tree.Spent(now.UnixMilli())) > 0 {
			t.a.spawn(func() { _ = t.commit(znode.Command{Kind: znode.DeleteExpiredNodes, Time: now.UnixMilli()}) })
		}
	}
}

// propagateCommits makes the followers apply each entry promptly, until the term ends. Raft sends them the commit
// index only with the next entry, or half a second later. So it commits an empty entry after entries with data.
func (t *zkSessionTracker) propagateCommits() {
	for {
		select {
		case <-t.a.n.fsm.zkServer.unpropagated:
			_ = t.a.n.verifyLeadership(t.a.ctx)
		case <-t.a.ctx.Done():
			return
		}
	}
}
