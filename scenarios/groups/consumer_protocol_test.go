package groups

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/clients/franz"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

// A workload is a producer that writes to the six partitions of orders, and the consumers of the group billing. The
// history of the group checks, when the test ends, that every record was delivered and no partition had two owners.
type workload struct {
	t            *testing.T
	c            *brokertest.C
	stopProducer func()
}

// inWorkload runs a test in virtual time, while records are produced. Afterwards the group must catch up.
func inWorkload(t *testing.T, test func(w *workload), opts ...brokersim.Option) {
	clustertest.NeedVirtualClients(t)
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, append(opts, brokersim.Topic("orders", 6, 3),
			brokersim.BrokerConfig("offsets.topic.num.partitions=1", "group.consumer.session.timeout.ms=12000"))...)
		producer, w := clustertest.Client(t, c, kgo.DefaultProduceTopic("orders")), &workload{t: t, c: c}
		w.stopProducer = inBackground(t, func(ctx context.Context) {
			for i := 0; ctx.Err() == nil; i++ {
				producer.ProduceSync(ctx, &kgo.Record{Key: fmt.Append(nil, i)})
				time.Sleep(100 * time.Millisecond)
			}
		})
		test(w)
		w.stopProducer()
		c.Must(c.CaughtUp("billing", "orders"))
	})
}

// inBackground runs f until stop is called or the test ends.
func inBackground(t *testing.T, f func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var wg sync.WaitGroup
	wg.Go(func() { f(ctx) })
	stop = func() { cancel(); wg.Wait() }
	t.Cleanup(stop)
	return stop
}

// consumer starts a member that connects through a link of its name, and returns the function that closes it.
func (w *workload) consumer(name string, opts ...kgo.Opt) (stop func()) {
	cl, err := kgo.NewClient(append(franz.Reach(w.c.Client(name), kgo.ClientID(name), kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"),
		kgo.AutoCommitInterval(200*time.Millisecond), kgo.GreedyAutoCommit(), kgo.HeartbeatInterval(500*time.Millisecond),
		// A member that commits nothing finds a new group coordinator only in a metadata refresh (docs/clients.md).
		kgo.MetadataMinAge(100*time.Millisecond), kgo.MetadataMaxAge(2*time.Second),
		kgo.FetchMaxWait(200*time.Millisecond), franz.ReportGroup(w.c.History("billing"), name)), opts...)...)
	require.NoError(w.t, err)
	return inBackground(w.t, func(ctx context.Context) {
		defer cl.Close()
		for ctx.Err() == nil {
			cl.PollFetches(ctx)
		}
	})
}

func (w *workload) group() brokersim.GroupState {
	g, _ := w.c.Snapshot().Group("billing")
	return g
}

func TestConsumerProtocol_AJoinMovesOnlyWhatItMust(t *testing.T) {
	inWorkload(t, func(w *workload) {
		w.consumer("ann", kgo.ServerSideBalancer())
		w.consumer("bob", kgo.ServerSideBalancer())
		w.c.Must(brokersim.GroupStable("billing", 2))
		before := w.group()
		require.Equal(w.t, []string{"consumer", "uniform", ""}, []string{before.Kind, before.Protocol, before.Leader})

		stop := w.consumer("cat", kgo.ServerSideBalancer())
		w.c.Must(brokersim.GroupStable("billing", 3))
		for i, m := range w.group().Members[:2] {
			require.Len(w.t, m.Owns["orders"], 2)
			require.Subset(w.t, before.Members[i].Owns["orders"], m.Owns["orders"])
		}
		stable := w.group().Generation
		time.Sleep(3 * time.Second)
		require.Equal(w.t, stable, w.group().Generation, "without a change no epoch moves")
		stop()
		w.c.Must(brokersim.GroupStable("billing", 2))
	})
}

func TestConsumerProtocol_RollingUpgradeAndBack(t *testing.T) {
	for name, balancer := range map[string]kgo.GroupBalancer{"eager": kgo.RangeBalancer(), "cooperative": kgo.CooperativeStickyBalancer()} {
		t.Run(name, func(t *testing.T) {
			inWorkload(t, func(w *workload) {
				names, stops := []string{"ann", "bob", "cat"}, map[string]func(){}
				for _, name := range names {
					stops[name] = w.consumer(name, kgo.Balancers(balancer))
				}
				w.c.Must(brokersim.GroupStable("billing", 3))
				for _, roll := range []struct {
					protocol kgo.Opt
					kinds    []string
				}{
					{kgo.ServerSideBalancer(), []string{"consumer", "consumer", "consumer"}},
					{kgo.Balancers(balancer), []string{"consumer", "consumer", "classic"}},
				} {
					for i, name := range names {
						stops[name]()
						stops[name] = w.consumer(name, roll.protocol)
						w.c.Must(brokersim.All(brokersim.GroupKind("billing", roll.kinds[i]), brokersim.GroupStable("billing", 3)))
						time.Sleep(time.Second)
					}
				}
				require.Equal(w.t, 2, clustertest.Count(w.t, w.c, event.GroupConverted))
				require.Zero(w.t, clustertest.Count(w.t, w.c, event.GroupMemberExpired))
			})
		})
	}
}

