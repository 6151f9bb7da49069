package groups

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

// The first FindCoordinator request for a group creates __consumer_offsets. Kafka and Strict reject the request
// meanwhile; by default it waits.
func TestFirstFindCoordinatorCreatesTheOffsetsTopic(t *testing.T) {
	for name, c := range map[string]struct {
		opts []brokersim.Option
		want []error
	}{
		"waits":                            {nil, []error{nil, nil}},
		"Strict rejects the first request": {[]brokersim.Option{brokersim.Strict()}, []error{kerr.CoordinatorNotAvailable, nil}},
	} {
		t.Run(name, func(t *testing.T) {
			brokertest.Virtual(t, func(t *testing.T) {
				s := &groupScenario{t: t, c: brokertest.Start(t, c.opts...)}
				for _, want := range c.want {
					find := kmsg.NewPtrFindCoordinatorRequest()
					find.CoordinatorKeys = []string{"billing"}
					response, err := s.rawClient().request(s.c.Broker(1), find)
					require.NoError(t, err)
					require.Equal(t, want, kerr.ErrorForCode(response.(*kmsg.FindCoordinatorResponse).Coordinators[0].ErrorCode))
				}
			})
		})
	}
}

// The new group coordinator cannot finish loading, because it cannot reach the other replicas. With Strict it returns
// COORDINATOR_LOAD_IN_PROGRESS immediately, as Kafka does.
func TestABrokerThatIsLoading(t *testing.T) {
	for name, c := range map[string]struct {
		opts []brokersim.Option
		wait time.Duration
	}{
		"the default waits briefly": {nil, 250 * time.Millisecond},
		"Strict":                    {[]brokersim.Option{brokersim.Strict()}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			brokertest.Virtual(t, func(t *testing.T) {
				s := newGroupScenario(t, c.opts...)
				a := s.rawClient()
				a.joinAndCommit(s.home, 5)
				alone := s.cutOff(s.next)
				s.elect()
				began := time.Now()
				require.Equal(t, kerr.CoordinatorLoadInProgress, a.join(s.next))
				require.InDelta(t, c.wait, time.Since(began), float64(50*time.Millisecond))
				alone.Heal()
				require.EqualValues(t, 5, a.awaitCommitted(s.next))
			})
		})
	}
}

// A strict cluster of one broker has no groups, because __consumer_offsets cannot have three replicas.
// An event says so once.
func TestTooFewBrokersForGroups(t *testing.T) {
	for name, c := range map[string]struct {
		opts []brokersim.Option
		want error
	}{
		"the default caps the replication factor": {nil, nil},
		"Strict": {[]brokersim.Option{brokersim.Strict()}, kerr.CoordinatorNotAvailable},
		"Strict with replication factor 1": {
			[]brokersim.Option{brokersim.Strict(), brokersim.BrokerConfig("offsets.topic.replication.factor=1")}, nil,
		},
	} {
		t.Run(name, func(t *testing.T) {
			brokertest.Virtual(t, func(t *testing.T) {
				s := &groupScenario{t: t, c: brokertest.Start(t, append(c.opts, brokersim.Brokers(1))...)}
				var last error
				for range 3 { // Kafka refuses the first one in any case
					find := kmsg.NewPtrFindCoordinatorRequest()
					find.CoordinatorKeys = []string{"billing"}
					response, err := s.rawClient().request(s.c.Broker(1), find)
					require.NoError(t, err)
					last = kerr.ErrorForCode(response.(*kmsg.FindCoordinatorResponse).Coordinators[0].ErrorCode)
				}
				require.Equal(t, c.want, last)
				said := 0
				ctx, stop := context.WithTimeout(t.Context(), time.Second)
				defer stop()
				for e := range s.c.Events(ctx, 0) {
					if e.Kind == event.GroupsWait {
						said++
						require.Contains(t, event.Narrate(e), "offsets.topic.replication.factor")
					}
				}
				require.Equal(t, c.want != nil, said == 1, "said %d times", said)
			})
		})
	}
}

// A strict group stays Stable until it matches its pattern again.
func TestStrict_GroupStableWaitsForTheTopicsOfAPattern(t *testing.T) {
	inWorkload(t, func(w *workload) {
		w.consumer("ann", kgo.ServerSideBalancer(), kgo.ConsumeRegex(), kgo.ConsumeTopics("^orders"))
		w.c.Must(brokersim.GroupStable("billing", 1))
		require.Len(w.t, w.group().Members[0].Owns["orders"], 6)
		w.c.CreateTopic("orders-eu", 1, 3)
		w.c.Must(brokersim.GroupStable("billing", 1))
		require.Len(w.t, w.group().Members[0].Owns["orders-eu"], 1)
	}, brokersim.Strict())
}

// A strict group stays Stable until a heartbeat finds the new partition, which brokertest must not report.
func TestStrict_ATestMayEndBeforeAGroupNoticesANewPartition(t *testing.T) {
	clustertest.NeedVirtualClients(t)
	brokertest.Virtual(t, func(t *testing.T) {
		s := &groupScenario{t: t, c: brokertest.Start(t, brokersim.Strict(), brokersim.Topic("orders", 1, 3), brokersim.BrokerConfig("offsets.topic.num.partitions=1"))}
		admin := kadm.NewClient(clustertest.Client(t, s.c))
		var home kadm.FindCoordinatorResponses
		require.NoError(t, retry(func() error {
			home = admin.FindGroupCoordinators(t.Context(), "billing")
			return home.Error()
		}))
		ann := s.rawMember("ann")
		require.NoError(t, retry(func() error { return ann.beat(s.c.Broker(home["billing"].NodeID)) }))
		_, err := admin.CreatePartitions(t.Context(), 1, "orders")
		require.NoError(t, err)
		s.c.Must(brokersim.FullISR())
		g, _ := s.c.Snapshot().Group("billing")
		require.Equal(t, []any{"Stable", []int32{0}}, []any{g.State, g.Members[0].Owns["orders"]})
	})
}
