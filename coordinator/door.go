package coordinator

import (
	"context"
	"errors"
	"fmt"
	"net"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/coordinator/znode"
	"github.com/brokersim/brokersim/internal/clock"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
	"github.com/brokersim/brokersim/zookeeper"
	"github.com/brokersim/brokersim/zookeeper/view"
)

// A door is a node's door for ZooKeeper's clients, with its way to the active coordinator. Nil is that of
// a node that has none.
type door struct {
	n       *Node
	clients *zookeeper.Door
	peers   map[int32]*wire.Client
	news    chan struct{} // one slot: an entry was applied that somebody may wait for at another door
}

// openDoor begins to serve. Until Raft runs, clients find a node that knows of no active one.
func (n *Node) openDoor() {
	d := &door{n: n, peers: map[int32]*wire.Client{}, news: make(chan struct{}, 1)}
	for _, p := range n.cfg.Peers {
		dial := func(ctx context.Context) (net.Conn, error) { return n.cfg.Dial(ctx, "tcp", p.RPC) }
		d.peers[p.ID] = wire.NewClient(wire.ClientConfig{Dial: dial, ClientID: n.name})
	}
	d.clients = zookeeper.NewDoor(zookeeper.Config{
		Listener: n.cfg.ZooKeeper, Quorum: d, Tick: n.cfg.Broker.HeartbeatInterval, Started: n.cfg.Started, Node: n.name, Events: n.events,
	})
	d.reset(n.fsm.znodes.Load(), n.Image())
	n.fsm.door = d
	n.spawn(func() {
		d.clients.Serve(n.ctx)
		for _, c := range d.peers {
			c.Close()
		}
	})
}

func (d *door) reset(tree *znode.Tree, im *metadata.Image) {
	if d != nil {
		d.clients.Reset(tree, view.Cluster{Image: im})
	}
}

// show passes on an entry that is applied.
func (d *door) show(e zookeeper.Entry, news bool) {
	if d == nil {
		return
	}
	d.clients.Apply(e)
	if news {
		notify(d.news)
	}
}

// Role implements [zookeeper.Quorum].
func (d *door) Role() (serves, active bool) {
	id, _ := d.n.quorum.leader()
	return id != noNode, id == d.n.cfg.ID
}

var _ zookeeper.Ensemble = (*door)(nil)

// Members implements [zookeeper.Ensemble]. A follower is up to date if it lacks no more than may be on its way.
func (d *door) Members() (nodes, followers, synced int) {
	if r := d.n.raft.Load(); r != nil {
		for _, has := range d.n.followers() {
			if followers++; has+minTrailing >= r.CommitIndex() {
				synced++
			}
		}
	}
	return len(d.n.cfg.Peers), followers, synced
}

// Commit implements [zookeeper.Quorum].
func (d *door) Commit(ctx context.Context, c znode.Command) error {
	return d.CommitAll(ctx, []znode.Command{c})
}

// CommitAll implements [zookeeper.Ensemble]. The commands travel in one envelope, so nothing can reorder them.
func (d *door) CommitAll(ctx context.Context, commands []znode.Command) error {
	var e metadata.Encoder
	e.Len(len(commands))
	for _, c := range commands {
		e.Bytes(c.Encode())
	}
	_, err := d.send(ctx, wire.Commit, e.Buf)
	return err
}

// Vouch implements [zookeeper.Quorum].
func (d *door) Vouch(ctx context.Context, s znode.Session) error {
	_, err := d.send(ctx, wire.Vouch, znode.Command{Session: s}.Encode())
	return err
}

// Administer implements [zookeeper.Quorum].
func (d *door) Administer(ctx context.Context, req kmsg.Request) (kmsg.Response, error) {
	answer, err := d.send(ctx, wire.Administer, wire.AppendRequest(nil, wire.Header{}, req)[4:])
	if err != nil {
		return nil, err
	}
	resp := req.ResponseKind()
	_, err = wire.DecodeResponse(answer, resp)
	return resp, err
}

// send has the active coordinator run an errand. It asks again only while the errand is known not to have
// begun, or if it may be run twice.
func (d *door) send(ctx context.Context, errand wire.Errand, data []byte) ([]byte, error) {
	req := &kmsg.EnvelopeRequest{RequestData: data}
	wire.PutErrand(req, errand)
	for {
		resp, err := d.ask(ctx, req)
		switch {
		case err == nil && resp.ErrorCode != wire.Code(errNotBegun):
			return resp.ResponseData, wire.Err(resp.ErrorCode)
		case err != nil && errand != wire.Vouch && !neverSent(err):
			return nil, err
		}
		if err := clock.Sleep(ctx, 20*time.Millisecond); err != nil {
			return nil, fmt.Errorf("no coordinator node is active: %w", err)
		}
	}
}

// errNotBegun is what a node says to an errand while it is not active.
var errNotBegun = metadata.ErrCoordinatorNotAvailable

func neverSent(err error) bool {
	return errors.Is(err, errNotBegun) || errors.Is(err, syscall.ECONNREFUSED)
}

// ask asks the node that leads, for as long as it does.
func (d *door) ask(ctx context.Context, req *kmsg.EnvelopeRequest) (*kmsg.EnvelopeResponse, error) {
	id, reign := d.n.quorum.reigning()
	client := d.peers[id]
	if client == nil {
		return nil, errNotBegun
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(reign, cancel)()
	resp, err := client.Do(ctx, req)
	if err != nil {
		if reign.Err() != nil {
			client.Disconnect() // its machine may be off
		}
		return nil, err
	}
	return resp.(*kmsg.EnvelopeResponse), nil
}
