package zookeeper

import (
	"fmt"

	"github.com/brokersim/brokersim/coordinator/znode"
	"github.com/brokersim/brokersim/zookeeper/jute"
)

// An interest is a set of kinds of watches.
type interest uint8

const (
	inData     interest = 1 << iota // once: it is created, changed or deleted
	inChildren                      // once: a child comes or goes, or it is deleted
	persistent                      // both, for good
	recursive                       // inData of it and of all below it, for good
	inAnything = 1<<iota - 1
)

// watches says who is interested in what, by path. They belong to connections, and are not in Raft's log: a
// client that comes back says what it was watching.
type watches map[string]map[*session]interest

// watched is a session's part of them.
type watched struct {
	paths map[string]bool
	bytes int
}

// watchSize is about what a watch takes beside its path, in bytes.
const watchSize = 256

var tooManyWatches = fmt.Sprintf("its watches take more than %d MiB, at %d bytes each plus the path; watch fewer znodes, or use a recursive watch", maxHeld>>20, watchSize)

func (w watches) add(s *session, path string, i interest) {
	if w[path] == nil {
		w[path] = map[*session]interest{}
	}
	if s.watched.paths == nil {
		s.watched.paths = map[string]bool{}
	}
	if w[path][s] == 0 {
		s.watched.paths[path] = true
		if s.watched.bytes += len(path) + watchSize; s.watched.bytes > maxHeld {
			s.door.refused(s.nc.RemoteAddr(), "a connection", tooManyWatches)
			s.out.abandon()
		}
	}
	w[path][s] |= i
}

func (w watches) remove(s *session, path string, i interest) {
	switch had := w[path][s]; {
	case had&^i != 0:
		w[path][s] = had &^ i
	case had != 0:
		delete(s.watched.paths, path)
		s.watched.bytes -= len(path) + watchSize
		if delete(w[path], s); len(w[path]) == 0 {
			delete(w, path)
		}
	}
}

func (w watches) drop(s *session) {
	for path := range s.watched.paths {
		w.remove(s, path, inAnything)
	}
}

// fire tells of changes. Each session hears of one once, however many of its watches it concerns.
func (w watches) fire(zxid int64, changes []znode.Change) {
	for _, c := range changes {
		if len(w) == 0 {
			return
		}
		if c.Kind == znode.Deleted {
			w.tell(zxid, c, inAnything)
		} else {
			w.tell(zxid, c, inAnything&^inChildren)
		}
		if parent, _ := znode.Split(c.Path); c.Kind != znode.DataChanged {
			w.tell(zxid, znode.Change{Kind: znode.ChildrenChanged, Path: parent, Secret: c.SecretParent}, inChildren|persistent)
		}
	}
}

func (w watches) tell(zxid int64, c znode.Change, concerns interest) {
	told := map[*session]bool{}
	for path := c.Path; path != "" && concerns != 0; path, _ = znode.Split(path) {
		for s, i := range w[path] {
			if i&concerns != 0 && !told[s] {
				told[s] = true
				if !c.Secret {
					s.out.put(jute.Event(zxid, c))
				}
				w.remove(s, path, concerns&(inData|inChildren))
			}
		}
		concerns &= recursive
	}
}

// What AddWatch, and what CheckWatches and RemoveWatches mean by their numbers.
var (
	watchModes = map[int32]interest{0: persistent, 1: recursive}
	watchTypes = map[int32]interest{1: inChildren, 2: inData, 3: inAnything, 4: persistent, 5: recursive}
)

// changeWatchLocked answers these three.
func (s *session) changeWatchLocked(q jute.Request) (jute.Fields, error) {
	w := s.door.watches
	switch {
	case q.Code == jute.AddWatch && watchModes[q.Which] == 0, q.Code != jute.AddWatch && watchTypes[q.Which] == 0:
		return nil, znode.ErrMarshalling
	case q.Code == jute.AddWatch && !znode.ValidPath(q.Path):
		return nil, znode.ErrBadArguments
	case q.Code == jute.AddWatch:
		w.add(s, q.Path, watchModes[q.Which])
		return jute.Fields{}.Int(0), nil
	case w[q.Path][s]&watchTypes[q.Which] == 0:
		return nil, znode.ErrNoWatcher
	case q.Code == jute.RemoveWatches:
		w.remove(s, q.Path, watchTypes[q.Which])
	}
	return nil, nil
}

// setWatchesLocked sets the watches of a client that has come back, or tells it what it has missed. As in
// ZooKeeper, one that stays for good is told nothing of the time in between.
func (s *session) setWatchesLocked(had *jute.Watches) {
	defer s.door.kafka.Remember()()
	each := func(paths []string, i interest, missed func(n znode.Node, exists bool) znode.ChangeKind) {
		seen := map[string]bool{}
		for _, path := range paths {
			if seen[path] {
				continue
			}
			seen[path] = true
			if kind := missed(s.door.getLocked(path)); kind != 0 {
				s.out.put(jute.Event(-1, znode.Change{Kind: kind, Path: path}))
			} else {
				s.door.watches.add(s, path, i)
			}
		}
	}
	since := func(zxid int64, exists bool, changed znode.ChangeKind) znode.ChangeKind {
		switch {
		case !exists:
			return znode.Deleted
		case zxid > had.Seen:
			return changed
		}
		return 0
	}
	each(had.Data, inData, func(n znode.Node, exists bool) znode.ChangeKind { return since(n.Mzxid, exists, znode.DataChanged) })
	each(had.Exist, inData, func(_ znode.Node, exists bool) znode.ChangeKind {
		if exists {
			return znode.Created
		}
		return 0
	})
	each(had.Children, inChildren, func(n znode.Node, exists bool) znode.ChangeKind { return since(n.Pzxid, exists, znode.ChildrenChanged) })
	nothing := func(znode.Node, bool) znode.ChangeKind { return 0 }
	each(had.Persistent, persistent, nothing)
	each(had.Recursive, recursive, nothing)
}
