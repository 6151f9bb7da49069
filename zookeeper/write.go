package zookeeper

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/coordinator/znode"
	"github.com/brokersim/brokersim/zookeeper/jute"
	"github.com/brokersim/brokersim/zookeeper/view"
)

// maxDepth is how many levels the path of a new znode may have. Each znode stores its whole path, so the memory
// for a chain of znodes grows with the square of its length.
const maxDepth = 1000

// commandOf returns the Raft command for a write or a Sync. In a Multi, an operation on one of Kafka's znodes is
// replaced by one that fails.
func (s *session) commandOf(q jute.Request) znode.Command {
	c := znode.Command{Kind: znode.Write, Session: s.Session, Identities: s.identities}
	switch q.Code {
	case jute.Sync:
		c.Kind, c.Identities = znode.Sync, nil
	case jute.Multi:
		for _, part := range q.Parts {
			op := znode.Op{Kind: znode.Forbidden}
			if !view.IsReserved(part.Path) {
				op = s.withCheckedACL(s.opOf(part))
			}
			c.Ops = append(c.Ops, op)
		}
	default:
		c.Ops = []znode.Op{s.withCheckedACL(s.opOf(q))}
	}
	return c
}

// opOf returns the operation for a write request. Its checks run before the command enters the Raft log, so they do
// not change the meaning of existing entries.
func (s *session) opOf(q jute.Request) znode.Op {
	op := q.Op
	if (op.Kind == znode.Create || op.Kind == znode.SetData) && isKafkaSecurityPath(op.Path) {
		s.server.reportRejection(s.nc.RemoteAddr(), "a write to Kafka's ACLs or tokens",
			"brokers do not read them from ZooKeeper; change ACLs with kafka-acls --bootstrap-server")
		return znode.Op{Kind: znode.Forbidden}
	}
	if op.Kind != znode.Create {
		return op
	}
	rejected := znode.Op{Kind: znode.Create} // It has no path, so it fails with ErrBadArguments.
	switch depth := strings.Count(op.Path, "/"); {
	case depth > maxDepth:
		s.server.reportRejection(s.nc.RemoteAddr(), "a znode", fmt.Sprintf("its path has %d levels, and %d are allowed; use a flatter tree", depth, maxDepth))
		return rejected
	case q.Code == jute.CreateTTL && op.Mode < znode.WithTTL:
		return rejected
	// As in ZooKeeper, the request type decides whether the znode is a container; the flags do not.
	case q.Code == jute.CreateContainer && (op.Mode == znode.Persistent || op.Mode == znode.Ephemeral):
		op.Mode = znode.Container
	case q.Code != jute.CreateContainer && op.Mode == znode.Container:
		op.Mode = znode.Persistent
	}
	return op
}

// isKafkaSecurityPath reports whether Kafka 3 kept ACLs or delegation tokens at a path. A write there would have no
// effect. These paths are not reserved as others of Kafka's are, so that what an earlier release has stored there can
// still be read and deleted.
func isKafkaSecurityPath(path string) bool {
	top, _, _ := strings.Cut(strings.TrimPrefix(path, znode.Root), "/")
	return slices.Contains([]string{"kafka-acl", "kafka-acl-changes", "kafka-acl-extended", "kafka-acl-extended-changes", "delegation_token"}, top)
}

// responseTo returns the response to a request whose command has been applied.
func responseTo(q jute.Request, r znode.Result) (body jute.Fields, err error) {
	switch {
	case q.Code == jute.Sync:
		return body.Text(q.Path), nil
	case q.Code == jute.Multi:
		return responseToMulti(q.Parts, r), nil
	case r.Err != nil:
		return nil, r.Err
	}
	return appendOpResult(body, q.Code, r.Done[0]), nil
}

var errDetached = errors.New("the session has ended, or has another connection")

// commit commits a command without operations in the session's name, and waits until this node has applied it.
func (s *session) commit(ctx context.Context, kind znode.Kind) error {
	r, err := s.server.commit(ctx, znode.Command{Kind: kind, Session: s.Session})
	if err != nil {
		return err
	}
	return checkResult(r)
}

// checkResult returns an error if a command's result means that the connection must be closed.
func checkResult(r znode.Result) error {
	if code := codeOf(r.Err); code == znode.ErrSessionExpired || code == znode.ErrSessionMoved {
		return errDetached
	}
	return nil
}

// appendOpResult appends the result of one operation to body, in the format for the request type.
func appendOpResult(body jute.Fields, code jute.OpCode, done znode.OpResult) jute.Fields {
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

func responseToMulti(parts []jute.Request, r znode.Result) (body jute.Fields) {
	for i, q := range parts {
		switch {
		case r.Err == nil:
			if q.Code == jute.CreateContainer || q.Code == jute.CreateTTL {
				q.Code = jute.Create2
			}
			body = appendOpResult(body.Part(q.Code, 0), q.Code, r.Done[i])
		case i < len(r.Done):
			body = body.Failed(0)
		case i == len(r.Done):
			body = body.Failed(codeOf(r.Err))
		default:
			body = body.Failed(znode.ErrRuntimeInconsistency)
		}
	}
	return body.End()
}

// writeKafkaZnode executes a write to one of Kafka's znodes. It first commits an empty write, which ensures that this
// node's view is up to date and that the request comes from the session's newest connection. A second empty write
// afterwards ensures that this node has applied the effect.
func (s *session) writeKafkaZnode(ctx context.Context, op znode.Op) (done znode.OpResult, err error) {
	if err := s.commit(ctx, znode.Write); err != nil {
		return done, err
	}
	d := s.server
	var req kmsg.Request
	d.withLock(func() { done.Path, req, err = s.tool.Translate(d.kafka, op) })
	if err == nil && req != nil {
		var resp kmsg.Response
		if resp, err = d.cfg.Quorum.Administer(ctx, req); err == nil {
			if err = s.commit(ctx, znode.Write); err == nil {
				err = view.FirstError(resp)
			}
		}
	}
	if rejection, ok := errors.AsType[*view.Rejection](err); ok {
		d.reportRejection(s.nc.RemoteAddr(), "a write to "+op.Path, rejection.Why)
	}
	d.withLock(func() {
		n, _ := d.kafka.Get(done.Path)
		done.Stat = n.Stat
	})
	return done, err
}
