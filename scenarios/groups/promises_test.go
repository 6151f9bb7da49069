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
	"github.com/brokersim/brokersim/internal/clustertest"
	"github.com/brokersim/brokersim/internal/guard"
	"github.com/brokersim/brokersim/metadata"
)

// cutFromCoordinators cuts a broker off from all coordinator nodes.
func (s *groupStory) cutFromCoordinators(b *brokersim.Broker) *brokersim.Fault {
	return s.c.Net().Cut([]brokersim.End{brokersim.B(b.ID())}, s.quorum())
}

// holdRelays holds back what a broker relays to the coordinator. The broker's heartbeats arrive.
func (s *groupStory) holdRelays(b *brokersim.Broker) (release func()) {
	return s.intercept(b, kmsg.Envelope, brokersim.HoldRequest).Heal
}

// The group's broker answers a heartbeat or accepts a commit, and the coordinator does not hear of
// it. The coordinator removes the member when its session is over, and another member joins. The
// first one may count on what it owns until it has heard nothing for the length of its session.
func TestWhoIsToldThatItIsAMemberOwnsWhatItOwns(t *testing.T) {
	for _, by := range []struct {
		name string
		sign func(s *groupStory, a *hand) error
	}{
		{"a heartbeat", func(s *groupStory, a *hand) error { return a.heartbeat(s.home) }},
		{"a commit", func(s *groupStory, a *hand) error { return a.commit(s.home, a.generation, 6) }},
	} {
		t.Run(by.name, func(t *testing.T) {
			killed(t, guard.PromiseKept, func(s *groupStory) string {
				a, b := s.hand(), s.hand()
				a.session = 500 * time.Millisecond
				a.works(s.home, 5)
				require.NoError(s.t, a.heartbeat(s.home))
				release := s.holdRelays(s.home)
				time.Sleep(350 * time.Millisecond)
				s.ruleEnds()
				told := time.Now()
				require.NoError(s.t, by.sign(s, a))
				time.Sleep(time.Until(told.Add(400 * time.Millisecond)))
				release()
				require.NoError(s.t, patiently(func() error { return b.join(s.home) }))
				require.NoError(s.t, b.sync(s.home))
				if early := a.session - time.Since(told); early > 0 {
					return fmt.Sprintf("generation %d is assigned %v before a member of generation 1 can know that it is none", b.generation, early)
				}
				require.ErrorContains(s.t, a.heartbeat(s.home), "UNKNOWN_MEMBER_ID")
				return ""
			})
		})
	}
}

// The same while the group rebalances. A member that is told to rejoin, by the
// group's broker alone, stays a member until it has heard nothing for the length
// of its session, and owns what it owns until it rejoins.
func TestWhoIsToldToRejoinOwnsWhatItOwns(t *testing.T) {
	killed(t, guard.PromiseKept, func(s *groupStory) string {
		a, b := s.hand(), s.hand()
		a.session, a.rebalance, b.rebalance = 500*time.Millisecond, time.Minute, time.Minute
		a.works(s.home, 5)
		require.NoError(s.t, a.heartbeat(s.home))
		joined := b.joins(s.home)
		time.Sleep(10 * time.Millisecond)
		release := s.holdRelays(s.home)
		time.Sleep(340 * time.Millisecond)
		s.ruleEnds()
		told := time.Now()
		require.ErrorIs(s.t, a.heartbeat(s.home), kerr.RebalanceInProgress, "by what its broker knows")
		time.Sleep(time.Until(told.Add(400 * time.Millisecond)))
		release()
		require.NoError(s.t, <-joined, "a is removed")
		require.NoError(s.t, b.sync(s.home))
		if early := a.session - time.Since(told); early > 0 {
			return fmt.Sprintf("generation %d is assigned %v before a member of generation 1 can know that it is none", b.generation, early)
		}
		require.ErrorContains(s.t, a.heartbeat(s.home), "UNKNOWN_MEMBER_ID")
		return ""
	})
}

