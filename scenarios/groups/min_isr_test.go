package groups

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

// needsAllReplicas puts __consumer_offsets below min ISR when one broker stops.
var needsAllReplicas = brokersim.BrokerConfig("min.insync.replicas=3", "share.coordinator.state.topic.num.partitions=1")

// stopFollower stops a follower of __consumer_offsets, and lets the group coordinator learn of that.
func (s *groupScenario) stopFollower() {
	require.NoError(s.t, s.third.Stop())
	time.Sleep(time.Second)
}

// stableMember returns the only member of a classic group that has no offsets.
func (s *groupScenario) stableMember(instance *string) *rawClient {
	m := s.rawClient()
	m.instance, m.rebalance = instance, time.Minute
	require.NoError(s.t, m.join(s.home))
	require.NoError(s.t, m.sync(s.home))
	return m
}

func (s *groupScenario) askCoordinator(req kmsg.Request) kmsg.Response {
	resp, err := s.rawClient().request(s.home, req)
	require.NoError(s.t, err)
	return resp
}

// storedChanges are the requests for which Kafka writes a group's record. prepare runs while all replicas are in sync.
var storedChanges = map[string]struct {
	want    error
	prepare func(s *groupScenario) (change func() error)
}{
	"a new classic group": {kerr.NotCoordinator, func(s *groupScenario) func() error {
		return func() error { return s.rawClient().join(s.home) }
	}},
	"the end of a rebalance": {kerr.NotCoordinator, func(s *groupScenario) func() error {
		m := s.stableMember(nil)
		return func() error {
			require.NoError(s.t, m.join(s.home))
			return m.sync(s.home)
		}
	}},
	"the restart of a static member": {kerr.NotCoordinator, func(s *groupScenario) func() error {
		m := s.stableMember(new("pod-0"))
		m.id = ""
		return func() error { return m.join(s.home) }
	}},
	"a new consumer group": {kerr.CoordinatorNotAvailable, func(s *groupScenario) func() error {
		return func() error { return s.rawMember("ann").beat(s.home) }
	}},
	"the removal of a consumer": {kerr.CoordinatorNotAvailable, func(s *groupScenario) func() error {
		m := s.rawMember("ann")
		require.NoError(s.t, m.beat(s.home))
		return func() error { return m.leave(s.home) }
	}},
	"a new share group": {kerr.CoordinatorNotAvailable, func(s *groupScenario) func() error {
		return func() error {
			req := &kmsg.ShareGroupHeartbeatRequest{GroupID: "billing", MemberID: "ann", SubscribedTopicNames: []string{"orders"}}
			return kerr.ErrorForCode(s.askCoordinator(req).(*kmsg.ShareGroupHeartbeatResponse).ErrorCode)
		}
	}},
	"a reset of a new share group": {kerr.CoordinatorNotAvailable, func(s *groupScenario) func() error {
		return func() error {
			req := &kmsg.AlterShareGroupOffsetsRequest{GroupID: "billing"}
			return kerr.ErrorForCode(s.askCoordinator(req).(*kmsg.AlterShareGroupOffsetsResponse).ErrorCode)
		}
	}},
	"the deletion of a group without offsets": {kerr.CoordinatorNotAvailable, func(s *groupScenario) func() error {
		require.NoError(s.t, s.stableMember(nil).leave(s.home))
		return func() error {
			req := &kmsg.DeleteGroupsRequest{Groups: []string{"billing"}}
			return kerr.ErrorForCode(s.askCoordinator(req).(*kmsg.DeleteGroupsResponse).Groups[0].ErrorCode)
		}
	}},
}

func TestMinISR_StrictRejectsWhatKafkaWouldStore(t *testing.T) {
	for name, c := range storedChanges {
		t.Run(name, func(t *testing.T) {
			brokertest.Virtual(t, func(t *testing.T) {
				s := newGroupScenario(t, brokersim.Strict(), needsAllReplicas)
				change := c.prepare(s)
				s.stopFollower()
				require.Equal(t, c.want, change())
				require.Equal(t, c.want, change())
				reports := 0
				for _, e := range clustertest.Events(t, s.c) {
					if e.Kind == event.GroupsWait {
						reports++
					}
				}
				require.Equal(t, 1, reports)

				require.NoError(t, s.third.Start())
				require.NoError(t, retry(change))
			})
		})
	}
}

func TestMinISR_AGroupFormsByDefault(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		s := newGroupScenario(t, needsAllReplicas)
		s.stopFollower()
		m := s.stableMember(nil)
		require.Equal(t, kerr.CoordinatorNotAvailable, m.commit(s.home, m.generation, 1))
	})
}

func TestMinISR_AStrictClassicMemberKeepsItsAssignment(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		s := newGroupScenario(t, brokersim.Strict(), needsAllReplicas)
		m := s.stableMember(nil)
		s.stopFollower()
		require.NoError(t, m.sync(s.home))
		require.NoError(t, m.leave(s.home))
	})
}

// Ann needs a new epoch because Bob has joined, and cannot get it. Both outlast their session of 45 seconds.
func TestMinISR_StrictConsumersKeepTheirSessions(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		s := newGroupScenario(t, brokersim.Strict(), needsAllReplicas)
		ann, bob := s.rawMember("ann"), s.rawMember("bob")
		require.NoError(t, ann.beat(s.home))
		time.Sleep(5 * time.Second)
		require.NoError(t, bob.beat(s.home))
		s.stopFollower()
		for range 12 {
			require.Equal(t, kerr.CoordinatorNotAvailable, ann.beat(s.home))
			require.NoError(t, bob.beat(s.home))
			time.Sleep(5 * time.Second)
		}
		require.NoError(t, s.third.Start())
		require.NoError(t, retry(func() error { return ann.beat(s.home) }))
	})
}
