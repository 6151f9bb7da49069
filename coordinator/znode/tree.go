package znode

import (
	"encoding/binary"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/brokersim/brokersim/internal/base/ordered"
)

// A Tree is one immutable state of the znodes and sessions. It shares unchanged parts with the next tree, and is safe
// for concurrent use.
type Tree struct {
	nodes    ordered.Map[*Node]    // by parent and name, so that siblings are neighbours
	owned    ordered.Map[struct{}] // by owner and path
	sessions ordered.Map[Session]  // by sessionKey
}

// A Session is a ZooKeeper client's session. It is valid on every node.
type Session struct {
	ID       int64 // the zxid at which it began
	Password [16]byte
	Timeout  time.Duration
	Attached int64 // the zxid at which its newest connection was attached
}

// NewTree returns a tree that has only the Root.
func NewTree() *Tree {
	t := new(Tree)
	t.put(Root, Node{Perms: MayAll})
	return t
}

// sep separates the parts of a key. No valid path contains it.
const sep = "\x00"

func keyOf(path string) string {
	parent, name := Split(path)
	return parent + sep + name
}

func ownerKey(owner int64) string { return strconv.FormatInt(owner, 36) + sep }

// sessionKey returns a key that sorts as the id does.
func sessionKey(id int64) string { return string(binary.BigEndian.AppendUint64(nil, uint64(id)^1<<63)) }

// Get returns a znode, if it exists. The path need not be valid.
func (t *Tree) Get(path string) (Node, bool) {
	if ValidPath(path) {
		if n, ok := ordered.Get(t.nodes, keyOf(path)); ok {
			return *n, true
		}
	}
	return Node{}, false
}

// Children returns the names of a znode's children, sorted.
func (t *Tree) Children(path string) []string { return keySuffixes(t.nodes, path+sep) }

// Descendants returns the number of znodes below one.
func (t *Tree) Descendants(path string) int {
	if path == Root {
		return t.Len() - 1
	}
	return len(t.Children(path)) + len(keySuffixes(t.nodes, path+"/"))
}

// Len returns the number of znodes.
func (t *Tree) Len() int { return ordered.Len(t.nodes) }

// Size returns the bytes in the paths and the data of all znodes. It visits each of them.
func (t *Tree) Size() (bytes int) {
	for key, n := range ordered.From(t.nodes, "") {
		parent, name, _ := strings.Cut(key, sep)
		bytes += len(Join(parent, name)) + len(n.Data)
	}
	return bytes
}

// Session returns a session that has not ended.
func (t *Tree) Session(id int64) (Session, bool) { return ordered.Get(t.sessions, sessionKey(id)) }

// Sessions returns all sessions that have not ended, oldest first.
func (t *Tree) Sessions() []Session {
	sessions := make([]Session, 0, ordered.Len(t.sessions))
	for _, s := range ordered.From(t.sessions, "") {
		sessions = append(sessions, s)
	}
	return sessions
}

// Ephemerals returns the paths of the znodes that end with a session, sorted.
func (t *Tree) Ephemerals(session int64) []string { return keySuffixes(t.owned, ownerKey(session)) }

// Spent returns the paths of the expired znodes: containers that have lost their last child, and childless znodes
// that have outlived their time to live.
func (t *Tree) Spent(now int64) []string {
	return slices.DeleteFunc(t.Ephemerals(reaper), func(path string) bool {
		n, _ := t.Get(path)
		return !n.expired(now)
	})
}

// keySuffixes returns the keys that start with prefix, with the prefix removed.
func keySuffixes[V any](m ordered.Map[V], prefix string) (rests []string) {
	for key := range ordered.From(m, prefix) {
		rest, ok := strings.CutPrefix(key, prefix)
		if !ok {
			break
		}
		rests = append(rests, rest)
	}
	return rests
}

// copy returns a copy of the tree that the caller may change until it is shared.
func (t *Tree) copy() *Tree {
	return &Tree{nodes: ordered.Fork(t.nodes), owned: ordered.Fork(t.owned), sessions: ordered.Fork(t.sessions)}
}

func (t *Tree) put(path string, n Node) {
	if replaced := ordered.Set(&t.nodes, keyOf(path), &n); !replaced && n.owner() != 0 {
		ordered.Set(&t.owned, ownerKey(n.owner())+path, struct{}{})
	}
}
