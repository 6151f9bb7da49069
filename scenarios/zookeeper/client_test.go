package zookeeper

import (
	"net"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"
	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/clients/gozk"
	"github.com/brokersim/brokersim/coordinator/znode"
	"github.com/brokersim/brokersim/zookeeper/jute"
)

// A story is about a cluster with doors, in virtual time. At first node 1 is active.
type story struct {
	*require.Assertions
	t *testing.T
	c *brokertest.C
}

const timeout = 4 * time.Second // of sessions

var open = zk.WorldACL(zk.PermAll)

func tell(t *testing.T, f func(s *story), opts ...brokersim.Option) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, append([]brokersim.Option{brokersim.ZooKeeper(0), brokersim.Brokers(1)}, opts...)...)
		f(&story{require.New(t), t, c})
	})
}

func (s *story) node(id int32) *brokersim.Node { return s.c.Coordinator().Node(id) }

// connect returns a client that has a session, and tries these nodes in turn.
func (s *story) connect(nodes ...int32) *zk.Conn {
	var addrs []string
	for _, id := range nodes {
		addrs = append(addrs, s.c.ZooKeeperAddrs()[id-1])
	}
	conn, _, err := gozk.Connect(s.c, addrs, timeout)
	s.NoError(err)
	s.t.Cleanup(conn.Close)
	s.served(conn)
	return conn
}

// served waits until a client knows all that is committed.
func (s *story) served(conn *zk.Conn) {
	s.Eventually(func() bool { _, err := conn.Sync("/"); return err == nil }, time.Minute, 50*time.Millisecond)
}

func (s *story) create(conn *zk.Conn, path, data string, flags int32) string {
	path, err := conn.Create(path, []byte(data), flags, open)
	s.NoError(err)
	return path
}

func (s *story) get(conn *zk.Conn, path string) string {
	data, _, err := conn.Get(path)
	s.NoError(err, path)
	return string(data)
}

func (s *story) children(conn *zk.Conn, path string) []string {
	names, _, err := conn.Children(path)
	s.NoError(err, path)
	return names
}

func (s *story) exists(conn *zk.Conn, path string) bool {
	is, _, err := conn.Exists(path)
	s.NoError(err, path)
	return is
}

func (s *story) fired(watch <-chan zk.Event) zk.EventType {
	select {
	case e := <-watch:
		return e.Type
	case <-time.After(time.Minute):
		s.FailNow("the watch does not fire")
		return 0
	}
}

// A hand is a client that sends what the story says, and sees the order of what comes.
type hand struct {
	s *story
	net.Conn
	session znode.Session
	events  []znode.Change
}

func (s *story) dial(node int32) *hand {
	conn, err := s.c.Dial(s.t.Context(), "tcp", s.c.ZooKeeperAddrs()[node-1])
	s.NoError(err)
	s.t.Cleanup(func() { conn.Close() })
	return &hand{s: s, Conn: conn}
}

func hello(seen int64, with znode.Session) jute.Fields {
	return jute.Fields{}.Int(0).Long(seen).Int(int32(timeout.Milliseconds())).Long(with.ID).Buffer(with.Password[:])
}

// hand asks a node for a session: the one that is named, or with the zero Session another.
func (s *story) hand(node int32, with znode.Session) *hand {
	h := s.dial(node)
	h.send(hello(0, with))
	frame, err := jute.ReadFrame(h)
	s.NoError(err)
	r := jute.NewReader(frame)
	_, _, h.session.ID = r.Int(), r.Int(), r.Long()
	copy(h.session.Password[:], r.Buffer())
	return h
}

func (h *hand) send(message jute.Fields) { _, _ = h.Write(jute.Fields{}.Buffer(message)) }

func request(code jute.OpCode) jute.Fields { return jute.Fields{}.Int(1).Int(int32(code)) }

func creation(path string, mode znode.Mode) jute.Fields {
	return request(jute.Create).Text(path).Buffer(nil).ACL(znode.MayAll).Int(int32(mode))
}

// ask returns the body of the answer, or its error, or that of the connection.
func (h *hand) ask(q jute.Fields) (*jute.Reader, error) {
	h.send(q)
	for {
		frame, err := jute.ReadFrame(h)
		if err != nil {
			return nil, net.ErrClosed
		}
		r := jute.NewReader(frame)
		switch xid, _, code := r.Int(), r.Long(), r.Int(); {
		case xid == -1:
			kind, _, path := r.Int(), r.Int(), r.Text()
			h.events = append(h.events, znode.Change{Kind: znode.ChangeKind(kind), Path: path})
		case code != 0:
			return nil, znode.Error(code)
		default:
			return r, nil
		}
	}
}

func (h *hand) try(q jute.Fields) error {
	_, err := h.ask(q)
	return err
}

// heard returns the events of all that is committed, since the last call, as in "+/a ~/a */ -/a".
func (h *hand) heard() string {
	h.s.NoError(h.try(request(jute.Sync).Text("/")))
	var all []string
	for _, e := range h.events {
		all = append(all, string(" +-~*"[e.Kind])+e.Path)
	}
	h.events = nil
	return strings.Join(all, " ")
}
