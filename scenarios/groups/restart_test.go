package groups

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/metadata"
)

// withOneBroker runs f with a cluster whose only broker coordinates every group, also after a restart.
func withOneBroker(t *testing.T, f func(s *groupScenario, admin *kadm.Client), opts ...brokersim.Option) {
	clustertest.NeedVirtualClients(t)
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, append([]brokersim.Option{
			brokersim.Brokers(1), brokersim.Topic("orders", 1, 1),
			brokersim.BrokerConfig("offsets.topic.num.partitions=1", "transaction.state.log.num.partitions=1"),
		}, opts...)...)
		s := &groupScenario{t: t, c: c, home: c.Broker(1), admin: clustertest.Client(t, c, kgo.MaxVersions(kversion.V3_5_0()))}
		clustertest.Produce(t, clustertest.Producer(t, c), "0", "1", "2", "3", "4")
		admin := kadm.NewClient(s.admin)
		require.NoError(t, admin.FindGroupCoordinators(t.Context(), "billing").Error())
		f(s, admin)
	})
}

func (s *groupScenario) restart() {
	s.t.Helper()
	require.NoError(s.t, s.home.Stop())
	require.NoError(s.t, s.home.Start())
}

// requireState checks the state of the group "billing" in DescribeGroups, in ListGroups and in the snapshot.
func (s *groupScenario) requireState(want string) {
	s.t.Helper()
	admin := kadm.NewClient(s.admin)
	described, err := admin.DescribeGroups(s.t.Context(), "billing")
	require.NoError(s.t, err)
	require.Equal(s.t, want, described["billing"].State)
	listed, err := admin.ListGroups(s.t.Context())
	require.NoError(s.t, err)
	inSnapshot, _ := s.c.Snapshot().Group("billing")
	if want == "Dead" {
		want = ""
	}
	require.Equal(s.t, want, listed["billing"].State)
	require.Equal(s.t, want, inSnapshot.State)
}

// A restarted broker replays many metadata entries at once. It must still know the metadata offset of the
// group's last change, because the deletion is a compare-and-set on that offset.
func TestGroup_DeletedAfterItsCoordinatorRestarted(t *testing.T) {
	for name, remove := range map[string]func(*groupScenario, *kadm.Client){
		"by request": func(s *groupScenario, admin *kadm.Client) {
			_, err := admin.DeleteGroup(s.t.Context(), "billing")
			require.NoError(s.t, err)
		},
		"by expiry": func(*groupScenario, *kadm.Client) { time.Sleep(80 * time.Second) },
	} {
		t.Run(name, func(t *testing.T) {
			withOneBroker(t, func(s *groupScenario, admin *kadm.Client) {
				a := s.rawClient()
				a.joinAndCommit(s.home, 5)
				require.NoError(s.t, a.leave(s.home))
				s.restart()
				remove(s, admin)
				s.requireState("Dead")
			}, brokersim.BrokerConfig("offsets.retention.minutes=1", "offsets.retention.check.interval.ms=10000"))
		})
	}
}

// A restarted broker leads nothing until it is unfenced. A client that asks earlier must not get an empty list.
func TestListGroups_BeforeARestartedBrokerIsUnfenced(t *testing.T) {
	withOneBroker(t, func(s *groupScenario, admin *kadm.Client) {
		commitAsAdmin(s.t, admin, "billing", "orders", 5)
		require.NoError(s.t, s.home.Stop())
		heartbeats := s.intercept(s.home, kmsg.BrokerHeartbeat, brokersim.HoldRequest)
		require.NoError(s.t, s.home.Start())
		defer time.AfterFunc(100*time.Millisecond, heartbeats.Heal).Stop()
		listed, err := kadm.NewClient(clustertest.Client(s.t, s.c)).ListGroups(s.t.Context())
		require.NoError(s.t, err)
		require.Equal(s.t, []string{"billing"}, listed.Groups())
	})
}

// A restarted broker numbers its forwarded requests from 1 again. The active coordinator must not take them for
// copies of those of the previous process.
func TestForwardedRequests_TakeEffectAfterARestart(t *testing.T) {
	withOneBroker(t, func(s *groupScenario, admin *kadm.Client) {
		for range 3 {
			for range metadata.ForwardingSlots {
				_, err := admin.CreateTopic(s.t.Context(), 1, 1, nil, "other")
				require.NoError(s.t, err)
				require.NotEmpty(s.t, s.c.Partition("other", 0).Assigned)
				_, err = admin.DeleteTopic(s.t.Context(), "other")
				require.NoError(s.t, err)
			}
			s.restart()
		}
	})
}