// A member that has left, or joins again, needs no promise: nobody waits for it.
func TestAPromiseEndsWithWhatItsMemberSays(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		s := newGroupStory(t)
		a, b := s.hand(), s.hand()
		a.rebalance = time.Minute
		b.rebalance = time.Minute
		a.works(s.home, 5)
		joined := b.joins(s.home)
		time.Sleep(10 * time.Millisecond)
		require.NoError(s.t, a.commit(s.home, a.generation, 6), "a commit before it rejoins")
		began := time.Now()
		require.NoError(s.t, a.join(s.home))
		require.NoError(s.t, <-joined)
		s.assigned(s.home, a, b)
		require.NoError(s.t, a.commit(s.home, a.generation, 7))
		require.NoError(s.t, a.leave(s.home))
		require.NoError(s.t, b.join(s.home))
		require.NoError(s.t, b.sync(s.home))
		require.Less(s.t, time.Since(began), 100*time.Millisecond)
	})
}

// The group's broker is cut off, but not from the clients, and fenced without
// knowing it. It must not go on telling a member that it is one: another broker
// is the group's now, and the member is silent there.
func TestABrokerThatIsCutOffSpeaksForNobody(t *testing.T) {
	killed(t, guard.OwnSession, func(s *groupStory) string {
		a, b := s.hand(), s.hand()
		a.session = 2 * time.Second
		a.works(s.home, 5)
		s.ruleEnds()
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
		require.NoError(s.t, patiently(func() error { return b.join(next) }))
		require.NoError(s.t, b.sync(next))
		early := a.session - time.Since(told)
		apart.Heal()
		alone.Heal()
		if early > 0 {
			return fmt.Sprintf("generation %d is assigned %v before a member of generation 1 can know that it is none", b.generation, early)
		}
		return ""
	}, brokersim.BrokerConfig("broker.session.timeout.ms=1000"))
}

// A member that joins or leaves there is sent away, so that it looks for the group's new broker.
func TestABrokerThatIsCutOffSendsMembersAway(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		s := newGroupStory(t, brokersim.BrokerConfig("broker.session.timeout.ms=1000"))
		a, b := s.hand(), s.hand()
		a.works(s.home, 5)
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

// Nor may such a broker show what was committed before another one became the group's.
func TestABrokerThatIsCutOffShowsNoOffsets(t *testing.T) {
	killed(t, guard.OwnSession, func(s *groupStory) string {
		a, b := s.hand(), s.hand()
		a.works(s.home, 5)
		require.EqualValues(s.t, 5, b.shows(s.home))
		s.ruleEnds()
		apart, alone := s.cutFromCoordinators(s.home), s.cutOff(s.home)
		time.Sleep(5 * time.Second)
		next := s.c.Leader(metadata.OffsetsTopic, 0)
		require.NoError(s.t, patiently(func() error { return a.commit(next, a.generation, 9) }))
		shown, err := b.committed(s.home)
		apart.Heal()
		alone.Heal()
		if err == nil && shown != 9 {
			return fmt.Sprintf("9 is committed, and a broker that was deposed before shows %d", shown)
		}
		return ""
	}, brokersim.BrokerConfig("broker.session.timeout.ms=1000"))
}

// An election does not wait for a broker's session. If it replaces a broker that is cut off, that one goes on
// showing what was committed before, but only until its session is over (TestGroups, seed 266).
func TestABrokerThatMissesAnElectionShowsOldOffsetsForItsSessionAtMost(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		const session = 5 * time.Second
		s := newGroupStory(t, brokersim.BrokerConfig("broker.session.timeout.ms=5000", "replica.lag.time.max.ms=1000"))
		a, b := s.hand(), s.hand()
		a.works(s.home, 5)
		s.cutFromCoordinators(s.home)
		s.cutOff(s.home)
		cut := time.Now()
		require.NoError(t, <-s.elects())
		require.NoError(t, patiently(func() error { return a.commit(s.next, a.generation, 9) }))
		require.Less(t, time.Since(cut), session/2, "the group has not waited for it")
		require.EqualValues(t, 9, b.shows(s.next))
		require.EqualValues(t, 5, b.shows(s.home))
		time.Sleep(time.Until(cut.Add(session)))
		_, err := b.committed(s.home)
		require.ErrorIs(t, err, kerr.NotCoordinator)
	})
}

