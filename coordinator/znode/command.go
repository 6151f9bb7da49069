package znode

import (
	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/internal/base/ordered"
)

// A Command is one entry of Raft's log.
type Command struct {
	Kind Kind
	// Token lets the ZooKeeper server that sent the command recognize it when it is applied.
	Token uint64
	// Time is the sender's clock, in milliseconds since 1970.
	Time int64
	// Session is the session as the sender knows it. Open uses its Password and Timeout, Attach also its ID, and the
	// other kinds its ID and Attached.
	Session Session
	Ops     []Op // the operations of a Write
	// Identities are those that the client's connection had when it sent a Write. ACLs are checked against them.
	Identities []Identity
}

// A Kind says what a command does. The numbers are stored in Raft's log and must not change.
type Kind byte

// The kinds of commands.
const (
	Sync               Kind = iota // changes nothing; a node that has applied it has applied all earlier commits
	Open                           // begins a session
	Attach                         // moves a session to another connection
	Write                          // does all of its operations, or none
	Close                          // ends a session at its client's request
	Expire                         // ends a session that has timed out
	DeleteExpiredNodes             // removes the container and TTL znodes that Tree.Spent returns
	kinds
)

// A Result is the effect of a command.
type Result struct {
	Err     error      // an Error; if it is set, nothing has changed
	Session Session    // the session after Open or Attach, or as it was before any other command
	Done    []OpResult // one for each operation of a Write before the first that failed
	Changes []Change   // in the order in which they were made
}

// Apply executes a command and returns the new tree. zxid is the index of the command's Raft entry.
func (t *Tree) Apply(zxid int64, c Command) (*Tree, Result) {
	e := edit{Tree: t.copy(), zxid: zxid, now: c.Time, client: c.Identities}
	if e.result.Err = e.command(c); e.result.Err != nil {
		e.result.Changes = nil
		return t, e.result
	}
	return e.Tree, e.result
}

// An edit is a tree that is being derived from another one.
type edit struct {
	*Tree
	zxid, now int64
	client    []Identity
	result    Result
}

func (e *edit) command(c Command) error {
	s, exists := e.Session(c.Session.ID)
	e.result.Session = s
	switch {
	case c.Kind == Sync:
	case c.Kind == DeleteExpiredNodes:
		e.removeAll(e.Spent(e.now))
	case c.Kind == Open:
		c.Session.ID = e.zxid
		e.attach(c.Session)
	case !exists, c.Kind == Attach && c.Session.Password != s.Password:
		return ErrSessionExpired
	case c.Kind == Attach:
		e.attach(c.Session)
	case c.Session.Attached != s.Attached && guard.NewestConnection.Holds():
		return ErrSessionMoved
	case c.Kind == Write:
		return e.write(s.ID, c.Ops)
	default:
		e.removeAll(e.Ephemerals(s.ID))
		ordered.Delete(&e.sessions, sessionKey(s.ID))
	}
	return nil
}

func (e *edit) attach(s Session) {
	s.Attached = e.zxid
	ordered.Set(&e.sessions, sessionKey(s.ID), s)
	e.result.Session = s
}
