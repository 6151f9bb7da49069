// Package view, which tests need not import, presents a cluster's metadata as the znodes that Kafka kept in ZooKeeper
// up to version 3.9. The znodes are computed from the metadata image on every read, so there is no second copy to keep
// consistent. The package is pure.
//
// znodes.go, consumers.go and quotas.go define the znodes, changes.go finds the znodes that an entry of the metadata
// log changes, and admin_session.go translates writes to admin requests.
package view

import (
	"cmp"
	"strings"
	"time"

	"github.com/brokersim/brokersim/coordinator/znode"
	"github.com/brokersim/brokersim/metadata"
)

// A Cluster is the state from which the znodes are computed.
type Cluster struct {
	Image  *metadata.Image
	Active int32 // the coordinator node that has written the newest entry
	Term   uint64
}

// An Entry is an entry of Raft's log, together with the cluster's state after it.
type Entry struct {
	Cluster
	Zxid   int64
	Deltas []metadata.Delta
}

// A View provides Kafka's znodes on one node. It is not safe for concurrent use.
//
// An image does not record when its parts changed, so the view tracks that. A znode that has not changed since the
// view started, from an empty image or a snapshot, counts as created at that point. That may be later than on other
// nodes, so a client that moves here may be notified of a change twice, but misses none.
type View struct {
	now    clusterState
	begun  int64 // the zxid at which the view started
	stamps map[string]stamp
	root   *node // the memoized root while Remember is in effect, otherwise nil
}

// A stamp holds the Stat fields that depend on a znode's history.
type stamp struct {
	czxid, mzxid, pzxid int64
	version, cversion   int32
}

// New returns the view of a cluster. The cluster's start time is the creation and modification time of every znode.
func New(c Cluster, started time.Time) *View {
	return &View{now: clusterState{Cluster: c, started: started.UnixMilli()}, begun: c.Image.Offset(), stamps: map[string]stamp{}}
}

// IsReserved reports whether a path is reserved for Kafka's znodes, whether or not the znode exists.
func IsReserved(path string) bool {
	rest, absolute := strings.CutPrefix(path, znode.Root)
	top, _, _ := strings.Cut(rest, "/")
	return absolute && topLevel[top] != nil
}

// Get returns a znode, if there is one.
func (v *View) Get(path string) (znode.Node, bool) {
	computed := v.find(path)
	if computed == nil {
		return znode.Node{}, false
	}
	s, data := v.stampOf(path), computed.bytes()
	n := znode.Node{Data: data, Perms: znode.MayAll, Stat: znode.Stat{
		Czxid: cmp.Or(computed.created, s.czxid), Mzxid: s.mzxid, Pzxid: s.pzxid, Ctime: v.now.started, Mtime: v.now.started,
		Version: cmp.Or(computed.version, s.version), Cversion: s.cversion, EphemeralOwner: computed.owner,
		DataLength: int32(len(data)), NumChildren: int32(len(computed.children())),
	}}
	return n, true
}

// Children returns the names of a znode's children.
func (v *View) Children(path string) []string { return v.find(path).children() }

// Descendants returns the number of znodes below one.
func (v *View) Descendants(path string) int { return v.find(path).descendants() }

// Remember turns on caching, so that a series of reads computes each znode once. Call forget before the next Apply.
func (v *View) Remember() (forget func()) {
	v.root = v.now.folder(topLevel).memoized()
	return func() { v.root = nil }
}

func (v *View) find(path string) *node {
	if v.root != nil {
		return v.root.find(path)
	}
	return v.now.find(path)
}

// Apply advances the view to the next entry, and returns the znode changes that the entry causes.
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
