package coordinator

import (
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/coordinator/znode"
	"github.com/brokersim/brokersim/internal/clock"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
	"github.com/brokersim/brokersim/zookeeper"
)

// A keeper is the active coordinator's part in what the doors for ZooKeeper's clients do: it commits their
// commands, and alone decides what has been silent or unused for too long.
type keeper struct {
	a *active

	mu      sync.Mutex // a leaf
	silence znode.Silence
}

// errand answers the envelope of a door.
func (n *Node) errand(r *wire.Request, req *kmsg.EnvelopeRequest, errand wire.Errand) wire.Reply {
	a := n.active.Load()
	if a == nil {
		return refuse(req, errNotBegun)
	}
	reply := n.later(r, func() kmsg.Response {
		if errand == wire.Administer {
			return a.envelope(req)
		}
		return &kmsg.EnvelopeResponse{ErrorCode: wire.Code(a.keeper.run(errand, req.RequestData))}
	})
	reply.OutOfOrder = true
	return reply
}

func (k *keeper) run(errand wire.Errand, data []byte) error {
	if errand == wire.Commit {
		return k.commitAll(data)
	}
	c, err := znode.DecodeCommand(data)
	if err != nil {
		return err
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	// A door that is behind may not know that the session has ended or moved.
	s, lives := k.a.n.fsm.znodes.Load().Session(c.Session.ID)
	if !lives || s.Attached != c.Session.Attached || !k.silence.Hear(s, time.Now()) {
		return metadata.ErrRequestTimedOut
	}
	return nil
}

// commitAll commits the commands that door.CommitAll has encoded, or none if one is malformed.
func (k *keeper) commitAll(data []byte) error {
	d := metadata.NewDecoder(data)
	entries := metadata.List(d, 1, func(d *metadata.Decoder) []byte {
		entry := d.Bytes(zookeeper.MaxPipelineBytes)
		if _, err := znode.DecodeCommand(entry); err != nil {
			d.Fail("a command about znodes: %v", err)
		}
		return entry
	})
	if err := d.End(); err != nil {
		return err
	}
	return k.a.n.proposeAll(k.a.ctx, entries)
}

func (k *keeper) commit(c znode.Command) error {
	return k.a.n.proposeAll(k.a.ctx, [][]byte{c.Encode()})
}

// reapEvery is after how many ticks containers and times to live are looked at: with ZooKeeper's tick,
// its znode.container.checkIntervalMs.
const reapEvery = 30

// watch ends sessions and znodes, until the term ends. A tick is the interval of brokers' heartbeats. If the
// node wakes up late, it was the one that did not listen.
func (k *keeper) watch() {
	n := k.a.n
	tick := n.cfg.Broker.HeartbeatInterval
	for ticks, last := 1, time.Now(); clock.Sleep(k.a.ctx, tick) == nil && n.cfg.Gate.Pass() == nil; ticks++ {
		tree, now := n.fsm.znodes.Load(), time.Now()
		k.mu.Lock()
		if now.Sub(last) > tick+tick/2 {
			k.silence.Forgive(now)
		}
		expired := k.silence.GiveUp(tree.Sessions(), now)
		k.mu.Unlock()
		last = now
		// If a command fails, this node is deposed, and the next one decides anew.
		for _, s := range expired {
			k.a.spawn(func() { _ = k.commit(znode.Command{Kind: znode.Expire, Session: s}) })
		}
		if ticks%reapEvery == 0 && len(tree.Spent(now.UnixMilli())) > 0 {
			k.a.spawn(func() { _ = k.commit(znode.Command{Kind: znode.Reap, Time: now.UnixMilli()}) })
		}
	}
}

// announce has the other nodes apply each entry at once, until the term ends. Raft tells them what is
// committed only with the next entry, or half a second later. So an empty one follows.
func (k *keeper) announce() {
	for {
		select {
		case <-k.a.n.fsm.door.news:
			_ = k.a.n.verify(k.a.ctx)
		case <-k.a.ctx.Done():
			return
		}
	}
}
