package znode

import "github.com/brokersim/brokersim/internal/guard"

// A Command is one entry of Raft's log.
type Command struct {
	Kind Kind
	// Token is how the door that has sent the command knows it when it is applied.
	Token uint64
	// Time is the sender's, in ms since 1970.
	Time int64
	// Session is the session as the sender knows it. Open reads its password and timeout, Attach also
	// its id, and the others its id and attachment.
	Session Session
	Ops     []Op // of a Write
}

// A Kind says what a command does. Its number is in Raft's log for ever.
type Kind byte

// The kinds of commands.
const (
	Sync   Kind = iota // nothing: a node that has applied it has applied all that was committed before
	Open               // begins a session
	Attach             // moves a session to another connection
	Write              // does all of its operations, or none
	Close              // ends a session because its client says so
	Expire             // ends one because its client is silent
	Reap               // removes what is Spent
	kinds
)

// A Result is what a command has done.
type Result struct {
	Err     error    // an Error; then nothing has changed
	Session Session  // after Open and Attach, and before the others
	Done    []Done   // for each operation of a Write, up to the one that has failed
	Changes []Change // in their order
}

// Apply carries out a command, whose entry has that index.
func (t *Tree) Apply(zxid int64, c Command) (*Tree, Result) {
	e := edit{Tree: t.copy(), zxid: zxid, now: c.Time}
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
	result    Result
}

func (e *edit) command(c Command) error {
	s, lives := e.Session(c.Session.ID)
	e.result.Session = s
	switch {
	case c.Kind == Sync:
	case c.Kind == Reap:
		e.removeAll(e.Spent(e.now))
	case c.Kind == Open:
		c.Session.ID = e.zxid
		e.attach(c.Session)
	case !lives, c.Kind == Attach && c.Session.Password != s.Password:
		return ErrSessionExpired
	case c.Kind == Attach:
		e.attach(c.Session)
	case c.Session.Attached != s.Attached && guard.NewestAttachment.Holds():
		return ErrSessionMoved
	case c.Kind == Write:
		return e.write(s.ID, c.Ops)
	default:
		e.removeAll(e.Ephemerals(s.ID))
		e.sessions.Delete(s.ID)
	}
	return nil
}

func (e *edit) attach(s Session) {
	s.Attached = e.zxid
	e.sessions.Set(s.ID, s)
	e.result.Session = s
}
