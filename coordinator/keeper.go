package coordinator

import (
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/coordinator/znode"
	"github.com/brokersim/brokersim/internal/clock"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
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
	c, err := znode.DecodeCommand(data)
	switch {
	case err != nil:
		return err
	case errand == wire.Commit:
		return k.commit(c)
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

func (k *keeper) commit(c znode.Command) error {
	_, err := k.a.n.proposeEntry(k.a.ctx, c.Encode())
	return err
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
