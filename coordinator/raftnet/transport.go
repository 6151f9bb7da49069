// Package raftnet carries Raft's messages between coordinator nodes, as bytes on the simulated network.
//
// It stands in for raft.NetworkTransport, for three reasons. That one's encoding by reflection is a quarter of
// what an idle cluster costs (TestAnIdleHourIsCheap in bench). It gives a message the same time whatever
// its size, and so repeats a large one for ever on a slow link. And it does not join its goroutines.
//
// A connection has one request at a time. transport.go asks, serve.go answers, conn.go has the frames, and
// messages.go what is in them. lull.go holds back what a follower knows already.
package raftnet

import (
	"context"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/brokersim/brokersim/internal/clock"
)

// Config is what a Transport needs. All fields must be set.
type Config struct {
	Listener net.Listener
	Addr     string // by which the peers know this node
	Dial     func(ctx context.Context, network, addr string) (net.Conn, error)
	Timeout  time.Duration          // Raft's for heartbeats
	Leads    func(term uint64) bool // whether this node still leads in a term
}

// A Transport is a raft.Transport. It has one goroutine that accepts, and one for each connection that a
// peer has made. Close ends them, and Wait joins them.
type Transport struct {
	cfg       Config
	ctx       context.Context // ends with Close
	cancel    context.CancelFunc
	requests  chan raft.RPC
	heartbeat atomic.Pointer[func(raft.RPC)]
	serving   sync.WaitGroup

	mu       sync.Mutex
	conns    map[*conn]bool // all that are open; nil once closed
	peers    map[raft.ServerAddress]*peer
	expected int // entries: see Expect
}

// A peer is a node that this one asks. Transport.mu guards all but its address.
type peer struct {
	addr     string
	idle     []*conn
	progress Progress
	lull     lull
}

func (t *Transport) peer(addr raft.ServerAddress) *peer {
	t.mu.Lock()
	defer t.mu.Unlock()
	p := t.peers[addr]
	if p == nil {
		p = &peer{addr: string(addr)}
		t.peers[addr] = p
	}
	return p
}

// New returns a Transport that owns the listener.
func New(cfg Config) *Transport {
	t := &Transport{cfg: cfg, requests: make(chan raft.RPC), conns: map[*conn]bool{}, peers: map[raft.ServerAddress]*peer{}}
	t.ctx, t.cancel = context.WithCancel(context.Background())
	t.serving.Go(t.accept)
	return t
}

// Close ends the listener, every connection and every dial, and so whatever Raft is waiting for.
func (t *Transport) Close() error {
	t.mu.Lock()
	open := t.conns
	t.conns = nil
	t.mu.Unlock()
	t.cancel()
	t.cfg.Listener.Close()
	for c := range open {
		c.Close()
	}
	return nil
}

// Wait returns when the goroutines of a closed Transport have ended.
func (t *Transport) Wait() { t.serving.Wait() }

// LocalAddr, EncodePeer and DecodePeer implement [raft.Transport].
func (t *Transport) LocalAddr() raft.ServerAddress                         { return raft.ServerAddress(t.cfg.Addr) }
func (*Transport) EncodePeer(_ raft.ServerID, a raft.ServerAddress) []byte { return []byte(a) }
func (*Transport) DecodePeer(b []byte) raft.ServerAddress                  { return raft.ServerAddress(b) }

// AppendEntriesPipeline refuses. A pipeline whose reader has given up, because the follower refused an entry
// or knows a newer term, blocks its writer for ever: that follower gets nothing more, and Shutdown waits
// for the writer.
func (*Transport) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}

// AppendEntries is patient with a peer that cannot be reached. Raft doubles its pause with every failure, up
// to ten seconds. A peer that came back, and whose vote may be the one that a commit needs, would be left
// waiting for as long as it had been away. So it is tried again here, for as long as this node leads in
// the request's term. Heartbeats are repeated by Raft itself, often enough.
func (t *Transport) AppendEntries(_ raft.ServerID, to raft.ServerAddress, req *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	p := t.peer(to)
	if !isHeartbeat(req) {
		if err := t.awaitNews(p, req); err != nil {
			return err
		}
	}
	for pause := t.cfg.Timeout / 64; ; pause = min(2*pause, t.cfg.Timeout/2) {
		sent := time.Now()
		err := t.ask(p, appendEntries, req, resp, nil)
		t.learn(p, req, sent, err == nil && resp.Success)
		if err == nil || isHeartbeat(req) || !t.cfg.Leads(req.Term) || clock.Sleep(t.ctx, pause) != nil {
			return err
		}
	}
}

// RequestVote implements [raft.Transport].
func (t *Transport) RequestVote(_ raft.ServerID, to raft.ServerAddress, req *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	return t.ask(t.peer(to), requestVote, req, resp, nil)
}

// RequestPreVote implements [raft.WithPreVote].
func (t *Transport) RequestPreVote(_ raft.ServerID, to raft.ServerAddress, req *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse) error {
	return t.ask(t.peer(to), requestPreVote, req, resp, nil)
}

// TimeoutNow implements [raft.Transport].
func (t *Transport) TimeoutNow(_ raft.ServerID, to raft.ServerAddress, req *raft.TimeoutNowRequest, resp *raft.TimeoutNowResponse) error {
	return t.ask(t.peer(to), timeoutNow, req, resp, nil)
}

// InstallSnapshot implements [raft.Transport].
func (t *Transport) InstallSnapshot(_ raft.ServerID, to raft.ServerAddress, req *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, data io.Reader) error {
	return t.ask(t.peer(to), installSnapshot, req, resp, &io.LimitedReader{R: data, N: req.Size})
}

// ask sends a request, with the bytes of a snapshot behind it if there is one, and reads the answer.
func (t *Transport) ask(to *peer, k kind, req, resp any, snapshot *io.LimitedReader) error {
	c, err := t.connTo(to)
	if err != nil {
		return err
	}
	if err = c.send(k, req); err == nil && snapshot != nil {
		c.patience *= time.Duration(1 + snapshot.N/raft.DefaultTimeoutScale) // the peer has to store and read it
		_, err = io.Copy(c, snapshot)
	}
	if err == nil {
		err = c.receiveAnswer(k, resp)
	}
	if err != nil || snapshot != nil || !t.keep(to, c) {
		t.drop(c)
	}
	return err
}

// connTo returns a connection that nobody else uses.
func (t *Transport) connTo(to *peer) (*conn, error) {
	t.mu.Lock()
	if idle := to.idle; len(idle) > 0 {
		defer t.mu.Unlock()
		to.idle = idle[:len(idle)-1]
		return idle[len(idle)-1], nil
	}
	t.mu.Unlock()
	patience := 2 * t.cfg.Timeout
	ctx, cancel := context.WithTimeout(t.ctx, patience)
	defer cancel()
	nc, err := t.cfg.Dial(ctx, "tcp", to.addr)
	if err != nil {
		return nil, err
	}
	return t.track(nc, patience)
}

// keep keeps a connection for the next request, unless there are enough.
func (t *Transport) keep(to *peer, c *conn) bool {
	const enough = 3
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(to.idle) >= enough {
		return false
	}
	to.idle = append(to.idle, c)
	return true
}

func (t *Transport) track(nc net.Conn, patience time.Duration) (*conn, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.conns == nil {
		nc.Close()
		return nil, raft.ErrTransportShutdown
	}
	c := newConn(nc, patience)
	t.conns[c] = true
	return c, nil
}

func (t *Transport) drop(c *conn) {
	c.Close()
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.conns, c)
}
