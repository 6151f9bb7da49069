package zookeeper

import (
	"fmt"
	"net"
	"runtime"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/clients/gozk"
	"github.com/brokersim/brokersim/coordinator/znode"
	"github.com/brokersim/brokersim/zookeeper/jute"
)

// A client relies on its locks for two thirds of its session timeout after any response, however slow that response was.
// The session must not expire within that time.
func TestSlowResponse_StillExtendsSession(t *testing.T) {
	runScenario(t, func(s *scenario) {
		holder, other := s.rawClient(2, znode.Session{}), s.connect(3)
		s.NoError(holder.try(request(jute.Ping)))
		held := s.c.Net().Intercept([]brokersim.End{brokersim.Q(2)}, []brokersim.End{brokersim.Q(1)}, kmsg.Envelope.Int16(), brokersim.HoldRequest)
		time.AfterFunc(timeout*6/10, func() { held.Heal() })
		s.NoError(holder.try(creation("/lock", znode.Ephemeral)))
		time.Sleep(timeout * 2 / 3)
		s.True(s.exists(other, "/lock"))
	})
}

// A client sends a request after its session has expired, to a node that has not applied the expiry yet. The node must
// not serve it.
func TestANodeThatIsBehindServesNoExpiredSession(t *testing.T) {
	runScenario(t, func(s *scenario) {
		sleeper, other := s.rawClient(2, znode.Session{}), s.connect(3)
		s.NoError(sleeper.try(creation("/lock", znode.Ephemeral)))
		defer s.node(2).Disk().Slow(0, timeout).Heal()
		time.Sleep(timeout + 700*time.Millisecond)
		s.False(s.exists(other, "/lock"))
		s.ErrorIs(sleeper.try(request(jute.Ping)), net.ErrClosed)
	})
}

// The lock holder's node is cut off, and believes that it is active for longer than the shortest session timeout. The
// holder must be disconnected before its lock is released.
func TestTheShortestSessionHasItsLockAloneInAnElection(t *testing.T) {
	runScenario(t, func(s *scenario) {
		holder, _, err := gozk.Connect(s.c, s.c.ZooKeeperAddrs()[:1], 400*time.Millisecond)
		s.NoError(err)
		defer holder.Close()
		other := s.connect(2, 3)
		s.create(holder, "/lock", "", zk.FlagEphemeral)
		time.Sleep(time.Second)
		_, _, gone, err := other.GetW("/lock")
		s.NoError(err)
		s.node(1).Isolate()
		s.Equal(zk.EventNodeDeleted, s.awaitWatch(gone))
		s.NotEqual(zk.StateHasSession, holder.State())
	})
}

// A node applies no entries while it serves a read. So the cost of a MultiRead must be proportional to its length plus
// the cluster's size, not to their product.
func TestALongReadComputesEachZnodeOnce(t *testing.T) {
	const partitions, parts = 200, 1000
	runScenario(t, func(s *scenario) {
		h, q := s.rawClient(2, znode.Session{}), request(jute.MultiRead)
		for i := range parts {
			path := []string{"/brokers/topics/orders", "/brokers/topics/orders/partitions", fmt.Sprint("/config/brokers/", i)}[i%3]
			q = q.Part(jute.GetData, 0).Text(path).Bool(false)
		}
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		s.NoError(h.try(q.End()))
		runtime.ReadMemStats(&after)
		s.Less(int(after.Mallocs-before.Mallocs), 50*(parts+partitions))
	}, brokersim.Topic("orders", partitions, 1))
}
