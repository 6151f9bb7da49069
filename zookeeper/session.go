package zookeeper

import (
	"bufio"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"time"

	"github.com/brokersim/brokersim/coordinator/znode"
	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/zookeeper/jute"
	"github.com/brokersim/brokersim/zookeeper/view"
)

const (
	// maxSessionTimeout is the default of ZooKeeper's setting of that name.
	maxSessionTimeout = 40 * time.Second
	// handshakeTimeout is how long a client may take to send its first message.
	handshakeTimeout = 10 * time.Second
)

// A session is a ZooKeeper session for as long as it is attached to one connection.
type session struct {
	znode.Session
	server  *Server
	nc      net.Conn
	out     *outbox
	touched time.Time // when the last successful touch was started
	tool    view.AdminSession
	watched sessionWatches // guarded by Server.mu
	// identities are the client's address, followed by its logins. They belong to the connection, so a client logs in
	// again when it reconnects. Only the connection's goroutine changes them, and it holds Server.mu to do so.
	identities []znode.Identity
}

// serve handles a connection until it is closed.
func (srv *Server) serve(ctx context.Context, nc net.Conn) {
	ctx, disconnect := context.WithCancel(ctx)
	s := &session{server: srv, nc: nc, identities: []znode.Identity{addressOf(nc)}}
	s.out = newOutbox(disconnect, func() {
		srv.reportRejection(nc.RemoteAddr(), "a connection", fmt.Sprintf("it has left more than %d MiB unread; read responses and watch events as they come", maxConnBytes>>20))
	})
	var transfers sync.WaitGroup
	transfers.Go(func() { s.out.writeTo(ctx, nc) })
	defer transfers.Wait()
	defer srv.withLock(func() { srv.detachLocked(s) })

	r := bufio.NewReader(nc)
	nc.SetDeadline(time.Now().Add(handshakeTimeout))
	if word, _ := r.Peek(4); isFourLetterWord(word) {
		_, _ = io.WriteString(nc, srv.runFourLetterWord(string(word)))
		return
	}
	err := s.connect(ctx, r)
	if err == nil {
		s.extendDeadline()
		in := newInbox()
		transfers.Go(func() { in.readFrom(ctx, r) })
		for err == nil {
			err = s.serveBatch(ctx, in)
		}
	}
	if errors.Is(err, jute.ErrMalformed) {
		srv.reportRejection(nc.RemoteAddr(), "a request", err.Error())
	}
	_ = s.out.flush(ctx) // send a final response, if there is one
}

// extendDeadline gives the client more than its session's timeout to read the responses and send a request.
func (s *session) extendDeadline() { s.nc.SetDeadline(time.Now().Add(s.Timeout + handshakeTimeout)) }

// requestTimeout is how long a client waits for the next response before it gives up.
func (s *session) requestTimeout() time.Duration { return s.Timeout * 2 / 3 }

var errAhead = errors.New("it has seen a zxid that this cluster has not reached, so it was connected to another cluster; restart the client")

// connect handles the connect request: it opens a new session or attaches the client's existing one.
func (s *session) connect(ctx context.Context, r io.Reader) error {
	frame, err := jute.ReadFrame(r)
	if err != nil {
		return err
	}
	connectReq, err := jute.ReadConnect(frame)
	if err != nil {
		return err
	}
	d, c := s.server, znode.Command{Kind: znode.Attach, Session: connectReq.Session}
	c.Session.Timeout = max(min(c.Session.Timeout, maxSessionTimeout), 2*d.cfg.Tick)
	if c.Session.ID == 0 {
		c.Kind = znode.Open
		rand.Read(c.Session.Password[:])
	}
	// Give up early: other nodes may be available, and the client has to reach one within its session timeout.
	ctx, cancel := context.WithTimeout(ctx, c.Session.Timeout/4)
	defer cancel()
	if err := s.checkLastZxid(ctx, connectReq); err != nil {
		return err
	}
	result, err := d.commit(ctx, c)
	if err != nil {
		return err
	}
	if result.Err != nil {
		s.out.put(connectReq.Answer(znode.Session{}))
		return result.Err
	}
	s.Session, s.tool.Resumed = result.Session, c.Kind == znode.Attach
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.attachedLocked(s) {
		return znode.ErrSessionMoved
	}
	d.sessions[s.ID] = s
	s.out.put(connectReq.Answer(s.Session))
	return nil
}

