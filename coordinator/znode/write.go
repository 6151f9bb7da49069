package znode

import (
	"fmt"
	"strings"

	"github.com/brokersim/brokersim/internal/base/ordered"
)

// An Op is one operation of a Write.
type Op struct {
	Kind    OpKind
	Path    string
	Data    []byte // Create, SetData
	Version int32  // the expected version, or -1 for any; for SetACL, the version of the ACL
	Perms   Perms  // Create, SetACL: the permissions of world:anyone, if ACL is empty
	Mode    Mode   // Create
	TTL     int64  // Create in a TTL mode: the time to live in milliseconds
	ACL     ACL    // Create, SetACL
}

// An OpKind says what an operation does. The numbers are stored in Raft's log and must not change.
type OpKind byte

// The kinds of operations.
const (
	Create OpKind = iota
	Delete
	SetData
	SetACL
	Check
	Forbidden // fails with ErrNoAuth; replaces an operation on one of Kafka's znodes in a multi
	opKinds
)

// A Mode says what kind of znode is created, by ZooKeeper's numbers.
type Mode int32

// The modes.
const (
	Persistent Mode = iota
	Ephemeral
	PersistentSequential
	EphemeralSequential
	Container
	WithTTL
	SequentialWithTTL
)

// Sequential reports whether a number is added to the name.
func (m Mode) Sequential() bool {
	return m == PersistentSequential || m == EphemeralSequential || m == SequentialWithTTL
}

// maxTTL is ZooKeeper's limit for a time to live, in milliseconds: about 34 years.
const maxTTL = 1<<40 - 1

// OpResult is the result of one operation: the path and the Stat of its znode afterwards.
type OpResult struct {
	Path string
	Stat Stat
}

func (e *edit) write(session int64, ops []Op) (err error) {
	for _, op := range ops {
		if op.Kind == Create {
			op.Path, err = e.create(session, op)
		} else {
			err = e.change(op)
		}
		if err != nil {
			return err
		}
		n, _ := e.Get(op.Path)
		e.result.Done = append(e.result.Done, OpResult{op.Path, n.Stat})
	}
	return nil
}

// name returns the path that a Create produces. In a sequential mode, number is appended.
func (op Op) name(number int32) string {
	if op.Mode.Sequential() {
		return fmt.Sprintf("%s%010d", op.Path, number)
	}
	return op.Path
}

func (e *edit) create(session int64, op Op) (path string, err error) {
	world, acl, validACL := op.storedACL(e.client)
	switch {
	case op.Mode < Persistent, op.Mode > SequentialWithTTL, op.Mode >= WithTTL != (op.TTL > 0), op.TTL > maxTTL, !ValidPath(op.name(0)):
		return "", ErrBadArguments
	case !validACL:
		return "", ErrInvalidACL
	case op.name(0) == Root:
		return "", ErrNodeExists
	}
	parentPath, _ := Split(op.name(0))
	parent, ok := e.Get(parentPath)
	path = op.name(parent.created)
	switch _, exists := e.Get(path); {
	case !ok:
		return "", ErrNoNode
	case !parent.Allows(e.client, MayCreate):
		return "", ErrNoAuth
	case exists:
		return "", ErrNodeExists
	case parent.EphemeralOwner != 0:
		return "", ErrNoChildrenForEphemerals
	}
	n := Node{
		Data: op.Data, Perms: world, ACL: acl, container: op.Mode == Container, ttl: max(op.TTL, 0),
		Stat: Stat{Czxid: e.zxid, Mzxid: e.zxid, Pzxid: e.zxid, Ctime: e.now, Mtime: e.now, DataLength: int32(len(op.Data))},
	}
	if op.Mode == Ephemeral || op.Mode == EphemeralSequential {
		n.EphemeralOwner = session
	}
	e.put(path, n)
	e.updateParent(n.changed(Created, path))
	return path, nil
}

// change executes an operation on a znode that must already exist.
func (e *edit) change(op Op) error {
	n, ok := e.Get(op.Path)
	switch {
	case op.Kind == Forbidden:
		return ErrNoAuth
	case op.Kind == Delete:
		return e.delete(op)
	case !ValidPath(op.Path):
		return ErrBadArguments
	case op.Kind == SetACL:
		return e.setACL(op)
	case !ok:
		return ErrNoNode
	case op.Kind == SetData:
		return e.setData(n, op)
	}
	return n.checkFor(e.client, MayRead, op.Version)
}

// delete deletes a znode. Like ZooKeeper, it returns ErrBadArguments for only a few invalid paths, and ErrNoNode for
// the others.
func (e *edit) delete(op Op) error {
	if op.Path == Root || !strings.Contains(op.Path, "/") || strings.ContainsRune(op.Path, 0) {
		return ErrBadArguments
	}
	parentPath, _ := Split(op.Path)
	n, exists := e.Get(op.Path)
	switch parent, ok := e.Get(parentPath); {
	case ok && !parent.Allows(e.client, MayDelete):
		return ErrNoAuth
	case !exists:
		return ErrNoNode
	case op.Version != -1 && op.Version != n.Version:
		return ErrBadVersion
	case n.NumChildren > 0:
		return ErrNotEmpty
	}
	e.removeAll([]string{op.Path})
	return nil
}

func (e *edit) setData(n Node, op Op) error {
	if err := n.checkFor(e.client, MayWrite, op.Version); err != nil {
		return err
	}
	n.Data, n.DataLength, n.Mzxid, n.Mtime = op.Data, int32(len(op.Data)), e.zxid, e.now
	n.Version++
	e.put(op.Path, n)
	e.result.Changes = append(e.result.Changes, n.changed(DataChanged, op.Path))
	return nil
}

func (e *edit) setACL(op Op) error {
	world, acl, validACL := op.storedACL(e.client)
	n, exists := e.Get(op.Path)
	switch {
	case !validACL:
		return ErrInvalidACL
	case !exists:
		return ErrNoNode
	case !n.Allows(e.client, MayAdminister):
		return ErrNoAuth
	case op.Version != -1 && op.Version != n.Aversion:
		return ErrBadVersion
	}
	n.Perms, n.ACL = world, acl
	n.Aversion++
	e.put(op.Path, n)
	return nil
}

// removeAll removes znodes that have no children.
func (e *edit) removeAll(paths []string) {
	for _, path := range paths {
		n, _ := ordered.Get(e.nodes, keyOf(path))
		ordered.Delete(&e.nodes, keyOf(path))
		ordered.Delete(&e.owned, ownerKey(n.owner())+path)
		e.updateParent(n.changed(Deleted, path))
	}
}

// updateParent updates the parent's Stat after a znode was created or deleted, and records the change.
func (e *edit) updateParent(c Change) {
	parentPath, _ := Split(c.Path)
	parent, _ := e.Get(parentPath)
	if c.Kind == Created {
		parent.created++
		parent.NumChildren++
	} else {
		parent.NumChildren--
	}
	parent.Cversion++
	parent.Pzxid = e.zxid
	e.put(parentPath, parent)
	c.SecretParent, c.ParentACL = parent.readers()
	e.result.Changes = append(e.result.Changes, c)
}
