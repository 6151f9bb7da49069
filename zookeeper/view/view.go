// Package view shows a cluster's metadata as the znodes that Kafka kept in ZooKeeper up to version 3.9. They
// are computed from the image whenever somebody reads one, so there is no second truth. It is pure.
//
// znodes.go, consumers.go and quotas.go say what there is, changes.go whom an entry of the metadata log
// concerns, and tool.go what a write means.
package view

import (
	"cmp"
	"strings"
	"time"

	"github.com/brokersim/brokersim/coordinator/znode"
	"github.com/brokersim/brokersim/metadata"
)

// A Cluster is all that is shown.
type Cluster struct {
	Image  *metadata.Image
	Active int32 // the coordinator node that has written the newest entry
	Term   uint64
}

// An Entry is one of Raft's log, with the cluster after it.
type Entry struct {
	Cluster
	Zxid   int64
	Deltas []metadata.Delta
}

// A View is Kafka's znodes on one node. It is not safe for concurrent use.
//
// An image does not say when its parts have changed, so a view remembers that. What has not changed since
// the view began, with an empty image or a snapshot, counts as created then. That may be later than on
// other nodes: a client that comes from one may be told of a change twice, and misses none.
type View struct {
	now    world
	begun  int64 // zxid
	stamps map[string]stamp
	root   *node // while it remembers
}

// A stamp is the part of a Stat that is history.
type stamp struct {
	czxid, mzxid, pzxid int64
	version, cversion   int32
}

// New returns the view of a cluster. Its start is the time of every znode.
func New(c Cluster, started time.Time) *View {
	return &View{now: world{c, started.UnixMilli()}, begun: c.Image.Offset(), stamps: map[string]stamp{}}
}

// Shows reports whether a path is Kafka's, whether or not there is such a znode.
func Shows(path string) bool {
	rest, absolute := strings.CutPrefix(path, znode.Root)
	top, _, _ := strings.Cut(rest, "/")
	return absolute && tops[top] != nil
}

// Get returns a znode, if there is one.
func (v *View) Get(path string) (znode.Node, bool) {
	shown := v.find(path)
	if shown == nil {
		return znode.Node{}, false
	}
	s, data := v.stampOf(path), shown.bytes()
	n := znode.Node{Data: data, Perms: znode.MayAll, Stat: znode.Stat{
		Czxid: cmp.Or(shown.created, s.czxid), Mzxid: s.mzxid, Pzxid: s.pzxid, Ctime: v.now.started, Mtime: v.now.started,
		Version: cmp.Or(shown.version, s.version), Cversion: s.cversion, EphemeralOwner: shown.owner,
		DataLength: int32(len(data)), NumChildren: int32(len(shown.children())),
	}}
	return n, true
}

// Children returns the names of a znode's children.
func (v *View) Children(path string) []string { return v.find(path).children() }

// Descendants returns the number of znodes below one.
func (v *View) Descendants(path string) int { return v.find(path).descendants() }

// Remember makes many reads compute each znode once. Call forget before the next Apply.
func (v *View) Remember() (forget func()) {
	v.root = v.now.folder(tops).remembering()
	return func() { v.root = nil }
}

func (v *View) find(path string) *node {
	if v.root != nil {
		return v.root.find(path)
	}
	return v.now.find(path)
}

// Apply goes on to the next entry, and returns what that has changed.
func (v *View) Apply(e Entry) []znode.Change {
	before := v.now
	v.now.Cluster = e.Cluster
	changes := changesOf(before, v.now, e.Deltas)
	for _, c := range changes {
		v.stamp(c, e.Zxid)
	}
	return changes
}

func (v *View) stampOf(path string) stamp {
	if s, ok := v.stamps[path]; ok {
		return s
	}
	return stamp{czxid: v.begun, mzxid: v.begun, pzxid: v.begun}
}

func (v *View) stamp(c znode.Change, zxid int64) {
	switch c.Kind {
	case znode.Created:
		v.stamps[c.Path] = stamp{czxid: zxid, mzxid: zxid, pzxid: zxid}
	case znode.Deleted:
		delete(v.stamps, c.Path)
	default:
		s := v.stampOf(c.Path)
		s.mzxid, s.version = zxid, s.version+1
		v.stamps[c.Path] = s
		return
	}
	parent, _ := znode.Split(c.Path)
	s := v.stampOf(parent)
	s.pzxid, s.cversion = zxid, s.cversion+1
	v.stamps[parent] = s
}