// checkLastZxid rejects a request for a new session if the client has seen a zxid that the cluster has not reached. A
// request with a session id needs no check: a session of this cluster cannot be ahead, and any other is reported as
// expired.
func (s *session) checkLastZxid(ctx context.Context, connectReq jute.Connect) error {
	ahead := func() (is bool) {
		s.server.withLock(func() { is = connectReq.Session.ID == 0 && connectReq.Seen > s.server.zxid })
		return is
	}
	if !ahead() {
		return nil
	}
	if _, err := s.server.commit(ctx, znode.Command{Kind: znode.Sync}); err != nil || !ahead() {
		return err
	}
	s.server.reportRejection(s.nc.RemoteAddr(), "a session", errAhead.Error())
	return errAhead
}

// serveBatch responds to all requests that have arrived, in order. After an error the connection is closed, which
// tells the client that the outcome of the remaining requests is unknown.
func (s *session) serveBatch(ctx context.Context, in *inbox) error {
	requests, err := in.take(ctx)
	s.server.traffic.begin(len(requests))
	defer s.server.withLock(func() { s.server.traffic.dropUnanswered(requests) })
	for len(requests) > 0 && err == nil {
		n := pipelineLength(requests[:min(len(requests), s.maxPipelineLength())])
		if n > 0 {
			err = s.runPipeline(ctx, requests[:n])
		} else {
			n, err = 1, s.runAlone(ctx, requests[0])
		}
		if err == nil {
			requests = requests[n:]
			s.extendDeadline()
			err = s.out.flush(ctx)
		}
	}
	return err
}

// runAlone responds to a request that is not part of a pipeline.
func (s *session) runAlone(ctx context.Context, q *request) error {
	ctx, cancel := context.WithTimeout(ctx, s.requestTimeout())
	defer cancel()
	if err := s.touch(ctx); err != nil {
		return err
	}
	switch {
	case errors.Is(q.err, znode.ErrUnimplemented):
		s.server.reportRejection(s.nc.RemoteAddr(), fmt.Sprint("operation ", q.Code), "this operation is unknown, and SASL is not supported")
		return errors.Join(s.reply(q, nil, q.err), io.EOF)
	case q.err != nil && q.Code == 0: // the header could not be decoded either
		return q.err
	case q.err != nil:
		s.server.reportRejection(s.nc.RemoteAddr(), "a request", q.err.Error())
		return s.reply(q, nil, znode.ErrMarshalling)
	case q.Writes: // a write to one of Kafka's znodes; other writes run in pipelines
		done, err := s.writeKafkaZnode(ctx, s.opOf(q.Request))
		if err := s.touch(ctx); err != nil { // the write may have taken long, and the response restarts the client's timeout
			return err
		}
		return s.reply(q, appendOpResult(nil, q.Code, done), err)
	case q.Code == jute.CloseSession:
		return errors.Join(s.reply(q, nil, s.commit(ctx, znode.Close)), io.EOF)
	case q.Code == jute.Auth:
		if err := s.authenticate(q.Request); err != nil {
			s.server.reportRejection(s.nc.RemoteAddr(), "a login", err.Error())
			return errors.Join(s.reply(q, nil, znode.ErrAuthFailed), io.EOF)
		}
		return s.reply(q, nil, nil)
	}
	s.server.mu.Lock()
	defer s.server.mu.Unlock()
	body, err := s.readLocked(q.Request)
	return s.replyLocked(q, body, err)
}

// touch reports to the active node that the client is alive, unless that was done within the last tenth of the
// session timeout. A client that gets no response for two thirds of the timeout stops relying on its locks, and that
// must happen before the session expires. So a node that is partitioned from the others must not even respond to a
// ping.
func (s *session) touch(ctx context.Context) error {
	now := time.Now()
	if now.Sub(s.touched) < s.Timeout/10 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, s.Timeout/5)
	defer cancel()
	if err := s.server.cfg.Quorum.Vouch(ctx, s.Session); err != nil && guard.TouchSessionFirst.Holds() {
		return err
	}
	s.touched = now
	return nil
}

func (s *session) reply(q *request, body jute.Fields, err error) error {
	s.server.mu.Lock()
	defer s.server.mu.Unlock()
	return s.replyLocked(q, body, err)
}

// replyLocked queues a response with a body or a ZooKeeper error. It returns any other error instead of responding.
func (s *session) replyLocked(q *request, body jute.Fields, err error) error {
	if err != nil && codeOf(err) == 0 {
		return err
	}
	zxid := s.server.zxid
	if q.Code == jute.Auth {
		// A client that reconnects logs in before it restores its watches. If it took a newer zxid from this response,
		// it would claim to have seen the changes that it has missed.
		zxid = 0
	}
	s.out.put(jute.Reply(q.XID, zxid, codeOf(err), body))
	q.responded = true
	s.server.traffic.end(time.Since(q.arrived))
	return nil
}

func codeOf(err error) znode.Error {
	code, _ := errors.AsType[znode.Error](err)
	return code
}
