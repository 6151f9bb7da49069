package zookeeper

import (
	"net"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/coordinator/znode"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/zookeeper/jute"
)

// The node that a lock holder is connected to dies, whether or not it is the active one. The session and its lock
// survive.
func TestSessionOutlivesItsNode(t *testing.T) {
	for dies := int32(1); dies <= 2; dies++ {
		for _, end := range []func(*brokersim.Node) error{(*brokersim.Node).Kill, (*brokersim.Node).PowerOff} {
			runScenario(t, func(s *scenario) {
				holder, other := s.connect(dies, 3), s.connect(3)
				session := holder.SessionID()
				s.NoError(zk.NewLock(holder, "/lock", open).Lock())
				_, _, missed, err := holder.ExistsW("/meanwhile")
				s.NoError(err)
				_, _, later, err := holder.GetW("/lock")
				s.NoError(err)

				s.NoError(end(s.node(dies)))
				s.awaitSync(other)
				s.create(other, "/meanwhile", "", 0)
				s.Equal(zk.EventNodeCreated, s.awaitWatch(missed))
				time.Sleep(2 * timeout)
				s.Equal(session, holder.SessionID())
				s.Len(s.children(other, "/lock"), 1)
				s.Empty(later)
				_, err = other.Set("/lock", nil, -1)
				s.NoError(err)
				s.Equal(zk.EventNodeDataChanged, s.awaitWatch(later))
			})
		}
	}
}

func TestSilentClientLosesItsEphemerals(t *testing.T) {
	runScenario(t, func(s *scenario) {
		silent, other := s.connect(2), s.connect(3)
		for _, parent := range []string{"/a", "/b"} {
			s.create(silent, parent, "", 0)
			s.create(silent, parent+"/mine", "", zk.FlagEphemeral)
		}
		_, _, own, err := silent.GetW("/a")
		s.NoError(err)
		s.awaitSync(other)
		_, _, gone, err := other.ExistsW("/a/mine")
		s.NoError(err)

		cut, since := s.c.Net().Cut([]brokersim.End{brokersim.Clients}, []brokersim.End{brokersim.Q(2)}), time.Now()
		s.Equal(zk.EventNodeDeleted, s.awaitWatch(gone))
		s.InDelta(timeout.Seconds(), time.Since(since).Seconds(), 0.4)
		_, a, _ := other.Exists("/a")
		_, b, _ := other.Exists("/b")
		s.Equal(a.Pzxid, b.Pzxid, "in one entry")
		s.Equal(1, clustertest.Count(s.t, s.c, event.ZooKeeperSessionExpired))
		cut.Heal()
		s.ErrorIs((<-own).Err, zk.ErrSessionExpired)
	})
}

func TestSlowActiveNodeExpiresNobody(t *testing.T) {
	for _, nodes := range [][]int32{{1}, {2, 3}} {
		runScenario(t, func(s *scenario) {
			conn := s.connect(nodes...)
			s.create(conn, "/mine", "", zk.FlagEphemeral)
			s.node(1).Pause()
			time.Sleep(2 * timeout)
			s.node(1).Resume()
			time.Sleep(2 * timeout)
			s.True(s.exists(conn, "/mine"))
		}, brokersim.Coordinators(2*len(nodes)-1))
	}
}

// withAndWithoutGuard runs a scenario twice. It must report a violation without the guard, and none with it.
func withAndWithoutGuard(t *testing.T, by guard.Guard, f func(s *scenario) (bad bool)) {
	runScenario(t, func(s *scenario) { s.False(f(s)) })
	defer by.Remove()()
	runScenario(t, func(s *scenario) { s.True(f(s), "without m%d %s", by, by) })
}

