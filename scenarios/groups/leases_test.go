package groups

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/metadata"
)

// cutFromCoordinators cuts a broker off from all coordinator nodes.
func (s *groupScenario) cutFromCoordinators(b *brokersim.Broker) *brokersim.Fault {
	return s.c.Net().Cut([]brokersim.End{brokersim.B(b.ID())}, s.quorum())
}

// holdForwarded holds back the requests that a broker forwards to the active coordinator. The broker's heartbeats still
// arrive.
func (s *groupScenario) holdForwarded(b *brokersim.Broker) (release func()) {
	return s.intercept(b, kmsg.Envelope, brokersim.HoldRequest).Heal
}

// The group coordinator acknowledges a member's heartbeat or commit, but its report to the active coordinator is
// delayed. The active coordinator expires the member, and another member joins. The acknowledgement gave the first
// member a lease for one session timeout, so its partitions must not be reassigned before that ends.
func TestLease_ProtectsAssignment(t *testing.T) {
	for _, by := range []struct {
		name string
		sign func(s *groupScenario, a *rawClient) error
	}{
		{"a heartbeat", func(s *groupScenario, a *rawClient) error { return a.heartbeat(s.home) }},
		{"a commit", func(s *groupScenario, a *rawClient) error { return a.commit(s.home, a.generation, 6) }},
	} {
		t.Run(by.name, func(t *testing.T) {
			withAndWithoutGuard(t, guard.MemberLease, func(s *groupScenario) string {
				a, b := s.rawClient(), s.rawClient()
				a.session = 500 * time.Millisecond
				a.joinAndCommit(s.home, 5)
				require.NoError(s.t, a.heartbeat(s.home))
				release := s.holdForwarded(s.home)
				time.Sleep(350 * time.Millisecond)
				s.removeGuard()
				told := time.Now()
				require.NoError(s.t, by.sign(s, a))
				time.Sleep(time.Until(told.Add(400 * time.Millisecond)))
				release()
				require.NoError(s.t, retry(func() error { return b.join(s.home) }))
				require.NoError(s.t, b.sync(s.home))
				if early := a.session - time.Since(told); early > 0 {
					return fmt.Sprintf("generation %d is assigned %v before the lease of a member of generation 1 ends", b.generation, early)
				}
				require.ErrorContains(s.t, a.heartbeat(s.home), "UNKNOWN_MEMBER_ID")
				return ""
			})
		})
	}
}

// The member lease also holds during a rebalance. A member that gets REBALANCE_IN_PROGRESS from the group coordinator
// alone may keep its partitions until it rejoins or one session timeout has passed.
func TestLease_ProtectsAssignmentDuringRebalance(t *testing.T) {
	withAndWithoutGuard(t, guard.MemberLease, func(s *groupScenario) string {
		a, b := s.rawClient(), s.rawClient()
		a.session, a.rebalance, b.rebalance = 500*time.Millisecond, time.Minute, time.Minute
		a.joinAndCommit(s.home, 5)
		require.NoError(s.t, a.heartbeat(s.home))
		joined := b.startJoin(s.home)
		time.Sleep(10 * time.Millisecond)
		release := s.holdForwarded(s.home)
		time.Sleep(340 * time.Millisecond)
		s.removeGuard()
		told := time.Now()
		require.ErrorIs(s.t, a.heartbeat(s.home), kerr.RebalanceInProgress, "according to the group coordinator's metadata")
		time.Sleep(time.Until(told.Add(400 * time.Millisecond)))
		release()
		require.NoError(s.t, <-joined, "a is removed")
		require.NoError(s.t, b.sync(s.home))
		if early := a.session - time.Since(told); early > 0 {
			return fmt.Sprintf("generation %d is assigned %v before the lease of a member of generation 1 ends", b.generation, early)
		}
		require.ErrorContains(s.t, a.heartbeat(s.home), "UNKNOWN_MEMBER_ID")
		return ""
	})
}

// A member's lease ends when it leaves or rejoins, so the next assignment does not wait for it.
func TestLease_EndsOnLeaveOrRejoin(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		s := newGroupScenario(t)
		a, b := s.rawClient(), s.rawClient()
		a.rebalance = time.Minute
		b.rebalance = time.Minute
		a.joinAndCommit(s.home, 5)
		joined := b.startJoin(s.home)
		time.Sleep(10 * time.Millisecond)
		require.NoError(s.t, a.commit(s.home, a.generation, 6), "a commit before it rejoins")
		began := time.Now()
		require.NoError(s.t, a.join(s.home))
		require.NoError(s.t, <-joined)
		s.syncBoth(s.home, a, b)
		require.NoError(s.t, a.commit(s.home, a.generation, 7))
		require.NoError(s.t, a.leave(s.home))
		require.NoError(s.t, b.join(s.home))
		require.NoError(s.t, b.sync(s.home))
		require.Less(s.t, time.Since(began), 100*time.Millisecond)
	})
}

