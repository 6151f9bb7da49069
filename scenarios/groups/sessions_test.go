package groups

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/metadata"
)

// startHeartbeats makes a member send heartbeats to the current group coordinator until stop is called.
func (c *rawClient) startHeartbeats() (stop func() error) {
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() {
		for ctx.Err() == nil {
			if home := c.s.c.Cluster.Leader(metadata.OffsetsTopic, 0); home != nil && home.Process().Up() {
				if err := c.heartbeat(home); endsMembership(err) {
					ended <- err
					return
				}
			}
			time.Sleep(200 * time.Millisecond)
		}
		ended <- nil
	}()
	return func() error { cancel(); return <-ended }
}

// The group coordinator is paused for longer than the members' session timeout, but not long enough to be fenced. No
// member expires, because no heartbeat could have been received.
func TestSessionsDoNotExpireWhileTheBrokerIsSilent(t *testing.T) {
	withAndWithoutGuard(t, guard.PauseSessionExpiry, func(s *groupScenario) string {
		return s.checkMembersSurvive(time.Second, func() {
			s.home.Pause()
			time.Sleep(3 * time.Second)
			s.home.Resume()
			time.Sleep(2 * time.Second)
		})
	})
}

// The group coordinator dies. The members stay in the group, although their session timeout is shorter than the
// broker's.
func TestAGroupOutlivesItsBroker(t *testing.T) {
	for name, dies := range map[string]func(*brokersim.Broker) error{"killed": (*brokersim.Broker).Kill, "power": (*brokersim.Broker).PowerOff} {
		t.Run(name, func(t *testing.T) {
			brokertest.Virtual(t, func(t *testing.T) {
				s := newGroupScenario(t)
				require.Empty(t, s.checkMembersSurvive(time.Second, func() {
					require.NoError(t, dies(s.home))
					time.Sleep(15 * time.Second)
				}))
			})
		})
	}
}

// The group coordinator cannot reach the coordinator nodes for a little longer than the members' session timeout, but
// for less than three of its own heartbeat intervals. It answers the members' heartbeats itself, and reports them to the
// active coordinator afterwards.
func TestMembersOutliveAShortCut(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		s := newGroupScenario(t, brokersim.BrokerConfig("broker.heartbeat.interval.ms=2000"))
		require.Empty(t, s.checkMembersSurvive(3*time.Second, func() {
			cut := s.cutFromCoordinators(s.home)
			time.Sleep(3500 * time.Millisecond)
			cut.Heal()
			time.Sleep(5 * time.Second)
		}))
	})
}

// The broker's heartbeats have been held for a while when it forwards the first join of an empty group. The join must
// succeed.
func TestJoinSucceedsWhileBrokerHeartbeatsAreHeld(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		s := newGroupScenario(t)
		defer s.intercept(s.home, kmsg.BrokerHeartbeat, brokersim.HoldRequest).Heal()
		time.Sleep(2 * time.Second)
		s.rawClient().joinAndCommit(s.home, 5)
	})
}

// On a slow network, a broker's heartbeats come later than they should all the time. That must not
// keep a dead member in its group.
func TestADeadMemberExpiresOnASlowNetwork(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		s := newGroupScenario(t)
		a := s.rawClient()
		a.session = 5 * time.Second
		defer s.c.Net().Latency([]brokersim.End{brokersim.B(s.home.ID())}, s.quorum(), 150*time.Millisecond, 0).Heal()
		a.joinAndCommit(s.home, 5)
		dies := time.Now()
		s.c.Must(brokersim.GroupEmpty("billing"))
		require.InDelta(t, 5, time.Since(dies).Seconds(), 2)
	})
}

// checkMembersSurvive makes two members with this session timeout send heartbeats while through runs. It describes each
// member that lost its membership.
func (s *groupScenario) checkMembersSurvive(session time.Duration, through func()) (wrong string) {
	a, b := s.rawClient(), s.rawClient()
	a.session, b.session = session, session
	a.joinAndCommit(s.home, 5)
	s.addMember(s.home, a, b)
	beats := []func() error{a.startHeartbeats(), b.startHeartbeats()}
	time.Sleep(time.Millisecond) // a heartbeat in flight to a powered-off broker would hang for longer than a session
	s.removeGuard()
	through()
	for _, stop := range beats {
		if err := stop(); err != nil {
			wrong += fmt.Sprintf("a member that never ceased to heartbeat is told %v\n", err)
		}
	}
	return wrong
}
