package groups

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/metadata"
)

// __consumer_offsets inherits the brokers' min.insync.replicas. With 1, Kafka's default, a group keeps working on the
// last broker, whether or not that broker was its coordinator. With 2, it waits for a second replica.
func TestGroupWithOneReplicaLeftObeysMinISR(t *testing.T) {
	home := func(s *groupScenario) *brokersim.Broker { return s.home }
	third := func(s *groupScenario) *brokersim.Broker { return s.third }
	for name, c := range map[string]struct {
		minISR int
		left   func(*groupScenario) *brokersim.Broker
		want   error
	}{
		"min ISR 1, the group coordinator is left": {1, home, nil},
		"min ISR 1, another broker is left":        {1, third, nil},
		"min ISR 2, the group coordinator is left": {2, home, kerr.CoordinatorNotAvailable},
		"min ISR 2, another broker is left":        {2, third, kerr.CoordinatorLoadInProgress},
	} {
		t.Run(name, func(t *testing.T) {
			brokertest.Virtual(t, func(t *testing.T) {
				s := newGroupScenario(t, brokersim.BrokerConfig(fmt.Sprint("min.insync.replicas=", c.minISR)))
				require.Equal(t, c.minISR, s.c.Partition(metadata.OffsetsTopic, 0).MinISR)
				a, last := s.rawClient(), c.left(s)
				a.joinAndCommit(s.home, 5)
				s.c.Must(brokersim.CommittedOffset("billing", "orders", 0, 5))
				for _, b := range s.c.Brokers() {
					if b != last {
						require.NoError(t, b.Kill())
					}
				}
				s.c.Must(brokersim.LedBy(metadata.OffsetsTopic, 0, last.ID()))
				require.Equal(t, c.want, retryUnless(c.want, func() error { return a.commit(last, 1, 7) }))
				if c.want == nil {
					require.EqualValues(t, 7, a.awaitCommitted(last))
					require.Empty(t, waitEvents(s))
				} else {
					require.Equal(t, c.want, a.commit(last, 1, 7))
					require.Equal(t, []string{"the groups of __consumer_offsets-0 wait: 1 replica is in sync, and min.insync.replicas is 2"}, waitEvents(s))
				}
			})
		})
	}
}

// retryUnless is like retry, but also stops at the expected error.
func retryUnless(expected error, ask func() error) (err error) {
	_ = retry(func() error {
		if err = ask(); err == expected {
			return nil
		}
		return err
	})
	return err
}

// waitEvents returns the narration of the GroupsWait events so far.
func waitEvents(s *groupScenario) (told []string) {
	for _, e := range clustertest.Events(s.t, s.c) {
		if e.Kind == event.GroupsWait {
			told = append(told, event.Narrate(e))
		}
	}
	return told
}

// A GroupsWait event is reported once for each outage, and only for groups that receive a request during it.
func TestGroupsWaitEvent_OncePerOutage(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		s := &groupScenario{t: t, c: brokertest.Start(t, brokersim.Topic("orders", 1, 3), brokersim.BrokerConfig("min.insync.replicas=2"))}
		clustertest.Produce(t, clustertest.Producer(t, s.c), "0", "1")
		a, admin := s.rawClient(), kadm.NewClient(s.rawClient().cl)
		found := admin.FindGroupCoordinators(t.Context(), "billing")
		require.NoError(t, found.Error())
		home := s.c.Broker(found["billing"].NodeID)
		require.NoError(t, retry(func() error { return a.commit(home, -1, 1) }))
		for outage := range 2 {
			for _, b := range s.c.Brokers() {
				if b != home {
					require.NoError(t, b.Kill())
				}
			}
			time.Sleep(5 * time.Second)
			require.Len(t, waitEvents(s), outage, "nobody has asked")
			for range 3 {
				require.Error(t, a.commit(home, -1, 2))
			}
			require.Len(t, waitEvents(s), outage+1)
			for _, b := range s.c.Brokers() {
				if b != home {
					require.NoError(t, b.Start())
				}
			}
			s.c.Must(brokersim.FullISR())
			require.NoError(t, retry(func() error { return a.commit(home, -1, 2) }))
		}
	})
}

// The new group coordinator is cut off from the other replicas, which are still in the ISR, so it cannot finish loading.
func TestGroupsThatWaitForTheirNewBroker(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		s := newGroupScenario(t)
		a := s.rawClient()
		a.joinAndCommit(s.home, 5)
		alone := s.cutOff(s.next)
		s.elect()
		for range 2 {
			require.Equal(t, kerr.CoordinatorLoadInProgress, a.join(s.next))
		}
		alone.Heal()
		told := waitEvents(s)
		require.Len(t, told, 1)
		require.Contains(t, told[0], "is not on all replicas that are in sync")
		require.EqualValues(t, 5, a.awaitCommitted(s.next))
	})
}

// A commit waits for replicas that are cut off but still in the ISR. Kafka returns the previous offset meanwhile. In
// brokersim, OffsetFetch waits too and finally fails with NOT_COORDINATOR, so that no consumer starts from an offset
// that the commit may overwrite.
func TestOffsetFetchWaitsForACommitThatIsUnderWay(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		s := newGroupScenario(t)
		a, b := s.rawClient(), s.rawClient()
		a.joinAndCommit(s.home, 5)
		alone := s.cutOff(s.home)
		committed := a.startCommit(s.home, 1, 7)
		time.Sleep(10 * time.Millisecond)
		began := time.Now()
		_, err := b.committed(s.home)
		require.Equal(t, kerr.NotCoordinator, err)
		require.InDelta(t, 5*time.Second, time.Since(began), float64(100*time.Millisecond))
		require.Equal(t, kerr.CoordinatorNotAvailable, <-committed)
		alone.Heal()
		require.EqualValues(t, 7, b.awaitCommitted(s.home))
	})
}