// The group coordinator is cut off from all nodes but not from the clients, and is fenced without knowing it. It must
// stop acknowledging heartbeats, because the new group coordinator does not receive them and will expire the member.
func TestIsolatedCoordinator_GrantsNoLease(t *testing.T) {
	withAndWithoutGuard(t, guard.BrokerLease, func(s *groupScenario) string {
		a, b := s.rawClient(), s.rawClient()
		a.session = 2 * time.Second
		a.joinAndCommit(s.home, 5)
		s.removeGuard()
		apart, alone := s.cutFromCoordinators(s.home), s.cutOff(s.home)
		var told time.Time
		for range 50 {
			sent := time.Now()
			if a.heartbeat(s.home) == nil {
				told = sent
			}
			time.Sleep(100 * time.Millisecond)
		}
		next := s.c.Leader(metadata.OffsetsTopic, 0)
		require.NotEqual(s.t, s.home.ID(), next.ID())
		require.NoError(s.t, retry(func() error { return b.join(next) }))
		require.NoError(s.t, b.sync(next))
		early := a.session - time.Since(told)
		apart.Heal()
		alone.Heal()
		if early > 0 {
			return fmt.Sprintf("generation %d is assigned %v before the lease of a member of generation 1 ends", b.generation, early)
		}
		return ""
	}, brokersim.BrokerConfig("broker.session.timeout.ms=1000"))
}

// An isolated group coordinator rejects JoinGroup and LeaveGroup, so that the member looks for the new coordinator.
func TestIsolatedCoordinator_RejectsJoinAndLeave(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		s := newGroupScenario(t, brokersim.BrokerConfig("broker.session.timeout.ms=1000"))
		a, b := s.rawClient(), s.rawClient()
		a.joinAndCommit(s.home, 5)
		s.cutFromCoordinators(s.home)
		s.cutOff(s.home)
		began := time.Now()
		left := make(chan error, 1)
		go func() { left <- a.leave(s.home) }()
		require.ErrorIs(t, b.join(s.home), kerr.NotCoordinator)
		require.ErrorIs(t, <-left, kerr.CoordinatorNotAvailable)
		_, err := a.committed(s.home)
		require.ErrorIs(t, err, kerr.NotCoordinator)
		require.Less(t, time.Since(began), 1200*time.Millisecond)
	})
}

// An isolated group coordinator must not return stale offsets after another broker has taken over the group.
func TestABrokerThatIsCutOffShowsNoOffsets(t *testing.T) {
	withAndWithoutGuard(t, guard.BrokerLease, func(s *groupScenario) string {
		a, b := s.rawClient(), s.rawClient()
		a.joinAndCommit(s.home, 5)
		require.EqualValues(s.t, 5, b.awaitCommitted(s.home))
		s.removeGuard()
		apart, alone := s.cutFromCoordinators(s.home), s.cutOff(s.home)
		time.Sleep(5 * time.Second)
		next := s.c.Leader(metadata.OffsetsTopic, 0)
		require.NoError(s.t, retry(func() error { return a.commit(next, a.generation, 9) }))
		shown, err := b.committed(s.home)
		apart.Heal()
		alone.Heal()
		if err == nil && shown != 9 {
			return fmt.Sprintf("9 is committed, and a broker that was deposed before shows %d", shown)
		}
		return ""
	}, brokersim.BrokerConfig("broker.session.timeout.ms=1000"))
}

// A requested election does not wait for the old leader's session to time out. If that broker is cut off, it returns
// stale offsets, but only until its session ends (TestGroups, seed 266).
func TestABrokerThatMissesAnElectionShowsOldOffsetsForItsSessionAtMost(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		const session = 5 * time.Second
		s := newGroupScenario(t, brokersim.BrokerConfig("broker.session.timeout.ms=5000", "replica.lag.time.max.ms=1000"))
		a, b := s.rawClient(), s.rawClient()
		a.joinAndCommit(s.home, 5)
		s.cutFromCoordinators(s.home)
		s.cutOff(s.home)
		cut := time.Now()
		require.NoError(t, <-s.startElection())
		require.NoError(t, retry(func() error { return a.commit(s.next, a.generation, 9) }))
		require.Less(t, time.Since(cut), session/2, "the group has not waited for it")
		require.EqualValues(t, 9, b.awaitCommitted(s.next))
		require.EqualValues(t, 5, b.awaitCommitted(s.home))
		time.Sleep(time.Until(cut.Add(session)))
		_, err := b.committed(s.home)
		require.ErrorIs(t, err, kerr.NotCoordinator)
	})
}

