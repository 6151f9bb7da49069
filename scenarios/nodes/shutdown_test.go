package nodes

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

// Brokers are shut down one after the other with a client at work. The leadership moves
// before the process ends, so the client does not have to wait until a death is noticed.
func TestControlledShutdownUnderLoad(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Topic("orders", 1, 3, "min.insync.replicas=2"))
		l := clustertest.StartLoad(t, c)
		for range 4 {
			old := c.Leader("orders", 0)
			since := c.Snapshot().Seq
			time.Sleep(300 * time.Millisecond)
			require.NoError(t, old.Stop())
			order := map[event.Kind]uint64{}
			for e := range c.Events(t.Context(), since) {
				if _, known := order[e.Kind]; !known {
					order[e.Kind] = e.Seq
				}
				if e.Kind == event.BrokerStopped {
					break
				}
			}
			require.Contains(t, order, event.LeaderElected)
			require.Less(t, order[event.BrokerShuttingDown], order[event.LeaderElected])
			require.Less(t, order[event.LeaderElected], order[event.BrokerStopped])
			require.NotContains(t, order, event.BrokerGone)
			require.NotContains(t, order, event.SessionExpired)
			time.Sleep(300 * time.Millisecond)
			require.NoError(t, old.Start())
			c.Must(brokersim.FullISR())
		}
		l.Stop()
		require.Empty(t, l.Failed)
		require.Less(t, l.Slowest, 200*time.Millisecond, "a fraction of a session")
		l.RequireAckedKept(t)
	})
}

// All brokers are stopped, and all are started again. Each of them left in an
// orderly way, so no election is unclean and nothing is lost.
func TestEverybodyStopsAndStarts(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Topic("orders", 1, 3, "min.insync.replicas=2"))
		l := clustertest.StartLoad(t, c)
		time.Sleep(200 * time.Millisecond)
		l.Stop()
		for _, b := range c.Brokers() {
			require.NoError(t, b.Stop())
		}
		c.Must(brokersim.NoLeader("orders", 0))
		for _, b := range c.Brokers() {
			require.NoError(t, b.Start())
			time.Sleep(2 * time.Second)
		}
		c.Must(brokersim.FullISR())
		require.Empty(t, clustertest.UncleanElections(t, c))
		l.RequireAckedKept(t)
	})
}

// Everything restarts: every broker and every coordinator node.
func TestEverythingRestarts(t *testing.T) {
	for name, end := range map[string]struct {
		broker func(*brokersim.Broker) error
		node   func(*brokersim.Node) error
		clean  bool
	}{
		"killed":      {(*brokersim.Broker).Kill, (*brokersim.Node).Kill, true},
		"powered off": {(*brokersim.Broker).PowerOff, (*brokersim.Node).PowerOff, false},
	} {
		t.Run(name, func(t *testing.T) {
			brokertest.Virtual(t, func(t *testing.T) {
				c := brokertest.Start(t, brokersim.SnapshotEvery(64),
					brokersim.Topic("orders", 1, 3, "min.insync.replicas=2", "flush.messages=1"))
				l := clustertest.StartLoad(t, c)
				time.Sleep(200 * time.Millisecond)
				l.Stop()
				for _, b := range c.Brokers() {
					require.NoError(t, end.broker(b))
				}
				for _, n := range c.Coordinator().Nodes() {
					require.NoError(t, end.node(n))
				}
				time.Sleep(time.Minute)
				for _, n := range c.Coordinator().Nodes() {
					require.NoError(t, n.Start())
				}
				for _, b := range c.Brokers() {
					require.NoError(t, b.Start())
				}
				c.Must(brokersim.FullISR())
				require.Equal(t, end.clean, len(clustertest.UncleanElections(t, c)) == 0)
				l.RequireAckedKept(t) // every record was synced before its ack
			})
		})
	}
}
