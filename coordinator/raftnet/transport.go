// Package raftnet, which tests need not import, carries Raft's messages between coordinator nodes, as bytes on the
// simulated network.
//
// It replaces raft.NetworkTransport, for three reasons. That transport encodes by reflection, which is a large part
// of an idle cluster's cost (TestAnIdleHourIsCheap in bench). It gives every message the same timeout regardless of
// size, and so retries a large one forever on a slow link. And it does not wait for its goroutines to end.
//
// A follower is quiescent when it has accepted the same request several times and responds to heartbeats quickly.
// The transport then delays further duplicates of that request.
//
// A connection carries one request at a time. transport.go sends requests, serve.go responds to them, conn.go handles
// frames, and messages.go encodes their content. quiescence.go delays requests that repeat what a follower already
// knows.
package raftnet

import (
	"context"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/brokersim/brokersim/internal/base/clock"
)

// Config is what a Transport needs. All fields must be set.
type Config struct {
	Listener net.Listener
	Addr     string // the address by which the peers know this node
	Dial     func(ctx context.Context, network, addr string) (net.Conn, error)
	Timeout  time.Duration          // Raft's heartbeat timeout
	Leads    func(term uint64) bool // whether this node still leads in a term
}

// A Transport is a raft.Transport. It has one goroutine that accepts connections, and one for each inbound
// connection. Close stops them, and Wait waits for them.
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
	expected int // number of entries that are being submitted; see Expect
}

// A peer is a node to which this one sends requests. Transport.mu guards all fields except addr.
type peer struct {
	addr       string
	idle       []*conn
	progress   Progress
	quiescence quiescence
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

// Close closes the listener and all connections and cancels all dials, which unblocks every call that Raft is waiting
// in.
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

// AppendEntriesPipeline always returns an error, which disables pipelining. If a pipeline's reader exits because the
// follower rejected an entry or knows a newer term, the writer blocks forever. That follower would then receive
// nothing more, and Shutdown would hang waiting for the writer.
func (*Transport) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}

// AppendEntries implements [raft.Transport]. It retries while the peer is unreachable, for as long as this node leads
// in the request's term. Raft's own backoff doubles with every failure, up to ten seconds, so a peer that comes back,
// and that a commit may need, would wait about as long as it had been away. Heartbeats are not retried here, because
// Raft repeats them often enough.
func (t *Transport) AppendEntries(_ raft.ServerID, to raft.ServerAddress, req *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	p := t.peer(to)
	if !isHeartbeat(req) {
		if err := t.waitWhileQuiescent(p, req); err != nil {
			return err
		}
	}
	for pause := t.cfg.Timeout / 64; ; pause = min(2*pause, t.cfg.Timeout/2) {
		sent := time.Now()
		err := t.roundTrip(p, appendEntries, req, resp, nil)
		t.recordResponse(p, req, sent, err == nil && resp.Success)
		if err == nil || isHeartbeat(req) || !t.cfg.Leads(req.Term) || clock.Sleep(t.ctx, pause) != nil {
			return err
		}
	}
}

// RequestVote implements [raft.Transport].
func (t *Transport) RequestVote(_ raft.ServerID, to raft.ServerAddress, req *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	return t.roundTrip(t.peer(to), requestVote, req, resp, nil)
}

// RequestPreVote implements [raft.WithPreVote].
func (t *Transport) RequestPreVote(_ raft.ServerID, to raft.ServerAddress, req *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse) error {
	return t.roundTrip(t.peer(to), requestPreVote, req, resp, nil)
}

// TimeoutNow implements [raft.Transport].
func (t *Transport) TimeoutNow(_ raft.ServerID, to raft.ServerAddress, req *raft.TimeoutNowRequest, resp *raft.TimeoutNowResponse) error {
	return t.roundTrip(t.peer(to), timeoutNow, req, resp, nil)
}

// InstallSnapshot implements [raft.Transport].
func (t *Transport) InstallSnapshot(_ raft.ServerID, to raft.ServerAddress, req *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, data io.Reader) error {
	return t.roundTrip(t.peer(to), installSnapshot, req, resp, &io.LimitedReader{R: data, N: req.Size})
}

// roundTrip sends a request, followed by the snapshot's bytes if there is one, and reads the response.
func (t *Transport) roundTrip(to *peer, k kind, req, resp any, snapshot *io.LimitedReader) error {
	c, err := t.connTo(to)
	if err != nil {
		return err
	}
	if err = c.send(k, req); err == nil && snapshot != nil {
		c.timeout *= time.Duration(1 + snapshot.N/raft.DefaultTimeoutScale) // allow time for the peer to store and load the snapshot
		_, err = io.Copy(c, snapshot)
	}
	if err == nil {
		err = c.receiveResponse(k, resp)
	}
	if err != nil || snapshot != nil || !t.keepIdle(to, c) {
		t.drop(c)
	}
	return err
}

// connTo returns an idle or new connection to a peer, for the caller's exclusive use.
func (t *Transport) connTo(to *peer) (*conn, error) {
	t.mu.Lock()
	if idle := to.idle; len(idle) > 0 {
		defer t.mu.Unlock()
		to.idle = idle[:len(idle)-1]
		return idle[len(idle)-1], nil
	}
	t.mu.Unlock()
	timeout := 2 * t.cfg.Timeout
	ctx, cancel := context.WithTimeout(t.ctx, timeout)
	defer cancel()
	nc, err := t.cfg.Dial(ctx, "tcp", to.addr)
	if err != nil {
		return nil, err
	}
	return t.track(nc, timeout)
}

// keepIdle returns a connection to the peer's idle pool. It returns false if the pool is full.
func (t *Transport) keepIdle(to *peer, c *conn) bool {
	const maxIdle = 3
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(to.idle) >= maxIdle {
		return false
	}
	to.idle = append(to.idle, c)
	return true
}

func (t *Transport) track(nc net.Conn, timeout time.Duration) (*conn, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.conns == nil {
		nc.Close()
		return nil, raft.ErrTransportShutdown
	}
	c := newConn(nc, timeout)
	t.conns[c] = true
	return c, nil
}

func (t *Transport) drop(c *conn) {
	c.Close()
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.conns, c)
}
