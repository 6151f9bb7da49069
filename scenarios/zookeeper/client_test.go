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

// A scenario is a cluster with ZooKeeper listeners, in virtual time. At first node 1 is the active coordinator.
type scenario struct {
	*require.Assertions
	t *testing.T
	c *brokertest.C
}

const timeout = 4 * time.Second // the session timeout

var open = zk.WorldACL(zk.PermAll)

func runScenario(t *testing.T, f func(s *scenario), opts ...brokersim.Option) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, append([]brokersim.Option{brokersim.ZooKeeper(0), brokersim.Brokers(1)}, opts...)...)
		f(&scenario{require.New(t), t, c})
	})
}

func (s *scenario) node(id int32) *brokersim.Node { return s.c.Coordinator().Node(id) }

// connect returns a client that has a session, and tries these nodes in turn.
func (s *scenario) connect(nodes ...int32) *zk.Conn {
	var addrs []string
	for _, id := range nodes {
		addrs = append(addrs, s.c.ZooKeeperAddrs()[id-1])
	}
	conn, _, err := gozk.Connect(s.c, addrs, timeout)
	s.NoError(err)
	s.t.Cleanup(conn.Close)
	s.awaitSync(conn)
	return conn
}

// awaitSync waits until a sync succeeds, after which the client sees every committed write.
func (s *scenario) awaitSync(conn *zk.Conn) {
	s.Eventually(func() bool { _, err := conn.Sync("/"); return err == nil }, time.Minute, 50*time.Millisecond)
}

func (s *scenario) create(conn *zk.Conn, path, data string, flags int32) string {
	path, err := conn.Create(path, []byte(data), flags, open)
	s.NoError(err)
	return path
}

func (s *scenario) get(conn *zk.Conn, path string) string {
	data, _, err := conn.Get(path)
	s.NoError(err, path)
	return string(data)
}

func (s *scenario) children(conn *zk.Conn, path string) []string {
	names, _, err := conn.Children(path)
	s.NoError(err, path)
	return names
}

func (s *scenario) exists(conn *zk.Conn, path string) bool {
	is, _, err := conn.Exists(path)
	s.NoError(err, path)
	return is
}

func (s *scenario) awaitWatch(watch <-chan zk.Event) zk.EventType {
	select {
	case e := <-watch:
		return e.Type
	case <-time.After(time.Minute):
		s.FailNow("the watch does not fire")
		return 0
	}
}

// A rawClient sends individual ZooKeeper requests, and exposes the order of responses and watch events.
type rawClient struct {
	s *scenario
	net.Conn
	session znode.Session
	events  []znode.Change
}

func (s *scenario) dial(node int32) *rawClient {
	conn, err := s.c.Dial(s.t.Context(), "tcp", s.c.ZooKeeperAddrs()[node-1])
	s.NoError(err)
	s.t.Cleanup(func() { conn.Close() })
	return &rawClient{s: s, Conn: conn}
}

func connectRequest(seen int64, with znode.Session) jute.Fields {
	return jute.Fields{}.Int(0).Long(seen).Int(int32(timeout.Milliseconds())).Long(with.ID).Buffer(with.Password[:])
}

// rawClient connects to a node and resumes the session with, or opens a new one if with is the zero Session.
func (s *scenario) rawClient(node int32, with znode.Session) *rawClient {
	h := s.dial(node)
	h.send(connectRequest(0, with))
	frame, err := jute.ReadFrame(h)
	s.NoError(err)
	r := jute.NewReader(frame)
	_, _, h.session.ID = r.Int(), r.Int(), r.Long()
	copy(h.session.Password[:], r.Buffer())
	return h
}

func (c *rawClient) send(message jute.Fields) { _, _ = c.Write(jute.Fields{}.Buffer(message)) }

func request(code jute.OpCode) jute.Fields { return jute.Fields{}.Int(1).Int(int32(code)) }

func creation(path string, mode znode.Mode) jute.Fields {
	return request(jute.Create).Text(path).Buffer(nil).ACL(znode.MayAll).Int(int32(mode))
}

// ask sends a request and returns the response's body or error. It returns net.ErrClosed if the connection closes.
func (c *rawClient) ask(q jute.Fields) (*jute.Reader, error) {
	c.send(q)
	for {
		frame, err := jute.ReadFrame(c)
		if err != nil {
			return nil, net.ErrClosed
		}
		r := jute.NewReader(frame)
		switch xid, _, code := r.Int(), r.Long(), r.Int(); {
		case xid == -1:
			kind, _, path := r.Int(), r.Int(), r.Text()
			c.events = append(c.events, znode.Change{Kind: znode.ChangeKind(kind), Path: path})
		case code != 0:
			return nil, znode.Error(code)
		default:
			return r, nil
		}
	}
}

func (c *rawClient) try(q jute.Fields) error {
	_, err := c.ask(q)
	return err
}

// takeEvents syncs, and returns the watch events since the last call in the form "+/a ~/a */ -/a": created, data
// changed, children changed, deleted.
func (c *rawClient) takeEvents() string {
	c.s.NoError(c.try(request(jute.Sync).Text("/")))
	var all []string
	for _, e := range c.events {
		all = append(all, string(" +-~*"[e.Kind])+e.Path)
	}
	c.events = nil
	return strings.Join(all, " ")
}