// Each fault hits while partitions are on their way to a third member.
func TestConsumerProtocol_FaultsDuringAMove(t *testing.T) {
	for name, fault := range map[string]func(w *workload) (members int){
		"the group coordinator dies":  func(w *workload) int { require.NoError(w.t, w.c.Broker(w.group().Broker).Kill()); return 3 },
		"the active coordinator dies": func(w *workload) int { require.NoError(w.t, w.c.Coordinator().Active().Kill()); return 3 },
		"the group coordinator is isolated": func(w *workload) int {
			w.c.Broker(w.group().Broker).Isolate()
			return 3
		},
		"the active coordinator is isolated": func(w *workload) int {
			w.c.Coordinator().Active().Isolate()
			return 3
		},
		"a member dies": func(w *workload) int { w.c.Client("ann").Kill(); return 2 },
	} {
		t.Run(name, func(t *testing.T) {
			inWorkload(t, func(w *workload) {
				w.consumer("ann", kgo.ServerSideBalancer())
				w.consumer("bob", kgo.ServerSideBalancer())
				w.c.Must(brokersim.GroupStable("billing", 2))
				time.Sleep(1200 * time.Millisecond) // until a moment between two heartbeats
				w.consumer("cat", kgo.ServerSideBalancer())
				w.c.Must(func(s brokersim.Snapshot) (bool, string) {
					g, _ := s.Group("billing")
					return g.State == "Reconciling" && len(g.Members) == 3, "the group to reconcile"
				})
				time.Sleep(50 * time.Millisecond) // until cat has the response to its first heartbeat
				require.Equal(w.t, "Reconciling", w.group().State)
				members := fault(w)
				w.c.Must(brokersim.GroupStable("billing", members))
				require.Equal(w.t, 3-members, clustertest.Count(w.t, w.c, event.GroupMemberExpired))
				w.c.Heal()
			})
		})
	}
}

func TestConsumerProtocol_KeepsConsumingWithoutAQuorum(t *testing.T) {
	inWorkload(t, func(w *workload) {
		w.consumer("ann", kgo.ServerSideBalancer())
		w.c.Must(brokersim.GroupStable("billing", 1))
		epoch := w.group().Generation
		for _, n := range w.c.Coordinator().Nodes() {
			require.NoError(w.t, n.Kill())
		}
		time.Sleep(13 * time.Second)
		w.stopProducer()
		w.c.Must(w.c.CaughtUp("billing", "orders"))
		for _, n := range w.c.Coordinator().Nodes() {
			require.NoError(w.t, n.Start())
		}
		time.Sleep(13 * time.Second)
		require.Equal(w.t, epoch, w.group().Generation)
	})
}

func TestConsumerProtocol_FollowsTopics(t *testing.T) {
	inWorkload(t, func(w *workload) {
		w.consumer("ann", kgo.ServerSideBalancer(), kgo.ConsumeRegex(), kgo.ConsumeTopics("^orders"))
		w.c.Must(brokersim.GroupStable("billing", 1))
		admin := kadm.NewClient(clustertest.Client(w.t, w.c))
		for _, topic := range []string{"orders-eu", "refunds"} {
			_, err := admin.CreateTopic(w.t.Context(), 1, 1, nil, topic)
			require.NoError(w.t, err)
		}
		w.c.Must(brokersim.OwnedBy("billing", "orders-eu", 0, "ann"))
		_, err := admin.CreatePartitions(w.t.Context(), 1, "orders-eu")
		require.NoError(w.t, err)
		w.c.Must(brokersim.OwnedBy("billing", "orders-eu", 1, "ann"))
		_, err = admin.DeleteTopic(w.t.Context(), "orders-eu")
		require.NoError(w.t, err)
		time.Sleep(2 * time.Second)
		w.c.Must(brokersim.GroupStable("billing", 1))
		require.Equal(w.t, map[string][]int32{"orders": {0, 1, 2, 3, 4, 5}}, w.group().Members[0].Owns)
	})
}

// With the feature off, franz-go falls back to the classic protocol.
func TestConsumerProtocol_NeedsItsFeature(t *testing.T) {
	inWorkload(t, func(w *workload) {
		w.consumer("ann", kgo.ServerSideBalancer())
		w.c.Must(brokersim.GroupStable("billing", 1))
		require.Equal(w.t, "classic", w.group().Kind)
	}, brokersim.Feature("group.version", 0))
}
