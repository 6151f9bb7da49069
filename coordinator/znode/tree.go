package znode

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/tidwall/btree"
)

// A Tree is one immutable state of the znodes and sessions. It shares with the next one what does not
// change, and is safe for concurrent use.
type Tree struct {
	nodes    btree.Map[string, *Node]    // by parent and name, so that siblings are neighbours
	owned    btree.Map[string, struct{}] // by owner and path
	sessions btree.Map[int64, Session]
}

// A Session is that of one client, whichever node it talks to.
type Session struct {
	ID       int64 // the zxid at which it began
	Password [16]byte
	Timeout  time.Duration
	Attached int64 // the zxid at which its newest connection came
}

// NewTree returns a tree that has only the Root.
func NewTree() *Tree {
	t := new(Tree)
	t.put(Root, Node{Perms: MayAll})
	return t
}

// sep is in no path.
const sep = "\x00"

func keyOf(path string) string {
	parent, name := Split(path)
	return parent + sep + name
}

func ownerKey(owner int64) string { return strconv.FormatInt(owner, 36) + sep }

// Get returns a znode, if there is one. Any text may stand for its path.
func (t *Tree) Get(path string) (Node, bool) {
	if ValidPath(path) {
		if n, ok := t.nodes.Get(keyOf(path)); ok {
			return *n, true
		}
	}
	return Node{}, false
}

// Children returns the names of a znode's children, sorted.
func (t *Tree) Children(path string) []string { return after(&t.nodes, path+sep) }

// Descendants returns the number of znodes below one.
func (t *Tree) Descendants(path string) int {
	if path == Root {
		return t.Len() - 1
	}
	return len(t.Children(path)) + len(after(&t.nodes, path+"/"))
}

// Len returns the number of znodes.
func (t *Tree) Len() int { return t.nodes.Len() }

// Size returns the bytes in the paths and the data of all znodes. It visits each of them.
func (t *Tree) Size() (bytes int) {
	t.nodes.Scan(func(key string, n *Node) bool {
		parent, name, _ := strings.Cut(key, sep)
		bytes += len(Join(parent, name)) + len(n.Data)
		return true
	})
	return bytes
}

// Session returns a session that has not ended.
func (t *Tree) Session(id int64) (Session, bool) { return t.sessions.Get(id) }

// Sessions returns all of them, oldest first.
func (t *Tree) Sessions() []Session { return t.sessions.Values() }

// Ephemerals returns the paths of the znodes that end with a session, sorted.
func (t *Tree) Ephemerals(session int64) []string { return after(&t.owned, ownerKey(session)) }

// Spent returns the containers that have lost their last child, and the znodes that have outlived their
// time to live.
func (t *Tree) Spent(now int64) []string {
	return slices.DeleteFunc(t.Ephemerals(reaper), func(path string) bool {
		n, _ := t.Get(path)
		return !n.spent(now)
	})
}

// after returns the rest of each key that has a prefix.
func after[V any](m *btree.Map[string, V], prefix string) (rests []string) {
	m.Ascend(prefix, func(key string, _ V) bool {
		rest, ok := strings.CutPrefix(key, prefix)
		if ok {
			rests = append(rests, rest)
		}
		return ok
	})
	return rests
}

// copy returns a tree that may be changed until somebody else sees it.
func (t *Tree) copy() *Tree {
	next := *t // Copy writes to its receiver, which therefore must not be t's
	next.nodes, next.owned, next.sessions = *next.nodes.Copy(), *next.owned.Copy(), *next.sessions.Copy()
	return &next
}

func (t *Tree) put(path string, n Node) {
	if _, was := t.nodes.Set(keyOf(path), &n); !was && n.owner() != 0 {
		t.owned.Set(ownerKey(n.owner())+path, struct{}{})
	}
}