// A write is in flight to the active node when its client reconnects to another node. The write must not take effect
// afterwards, because the client may already have seen that it did not happen.
func TestOldConnectionCannotWrite(t *testing.T) {
	withAndWithoutGuard(t, guard.NewestConnection, func(s *scenario) (happens bool) {
		old := s.rawClient(2, znode.Session{})
		s.NoError(old.try(request(jute.Ping)))
		held := s.c.Net().Intercept([]brokersim.End{brokersim.Q(2)}, []brokersim.End{brokersim.Q(1)}, kmsg.Envelope.Int16(), brokersim.HoldRequest)
		old.send(creation("/late", znode.Persistent))
		time.Sleep(time.Millisecond)
		moved := s.rawClient(3, old.session)
		s.Equal(old.session, moved.session)
		s.ErrorIs(old.try(request(jute.Ping)), net.ErrClosed)
		held.Heal()
		time.Sleep(time.Millisecond)
		return moved.try(request(jute.Exists).Text("/late").Bool(false)) == nil
	})
}

// A node is cut off from the other nodes, but not from a lock holder. The holder must be disconnected before another
// client gets the lock.
func TestIsolatedNode_DisconnectsLockHolderFirst(t *testing.T) {
	withAndWithoutGuard(t, guard.TouchSessionFirst, func(s *scenario) (twoHolders bool) {
		holder, next := s.connect(2), s.connect(3)
		s.NoError(zk.NewLock(holder, "/lock", open).Lock())
		s.node(2).Isolate()
		s.NoError(zk.NewLock(next, "/lock", open).Lock())
		return holder.State() == zk.StateHasSession
	})
}

// All nodes lose power, with and without snapshots. One node has missed so many entries that it is sent a snapshot.
func TestZnodesSurviveTheRestartOfAll(t *testing.T) {
	for _, every := range []int{16, 8192} {
		runScenario(t, func(s *scenario) {
			conn := s.connect(1, 2, 3)
			s.create(conn, "/mine", "me", zk.FlagEphemeral)
			s.create(conn, "/queue", "", 0)
			s.NoError(s.node(3).Kill())
			for range 150 {
				s.NoError(conn.Delete(s.create(conn, "/queue/n-", "", zk.FlagSequence), 0))
			}
			_, before, _ := conn.Get("/queue")
			time.Sleep(3 * time.Second)
			s.NoError(s.node(1).PowerOff())
			s.NoError(s.node(2).PowerOff())
			time.Sleep(2 * timeout)
			for _, n := range s.c.Coordinator().Nodes() {
				s.NoError(n.Start())
			}
			time.Sleep(2 * timeout)
			late := s.connect(3)
			_, after, _ := late.Get("/queue")
			s.Equal(before, after)
			s.Equal("me", s.get(late, "/mine"))
			s.Equal("/queue/n-0000000150", s.create(conn, "/queue/n-", "", zk.FlagSequence))
			conn.Close()
			s.awaitSync(late)
			s.False(s.exists(late, "/mine"))
		}, brokersim.SnapshotEvery(every))
	}
}

// The next cluster in a data directory has the znodes, even if a cluster without ZooKeeper listeners ran in between.
func TestZnodesAreInTheDataDir(t *testing.T) {
	dir, often := brokersim.DataDir(t.TempDir()), brokersim.SnapshotEvery(2)
	runScenario(t, func(s *scenario) {
		s.create(s.connect(2), "/kept", "here", 0)
		s.NoError(s.rawClient(1, znode.Session{}).try(creation("/orphan", znode.Ephemeral)))
	}, dir)
	brokertest.Virtual(t, func(t *testing.T) {
		require.Empty(t, brokertest.Start(t, dir, often, brokersim.Brokers(1)).ZooKeeperAddrs())
		time.Sleep(3 * time.Second)
	})
	runScenario(t, func(s *scenario) {
		conn := s.connect(3)
		s.Equal("here", s.get(conn, "/kept"))
		_, _, gone, err := conn.GetW("/orphan")
		s.NoError(err)
		s.Equal(zk.EventNodeDeleted, s.awaitWatch(gone))
	}, dir)
}