// The old group coordinator still sends heartbeats but receives no metadata updates. It rejects members immediately, and
// returns stale offsets until it learns of the election.
func TestABrokerThatIsGivenNoMetadataShowsOldOffsetsAndKeepsNoMember(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		s := newGroupScenario(t, brokersim.BrokerConfig("broker.session.timeout.ms=1000", "replica.lag.time.max.ms=1000"))
		a := s.rawClient()
		a.joinAndCommit(s.home, 5)
		release := s.holdMetadata(s.home)
		require.NoError(t, <-s.startElection())
		require.ErrorIs(t, a.heartbeat(s.home), kerr.NotCoordinator)
		require.NoError(t, retry(func() error { return a.commit(s.next, a.generation, 9) }))
		time.Sleep(3 * time.Second)
		require.EqualValues(t, 5, a.awaitCommitted(s.home))
		release()
		s.c.Must(clustertest.MetadataPropagated)
		_, err := a.committed(s.home)
		require.ErrorIs(t, err, kerr.NotCoordinator)
	})
}

// An assignment that was held back for another member's lease is not delivered if its own member was removed meanwhile,
// because the partitions may have been reassigned.
func TestAnAssignmentThatIsTooLateIsNotPassedOn(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		s := newGroupScenario(t)
		a, b, admin := s.rawClient(), s.rawClient(), s.rawClient()
		a.session, a.rebalance = 2*time.Second, 2*time.Second
		a.joinAndCommit(s.home, 5)
		release := s.holdForwarded(s.home)
		time.Sleep(1800 * time.Millisecond)
		told := time.Now()
		require.NoError(t, a.heartbeat(s.home))
		time.Sleep(1300 * time.Millisecond)
		release() // a has been removed, but its lease lasts a little longer
		b.rebalance = time.Minute
		require.NoError(t, retry(func() error { return b.join(s.home) }))
		synced := make(chan error, 1)
		go func() { synced <- b.sync(s.home) }()
		time.Sleep(10 * time.Millisecond)
		admin.id = b.id
		require.NoError(t, admin.leave(s.home), "an administrator removes b")
		require.ErrorIs(t, <-synced, kerr.UnknownMemberID)
		require.GreaterOrEqual(t, time.Since(told), a.session)
	})
}

// The active coordinator has removed a member that holds a lease, and the member's next request gets UNKNOWN_MEMBER_ID.
// The lease remains valid, because that response may never reach the member.
func TestLease_OutlastsUndeliveredResponse(t *testing.T) {
	for key, asks := range map[kmsg.Key]func(*rawClient, *brokersim.Broker) error{kmsg.Heartbeat: (*rawClient).heartbeat, kmsg.JoinGroup: (*rawClient).join} {
		t.Run(key.Name(), func(t *testing.T) {
			brokertest.Virtual(t, func(t *testing.T) {
				s := newGroupScenario(t)
				a, b := s.rawClient(), s.rawClient()
				a.session, a.rebalance, b.rebalance = 5*time.Second, time.Minute, time.Minute
				a.joinAndCommit(s.home, 5)
				require.NoError(t, a.heartbeat(s.home))
				release := s.holdForwarded(s.home)
				time.Sleep(3500 * time.Millisecond)
				told := time.Now()
				require.NoError(t, a.heartbeat(s.home), "according to the group coordinator's metadata")
				time.Sleep(3 * time.Second)
				release()
				require.NoError(t, retry(func() error { return b.join(s.home) }))
				synced := b.startSync(s.home)

				held := s.c.Net().Intercept([]brokersim.End{brokersim.Clients}, []brokersim.End{brokersim.B(s.home.ID())}, key.Int16(), brokersim.HoldResponse)
				answered := make(chan error, 1)
				go func() { answered <- asks(a, s.home) }()
				require.NoError(t, <-synced)
				waited := time.Since(told)
				held.Heal()
				require.ErrorIs(t, <-answered, kerr.UnknownMemberID)
				require.GreaterOrEqual(t, waited, a.session, "b is assigned partitions during a's lease")
				require.Less(t, waited, a.session+200*time.Millisecond)
			})
		})
	}
}
