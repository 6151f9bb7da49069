package growth

import (
	"errors"
	"fmt"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

func TestInvalidClusterChangesAreRejected(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := start(t, brokersim.Topic("lonely", 1, 1), brokersim.Topic("orders", 1, 3))
		b, began := c.Leader("lonely", 0), time.Now()
		err := b.Decommission()
		require.ErrorIs(t, err, brokersim.ErrTooFewBrokers)
		require.ErrorContains(t, err, "orders-0 has 3 replicas")
		require.Equal(t, []int32{b.ID()}, c.Partition("lonely", 0).Assigned, "nothing has moved")
		require.ErrorIs(t, c.Reassign("orders", 0, 1, 9), kerr.InvalidReplicaAssignment)
		require.ErrorIs(t, c.Reassign("orders", 7, 1), kerr.UnknownTopicOrPartition)
		require.ErrorIs(t, c.Reassign("orders", 0), kerr.NoReassignmentInProgress)
		_, err = c.AddBroker(brokersim.InRack("\xff"))
		require.ErrorContains(t, err, "is not a valid rack name")
		require.NoError(t, b.Kill())
		require.ErrorContains(t, b.Decommission(), "the only replica of lonely-0")
		require.Less(t, time.Since(began), time.Second)
	})
}

func TestShrinkingToOneBroker(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := start(t, brokersim.Topic("orders", 3, 1))
		errs := make(chan error)
		for _, b := range c.Brokers() {
			go func() { errs <- b.Decommission() }()
		}
		require.ErrorIs(t, errors.Join(<-errs, <-errs, <-errs), brokersim.ErrTooFewBrokers)
		require.Len(t, ids(c), 1)
		var offsets kadm.Offsets
		offsets.AddOffset("orders", 0, 0, -1)
		require.NoError(t, kadm.NewClient(clustertest.Client(t, c)).CommitAllOffsets(t.Context(), "billing", offsets))
		require.EqualValues(t, 4, add(t, c).ID())
		c.CreateTopic("wide", 1, 2)
	})
}

func TestReplicasStaySpreadOverRacks(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := start(t, brokersim.Brokers(2), brokersim.Racks("a", "b"), brokersim.Topic("orders", 4, 2))
		for _, rack := range []string{"a", "b", "b"} {
			add(t, c, brokersim.InRack(rack))
		}
		require.NoError(t, c.Broker(2).Decommission())
		holds := map[int32]int{}
		for _, p := range c.Snapshot().Partitions {
			for _, id := range p.Assigned {
				holds[id]++
			}
		}
		require.Equal(t, map[int32]int{1: 4, 4: 2, 5: 2}, holds)
	})
}

func TestDecommissionGivesUpAndGoesOn(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := start(t, brokersim.Brokers(1), brokersim.Topic("orders", 1, 1))
		clustertest.Produce(t, clustertest.Producer(t, c), "kept")
		c.Broker(1).Isolate()
		add(t, c)
		require.ErrorContains(t, c.Broker(1).Decommission(), "orders-0 to move to [2]")
		c.Heal()
		require.NoError(t, c.Broker(1).Decommission())
		require.Equal(t, []string{"kept"}, clustertest.Consume(t, c, 1))
	})
}

// Close is called after a varying number of events while brokers are added and decommissioned. The synctest bubble
// detects leaked goroutines.
func TestCloseAmidChanges(t *testing.T) {
	for events := uint64(1); events < 30; events += 4 {
		brokertest.Virtual(t, func(t *testing.T) {
			c, err := brokersim.New(t.Context(), brokersim.InMemoryClients(), brokersim.Coordinators(1), brokersim.Topic("orders", 2, 2))
			require.NoError(t, err)
			until := c.Snapshot().Seq + events
			var operator sync.WaitGroup
			operator.Go(func() {
				var err error
				for err == nil {
					if _, err = c.AddBroker(); err == nil {
						err = c.Brokers()[0].Decommission()
					}
				}
				assert.ErrorIs(t, err, brokersim.ErrClosed)
			})
			for range c.Events(t.Context(), 0) {
				if c.Snapshot().Seq >= until {
					break
				}
			}
			require.NoError(t, c.Close())
			operator.Wait()
		})
	}
}

func TestPortsOfAnAddedBroker(t *testing.T) {
	port := clustertest.FreePorts(t, 4)
	at := func(i int) string { return fmt.Sprint("127.0.0.1:", port+i) }
	c := start(t, brokersim.Brokers(1), brokersim.Ports(port), brokersim.Listener("other", nil, "127.0.0.1"))
	squatter, err := net.Listen("tcp", at(3))
	require.NoError(t, err)
	_, err = c.AddBroker()
	require.NoError(t, squatter.Close())
	require.ErrorContains(t, err, "is taken")
	require.EqualValues(t, 2, add(t, c).ID())
	require.Equal(t, []string{at(0), at(2)}, c.Addrs())
	require.Equal(t, []string{at(1), at(3)}, c.AddrsOf("other"))
}

func TestIsolationHoldsAgainstAnAddedBroker(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := start(t, brokersim.Brokers(1))
		c.Coordinator().Node(1).Isolate()
		began := time.Now()
		time.AfterFunc(3*time.Second, c.Heal)
		time.AfterFunc(2*time.Second, func() {
			unheard, why := brokersim.Registered(2, brokersim.Unknown)(c.Snapshot())
			assert.True(t, unheard, why)
		})
		add(t, c)
		require.GreaterOrEqual(t, time.Since(began), 3*time.Second)
	})
}
