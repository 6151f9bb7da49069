package jute

import (
	"fmt"
	"time"

	"github.com/brokersim/brokersim/coordinator/znode"
)

// A Connect is ZooKeeper's ConnectRequest, the first message of a connection.
type Connect struct {
	Seen    int64         // the newest zxid that the client has seen
	Session znode.Session // its id is 0 if the client has none
	Modern  bool          // the request has the readOnly flag, so the response must have it too
}

// ReadConnect decodes a connect request.
func ReadConnect(frame []byte) (c Connect, err error) {
	r := NewReader(frame)
	if version := r.Int(); version != 0 {
		return c, fmt.Errorf("%w: protocol version %d", ErrMalformed, version)
	}
	c.Seen, c.Session.Timeout, c.Session.ID = r.Long(), time.Duration(r.Int())*time.Millisecond, r.Long()
	if password := r.Buffer(); len(password) == len(c.Session.Password) {
		copy(c.Session.Password[:], password)
	}
	c.Modern = len(r.rest) > 0
	return c, r.err
}

// Answer returns the connect response that gives the client a session. The zero Session means that the client's
// session has expired.
func (c Connect) Answer(s znode.Session) Fields {
	f := Fields{}.Int(0).Int(int32(s.Timeout.Milliseconds())).Long(s.ID).Buffer(s.Password[:])
	if c.Modern {
		return f.Bool(false)
	}
	return f
}

// An OpCode is the type of a request.
type OpCode int32

// The request types that this package decodes.
const (
	Create               OpCode = 1
	Delete               OpCode = 2
	Exists               OpCode = 3
	GetData              OpCode = 4
	SetData              OpCode = 5
	GetACL               OpCode = 6
	SetACL               OpCode = 7
	GetChildren          OpCode = 8
	Sync                 OpCode = 9
	Ping                 OpCode = 11
	GetChildren2         OpCode = 12
	Check                OpCode = 13
	Multi                OpCode = 14
	Create2              OpCode = 15
	Reconfig             OpCode = 16
	CheckWatches         OpCode = 17
	RemoveWatches        OpCode = 18
	CreateContainer      OpCode = 19
	CreateTTL            OpCode = 21
	MultiRead            OpCode = 22
	Auth                 OpCode = 100
	SetWatches           OpCode = 101
	GetEphemerals        OpCode = 103
	GetAllChildrenNumber OpCode = 104
	SetWatches2          OpCode = 105
	AddWatch             OpCode = 106
	WhoAmI               OpCode = 107
	CloseSession         OpCode = -11
)

// A Request is any message after the connect request. Only the fields that belong to its Code are set.
type Request struct {
	XID  int32
	Code OpCode

	znode.Op           // the operation of a write; a read sets only the path
	Writes   bool      // the request is a single write operation
	Watch    bool      // Exists, GetData, GetChildren
	Which    int32     // the mode of AddWatch; the type of CheckWatches and RemoveWatches
	Scheme   string    // Auth
	Parts    []Request // Multi, MultiRead
	Watches  *Watches  // SetWatches

	Credentials []byte // Auth; for the scheme digest, "user:password"
}

// Watches are the watches that a reconnecting client had on its previous connection.
type Watches struct {
	Seen                                         int64 // the newest zxid that the client has seen
	Data, Exist, Children, Persistent, Recursive []string
}

// ReadRequest decodes a request. It returns ErrMalformed, or znode.ErrUnimplemented for an unknown type; in that case
// XID and Code are set.
func ReadRequest(frame []byte) (Request, error) {
	r := NewReader(frame)
	q := Request{XID: r.Int(), Code: OpCode(r.Int())}
	if q.Code == Multi || q.Code == MultiRead {
		return q.withParts(r)
	}
	if known := q.Code != Check && q.readWrite(r) || q.readOther(r); !known && r.err == nil {
		return q, znode.ErrUnimplemented
	}
	return q, r.err
}

func (req Request) withParts(r *Reader) (Request, error) {
	for {
		part := Request{Code: OpCode(r.Int())}
		if done, _ := r.Bool(), r.Int(); done || r.err != nil {
			return req, r.err
		}
		switch {
		case req.Code == Multi && part.Code != SetACL && part.readWrite(r):
		case req.Code == MultiRead && (part.Code == GetData || part.Code == GetChildren) && part.readOther(r):
		default:
			return req, fmt.Errorf("%w: operation %d within operation %d", ErrMalformed, part.Code, req.Code)
		}
		req.Parts = append(req.Parts, part)
	}
}

func (req *Request) readWrite(r *Reader) (is bool) {
	switch req.Code {
	case Create, Create2, CreateContainer, CreateTTL:
		req.Op = znode.Op{Kind: znode.Create, Path: r.Text(), Data: r.Buffer()}
		req.Perms, req.ACL = r.acl()
		req.Mode = znode.Mode(r.Int())
		if req.Code == CreateTTL {
			req.TTL = r.Long()
		}
	case Delete:
		req.Op = znode.Op{Kind: znode.Delete, Path: r.Text(), Version: r.Int()}
	case SetData:
		req.Op = znode.Op{Kind: znode.SetData, Path: r.Text(), Data: r.Buffer(), Version: r.Int()}
	case SetACL:
		req.Op = znode.Op{Kind: znode.SetACL, Path: r.Text()}
		req.Perms, req.ACL = r.acl()
		req.Version = r.Int()
	case Check:
		req.Op = znode.Op{Kind: znode.Check, Path: r.Text(), Version: r.Int()}
	default:
		return false
	}
	req.Writes = true
	return true
}

func (req *Request) readOther(r *Reader) (is bool) {
	switch req.Code {
	case Ping, WhoAmI, CloseSession, Reconfig:
	case GetACL, Sync, GetEphemerals, GetAllChildrenNumber:
		req.Path = r.Text()
	case Exists, GetData, GetChildren, GetChildren2:
		req.Path, req.Watch = r.Text(), r.Bool()
	case AddWatch, CheckWatches, RemoveWatches:
		req.Path, req.Which = r.Text(), r.Int()
	case Auth:
		_, req.Scheme, req.Credentials = r.Int(), r.Text(), r.Buffer()
	case SetWatches, SetWatches2:
		req.Watches = &Watches{Seen: r.Long(), Data: r.Texts(), Exist: r.Texts(), Children: r.Texts()}
		if req.Code == SetWatches2 {
			req.Watches.Persistent, req.Watches.Recursive = r.Texts(), r.Texts()
		}
	default:
		return false
	}
	return true
}

// Reply returns the response to a request. An error response has no body.
func Reply(xid int32, zxid int64, err znode.Error, body Fields) Fields {
	f := make(Fields, 0, 16+len(body)).Int(xid).Long(zxid).Int(int32(err))
	if err != 0 {
		return f
	}
	return append(f, body...)
}

// Event returns the watch event for a change. zxid is -1 if it is unknown.
func Event(zxid int64, c znode.Change) Fields {
	const connected = 3
	return Reply(-1, zxid, 0, Fields{}.Int(int32(c.Kind)).Int(connected).Text(c.Path))
}