// The coordinator hears this broker, so its session goes on, but it is given no metadata. It sends members away
// at once. Old offsets it shows until it learns of the election.
func TestABrokerThatIsGivenNoMetadataShowsOldOffsetsAndKeepsNoMember(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		s := newGroupStory(t, brokersim.BrokerConfig("broker.session.timeout.ms=1000", "replica.lag.time.max.ms=1000"))
		a := s.hand()
		a.works(s.home, 5)
		release := s.deafen(s.home)
		require.NoError(t, <-s.elects())
		require.ErrorIs(t, a.heartbeat(s.home), kerr.NotCoordinator)
		require.NoError(t, patiently(func() error { return a.commit(s.next, a.generation, 9) }))
		time.Sleep(3 * time.Second)
		require.EqualValues(t, 5, a.shows(s.home))
		release()
		s.c.Must(clustertest.EverybodyKnows)
		_, err := a.committed(s.home)
		require.ErrorIs(t, err, kerr.NotCoordinator)
	})
}

// An assignment that was held back for a promise is not passed on if the group has
// gone on without its member: another member may have got the partitions by then.
func TestAnAssignmentThatIsTooLateIsNotPassedOn(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		s := newGroupStory(t)
		a, b, admin := s.hand(), s.hand(), s.hand()
		a.session, a.rebalance = 2*time.Second, 2*time.Second
		a.works(s.home, 5)
		release := s.holdRelays(s.home)
		time.Sleep(1800 * time.Millisecond)
		told := time.Now()
		require.NoError(t, a.heartbeat(s.home))
		time.Sleep(1300 * time.Millisecond)
		release() // a has been removed, but the promise to it lasts a little longer
		b.rebalance = time.Minute
		require.NoError(t, patiently(func() error { return b.join(s.home) }))
		synced := make(chan error, 1)
		go func() { synced <- b.sync(s.home) }()
		time.Sleep(10 * time.Millisecond)
		admin.id = b.id
		require.NoError(t, admin.leave(s.home), "somebody removes b")
		require.ErrorIs(t, <-synced, kerr.UnknownMemberID)
		require.GreaterOrEqual(t, time.Since(told), a.session)
	})
}

// The coordinator has removed a member that the group's broker has made a promise to, and answers
// its next request so. The promise stands all the same: that answer may never arrive.
func TestAPromiseOutlastsAnAnswerThatMayNotArrive(t *testing.T) {
	for key, asks := range map[kmsg.Key]func(*hand, *brokersim.Broker) error{kmsg.Heartbeat: (*hand).heartbeat, kmsg.JoinGroup: (*hand).join} {
		t.Run(key.Name(), func(t *testing.T) {
			brokertest.Virtual(t, func(t *testing.T) {
				s := newGroupStory(t)
				a, b := s.hand(), s.hand()
				a.session, a.rebalance, b.rebalance = 5*time.Second, time.Minute, time.Minute
				a.works(s.home, 5)
				require.NoError(t, a.heartbeat(s.home))
				release := s.holdRelays(s.home)
				time.Sleep(3500 * time.Millisecond)
				told := time.Now()
				require.NoError(t, a.heartbeat(s.home), "by what its broker knows")
				time.Sleep(3 * time.Second)
				release()
				require.NoError(t, patiently(func() error { return b.join(s.home) }))
				synced := b.syncs(s.home)

				held := s.c.Net().Intercept([]brokersim.End{brokersim.Clients}, []brokersim.End{brokersim.B(s.home.ID())}, key.Int16(), brokersim.HoldResponse)
				answered := make(chan error, 1)
				go func() { answered <- asks(a, s.home) }()
				require.NoError(t, <-synced)
				waited := time.Since(told)
				held.Heal()
				require.ErrorIs(t, <-answered, kerr.UnknownMemberID)
				require.GreaterOrEqual(t, waited, a.session, "b is assigned what a may count on")
				require.Less(t, waited, a.session+200*time.Millisecond)
			})
		})
	}
}
