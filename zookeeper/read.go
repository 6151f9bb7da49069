package zookeeper

import (
	"errors"
	"slices"
	"strings"

	"github.com/brokersim/brokersim/coordinator/znode"
	"github.com/brokersim/brokersim/zookeeper/jute"
	"github.com/brokersim/brokersim/zookeeper/view"
)

// getLocked returns a znode from the stored tree or from the view of Kafka's metadata. The root is stored, but has
// children of both kinds.
func (srv *Server) getLocked(path string) (znode.Node, bool) {
	if view.IsReserved(path) {
		return srv.kafka.Get(path)
	}
	n, ok := srv.tree.Get(path)
	if path == znode.Root {
		n.NumChildren += int32(len(srv.kafka.Children(path)))
		if n.Mzxid == 0 {
			n.Data = []byte{} // in ZooKeeper, the root's data is initially empty, not null
		}
	}
	return n, ok
}

func (srv *Server) childrenLocked(path string) []string {
	return append(srv.kafka.Children(path), srv.tree.Children(path)...)
}

func (srv *Server) descendantsLocked(path string) int32 {
	return int32(srv.kafka.Descendants(path) + srv.tree.Descendants(path))
}

// readLocked executes a request that needs no other node.
func (s *session) readLocked(q jute.Request) (body jute.Fields, err error) {
	switch q.Code {
	case jute.Ping:
	case jute.WhoAmI:
		return s.whoAmI(), nil
	case jute.Reconfig:
		return nil, znode.ErrReconfigDisabled
	case jute.GetEphemerals:
		prefix := strings.TrimSpace(q.Path)
		return body.Texts(slices.DeleteFunc(s.server.tree.Ephemerals(s.ID), func(path string) bool { return !strings.HasPrefix(path, prefix) })), nil
	case jute.SetWatches, jute.SetWatches2:
		s.setWatchesLocked(q.Watches)
	case jute.AddWatch, jute.CheckWatches, jute.RemoveWatches:
		return s.changeWatchLocked(q)
	case jute.MultiRead:
		return s.readAllLocked(q.Parts)
	default:
		return s.readNodeLocked(q)
	}
	return nil, nil
}

// readNodeLocked executes a read of one znode, and sets its watch. Only Exists sets a watch on a znode that does not
// exist.
func (s *session) readNodeLocked(q jute.Request) (body jute.Fields, err error) {
	d, need, watch := s.server, znode.MayRead, dataWatch
	if q.Code == jute.GetACL {
		need |= znode.MayAdminister
	}
	n, exists := d.getLocked(q.Path)
	switch {
	case q.Code == jute.Exists && strings.ContainsRune(q.Path, 0):
		return nil, znode.ErrBadArguments
	case !exists && q.Code == jute.Exists:
		err = znode.ErrNoNode
	case !exists:
		return nil, znode.ErrNoNode
	case !n.Allows(s.identities, need):
		return nil, znode.ErrNoAuth
	case q.Code == jute.Exists:
		body = body.Stat(n.Stat)
	case q.Code == jute.GetData:
		body = body.Buffer(n.Data).Stat(n.Stat)
	case q.Code == jute.GetACL:
		body = s.appendACL(body, n).Stat(n.Stat)
	case q.Code == jute.GetChildren:
		body, watch = body.Texts(d.childrenLocked(q.Path)), childWatch
	case q.Code == jute.GetChildren2:
		body, watch = body.Texts(d.childrenLocked(q.Path)).Stat(n.Stat), childWatch
	case q.Code == jute.GetAllChildrenNumber:
		body = body.Int(d.descendantsLocked(q.Path))
	}
	if q.Watch {
		d.watches.add(s, q.Path, watch)
	}
	return body, err
}

// maxMultiRead limits the size of a MultiRead response, in bytes. By default, clients accept only a quarter of that.
const maxMultiRead = 4 << 20

var errMultiReadTooLarge = errors.New("its response would exceed 4 MiB; split it into several requests")

// readAllLocked executes a MultiRead. Its parts fail independently and set no watches.
func (s *session) readAllLocked(parts []jute.Request) (body jute.Fields, _ error) {
	defer s.server.kafka.Remember()()
	for _, q := range parts {
		q.Watch = false
		if one, err := s.readNodeLocked(q); err != nil {
			body = body.Failed(codeOf(err))
		} else {
			body = append(body.Part(q.Code, 0), one...)
		}
		if len(body) > maxMultiRead {
			s.server.reportRejection(s.nc.RemoteAddr(), "a multi", errMultiReadTooLarge.Error())
			return nil, errMultiReadTooLarge
		}
	}
	return body.End(), nil
}
