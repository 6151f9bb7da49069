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
	"github.com/brokersim/brokersim/internal/guard"
	"github.com/brokersim/brokersim/zookeeper/jute"
	"github.com/brokersim/brokersim/zookeeper/view"
)

const (
	// longestSession is ZooKeeper's default of maxSessionTimeout.
	longestSession = 40 * time.Second
	// greeting is how long a client may take for its first message.
	greeting = 10 * time.Second
)

// A session is one of ZooKeeper's, for as long as it is attached to one connection.
type session struct {
	znode.Session
	door    *Door
	nc      net.Conn
	out     *outbox
	vouched time.Time // the active node has heard of it since then
	tool    view.Tool
	watched watched // guarded by the door's lock
}

// serve runs a connection to its end.
func (d *Door) serve(ctx context.Context, nc net.Conn) {
	ctx, hangUp := context.WithCancel(ctx)
	s := &session{door: d, nc: nc}
	s.out = newOutbox(hangUp, func() {
		d.refused(nc.RemoteAddr(), "a connection", fmt.Sprintf("it has left more than %d MiB unread; read responses and watch events as they come", maxHeld>>20))
	})
	var transfers sync.WaitGroup
	transfers.Go(func() { s.out.writeTo(ctx, nc) })
	defer transfers.Wait()
	defer d.locked(func() { d.detachLocked(s) })

	r := bufio.NewReader(nc)
	nc.SetDeadline(time.Now().Add(greeting))
	if word, _ := r.Peek(4); isWord(word) {
		_, _ = io.WriteString(nc, d.answerWord(string(word)))
		return
	}
	err := s.connect(ctx, r)
	if err == nil {
		s.extendDeadline()
		in := newInbox()
		transfers.Go(func() { in.readFrom(ctx, r) })
		for err == nil {
			err = s.next(ctx, in)
		}
	}
	if errors.Is(err, jute.ErrMalformed) {
		d.refused(nc.RemoteAddr(), "a request", err.Error())
	}
	_ = s.out.flush(ctx) // a last answer
}

// extendDeadline gives the client more than its session's timeout to read the responses and send a request.
func (s *session) extendDeadline() { s.nc.SetDeadline(time.Now().Add(s.Timeout + greeting)) }

// requestTimeout is how long a client waits for the next response before it gives up.
func (s *session) requestTimeout() time.Duration { return s.Timeout * 2 / 3 }

var errAhead = errors.New("it has seen a zxid that this cluster has not reached, so it knows another cluster; start it anew")

// connect gives the client a session, or its own again.
func (s *session) connect(ctx context.Context, r io.Reader) error {
	frame, err := jute.ReadFrame(r)
	if err != nil {
		return err
	}
	hello, err := jute.ReadConnect(frame)
	if err != nil {
		return err
	}
	d, c := s.door, znode.Command{Kind: znode.Attach, Session: hello.Session}
	c.Session.Timeout = max(min(c.Session.Timeout, longestSession), 2*d.cfg.Tick)
	if c.Session.ID == 0 {
		c.Kind = znode.Open
		rand.Read(c.Session.Password[:])
	}
	// Others may serve while this node cannot, and the client has to find them within its timeout.
	ctx, cancel := context.WithTimeout(ctx, c.Session.Timeout/4)
	defer cancel()
	if err := s.catchUp(ctx, hello); err != nil {
		return err
	}
	result, err := d.commit(ctx, c)
	if err != nil {
		return err
	}
	if result.Err != nil {
		s.out.put(hello.Answer(znode.Session{}))
		return result.Err
	}
	s.Session, s.tool.Resumed = result.Session, c.Kind == znode.Attach
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.attachedLocked(s) {
		return znode.ErrSessionMoved
	}
	d.sessions[s.ID] = s
	s.out.put(hello.Answer(s.Session))
	return nil
}

// catchUp refuses a new session to a client that has seen more than there is. One that has a session of
// this cluster cannot have, and any other is told that it has expired.
func (s *session) catchUp(ctx context.Context, hello jute.Connect) error {
	ahead := func() (is bool) {
		s.door.locked(func() { is = hello.Session.ID == 0 && hello.Seen > s.door.zxid })
		return is
	}
	if !ahead() {
		return nil
	}
	if _, err := s.door.commit(ctx, znode.Command{Kind: znode.Sync}); err != nil || !ahead() {
		return err
	}
	s.door.refused(s.nc.RemoteAddr(), "a session", errAhead.Error())
	return errAhead
}

// next responds to all requests that have arrived, in their order. After an error the connection is closed, which
// to a client means that anything may have become of the requests without a response.
func (s *session) next(ctx context.Context, in *inbox) error {
	requests, err := in.take(ctx)
	s.door.traffic.begin(len(requests))
	defer s.door.locked(func() { s.door.traffic.dropUnanswered(requests) })
	for len(requests) > 0 && err == nil {
		n := pipelineLength(requests)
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
	if err := s.vouch(ctx); err != nil {
		return err
	}
	switch {
	case errors.Is(q.err, znode.ErrUnimplemented):
		s.door.refused(s.nc.RemoteAddr(), fmt.Sprint("operation ", q.Code), "it is not known here, and there is no SASL")
		return errors.Join(s.reply(q, nil, q.err), io.EOF)
	case q.err != nil && q.Code == 0: // not even a header
		return q.err
	case q.err != nil:
		s.door.refused(s.nc.RemoteAddr(), "a request", q.err.Error())
		return s.reply(q, nil, znode.ErrMarshalling)
	case q.Writes: // to one of Kafka's znodes
		done, err := s.administer(ctx, s.opOf(q.Request))
		if err := s.vouch(ctx); err != nil { // it may have taken long, and the client counts from the answer
			return err
		}
		return s.reply(q, answer(nil, q.Code, done), err)
	case q.Code == jute.CloseSession:
		return errors.Join(s.reply(q, nil, s.commit(ctx, znode.Close)), io.EOF)
	case q.Code == jute.Auth && q.Scheme != "digest" && q.Scheme != "ip":
		return errors.Join(s.reply(q, nil, znode.ErrAuthFailed), io.EOF)
	}
	s.door.mu.Lock()
	defer s.door.mu.Unlock()
	body, err := s.readLocked(q.Request)
	return s.replyLocked(q, body, err)
}

// vouch tells the active node that the client lives, unless it was told within a tenth of the timeout. A
// client that has had no answer for two thirds of it stops relying on its locks, and that must be before
// the session ends. So a node that is cut off from the others must not even answer a ping.
func (s *session) vouch(ctx context.Context) error {
	now := time.Now()
	if now.Sub(s.vouched) < s.Timeout/10 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, s.Timeout/5)
	defer cancel()
	if err := s.door.cfg.Quorum.Vouch(ctx, s.Session); err != nil && guard.VouchFirst.Holds() {
		return err
	}
	s.vouched = now
	return nil
}

func (s *session) reply(q *request, body jute.Fields, err error) error {
	s.door.mu.Lock()
	defer s.door.mu.Unlock()
	return s.replyLocked(q, body, err)
}

// replyLocked answers with a body or with one of ZooKeeper's errors. It returns any other error.
func (s *session) replyLocked(q *request, body jute.Fields, err error) error {
	if err != nil && codeOf(err) == 0 {
		return err
	}
	s.out.put(jute.Reply(q.XID, s.door.zxid, codeOf(err), body))
	q.answered = true
	s.door.traffic.end(time.Since(q.arrived))
	return nil
}

func codeOf(err error) znode.Error {
	code, _ := errors.AsType[znode.Error](err)
	return code
}
