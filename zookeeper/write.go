package zookeeper

import (
	"context"
	"errors"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/coordinator/znode"
	"github.com/brokersim/brokersim/zookeeper/jute"
	"github.com/brokersim/brokersim/zookeeper/view"
)

// write answers a request that goes through Raft.
func (s *session) write(ctx context.Context, q jute.Request) (body jute.Fields, err error) {
	switch {
	case q.Code == jute.Sync:
		_, err := s.commit(ctx, znode.Sync)
		return body.Text(q.Path), err
	case q.Code == jute.Multi:
		return s.writeAll(ctx, q.Parts)
	case view.Shows(q.Path):
		done, err := s.administer(ctx, q.Op)
		return answer(body, q.Code, done), err
	}
	r, err := s.commit(ctx, znode.Write, q.Op)
	if err != nil || r.Err != nil {
		return nil, errors.Join(err, r.Err)
	}
	return answer(body, q.Code, r.Done[0]), nil
}

var errDetached = errors.New("the session has ended, or has another connection")

// commit is Door.commit in the session's name.
func (s *session) commit(ctx context.Context, kind znode.Kind, ops ...znode.Op) (znode.Result, error) {
	r, err := s.door.commit(ctx, znode.Command{Kind: kind, Session: s.Session, Ops: ops})
	switch codeOf(r.Err) {
	case znode.ErrSessionExpired, znode.ErrSessionMoved:
		return znode.Result{}, errDetached
	case znode.ErrInvalidACL:
		s.door.refused(s.nc.RemoteAddr(), "an ACL", "nobody is authenticated here; use world:anyone")
	default:
	}
	return r, err
}

// answer adds what the request of an operation is told of it.
func answer(body jute.Fields, code jute.OpCode, done znode.Done) jute.Fields {
	switch code {
	case jute.Create:
		return body.Text(done.Path)
	case jute.Create2, jute.CreateContainer, jute.CreateTTL:
		return body.Text(done.Path).Stat(done.Stat)
	case jute.SetData, jute.SetACL:
		return body.Stat(done.Stat)
	default:
		return body
	}
}

// writeAll answers a Multi. Kafka's znodes can have no part in one.
func (s *session) writeAll(ctx context.Context, parts []jute.Request) (body jute.Fields, _ error) {
	ops := make([]znode.Op, len(parts))
	for i, q := range parts {
		if ops[i] = q.Op; view.Shows(q.Path) {
			ops[i] = znode.Op{Kind: znode.Forbidden}
		}
	}
	r, err := s.commit(ctx, znode.Write, ops...)
	if err != nil {
		return nil, err
	}
	for i, q := range parts {
		switch {
		case r.Err == nil:
			if q.Code == jute.CreateContainer || q.Code == jute.CreateTTL {
				q.Code = jute.Create2
			}
			body = answer(body.Part(q.Code, 0), q.Code, r.Done[i])
		case i < len(r.Done):
			body = body.Failed(0)
		case i == len(r.Done):
			body = body.Failed(codeOf(r.Err))
		default:
			body = body.Failed(znode.ErrRuntimeInconsistency)
		}
	}
	return body.End(), nil
}

// administer carries out a write to one of Kafka's znodes. An empty write before it makes sure that it is
// judged by what is decided, and comes by the session's newest connection. One after it makes this node show
// the effect.
func (s *session) administer(ctx context.Context, op znode.Op) (done znode.Done, err error) {
	if _, err := s.commit(ctx, znode.Write); err != nil {
		return done, err
	}
	d := s.door
	var req kmsg.Request
	d.locked(func() { done.Path, req, err = s.tool.Translate(d.kafka, op) })
	if err == nil && req != nil {
		var resp kmsg.Response
		if resp, err = d.cfg.Quorum.Administer(ctx, req); err == nil {
			if _, err = s.commit(ctx, znode.Write); err == nil {
				err = view.Outcome(resp)
			}
		}
	}
	if refusal, ok := errors.AsType[*view.Refusal](err); ok {
		d.refused(s.nc.RemoteAddr(), "a write to "+op.Path, refusal.Why)
	}
	d.locked(func() {
		n, _ := d.kafka.Get(done.Path)
		done.Stat = n.Stat
	})
	return done, err
}
