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
	"github.com/brokersim/brokersim/internal/guard"
	"github.com/brokersim/brokersim/metadata"
)

// beating makes a member send heartbeats, to whichever broker is the group's, until stop is called.
func (h *hand) beating() (stop func() error) {
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() {
		for ctx.Err() == nil {
			if home := h.s.c.Cluster.Leader(metadata.OffsetsTopic, 0); home != nil && home.Process().Up() {
				if err := h.heartbeat(home); isOver(err) {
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

// The group's broker is silent for longer than its members' sessions, and
// shorter than its own. No member could be heard, so none has expired.
func TestSessionsStandStillWhileTheBrokerIsSilent(t *testing.T) {
	killed(t, guard.StandStill, func(s *groupStory) string {
		return s.oneGeneration(time.Second, func() {
			s.home.Pause()
			time.Sleep(3 * time.Second)
			s.home.Resume()
			time.Sleep(2 * time.Second)
		})
	})
}

// The group's broker dies, and every member's session is shorter than the broker's.
func TestAGroupOutlivesItsBroker(t *testing.T) {
	for name, dies := range map[string]func(*brokersim.Broker) error{"killed": (*brokersim.Broker).Kill, "power": (*brokersim.Broker).PowerOff} {
		t.Run(name, func(t *testing.T) {
			brokertest.Virtual(t, func(t *testing.T) {
				s := newGroupStory(t)
				require.Empty(t, s.oneGeneration(time.Second, func() {
					require.NoError(t, dies(s.home))
					time.Sleep(15 * time.Second)
				}))
			})
		})
	}
}

// The group's broker cannot reach the coordinator nodes for a little longer than its members'
// sessions, and for less than three of its heartbeats. It answers the members itself, and tells the
// active coordinator of them afterwards.
func TestMembersOutliveAShortCut(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		s := newGroupStory(t, brokersim.BrokerConfig("broker.heartbeat.interval.ms=2000"))
		require.Empty(t, s.oneGeneration(3*time.Second, func() {
			cut := s.cutFromCoordinators(s.home)
			time.Sleep(3500 * time.Millisecond)
			cut.Heal()
			time.Sleep(5 * time.Second)
		}))
	})
}

// A join is the first that the coordinator hears of a broker for a while, and the group has nobody yet.
func TestAJoinEndsItsBrokersSilence(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		s := newGroupStory(t)
		defer s.intercept(s.home, kmsg.BrokerHeartbeat, brokersim.HoldRequest).Heal()
		time.Sleep(2 * time.Second)
		s.hand().works(s.home, 5)
	})
}

// On a slow network, a broker's heartbeats come later than they should all the time. That must not
// keep a dead member in its group.
func TestADeadMemberOnASlowNetwork(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		s := newGroupStory(t)
		a := s.hand()
		a.session = 5 * time.Second
		defer s.c.Net().Latency([]brokersim.End{brokersim.B(s.home.ID())}, s.quorum(), 150*time.Millisecond, 0).Heal()
		a.works(s.home, 5)
		dies := time.Now()
		s.c.Must(brokersim.GroupEmpty("billing"))
		require.InDelta(t, 5, time.Since(dies).Seconds(), 2)
	})
}

// oneGeneration makes two members with such a session heartbeat while through runs, and says which
// of them lost its membership.
func (s *groupStory) oneGeneration(session time.Duration, through func()) (wrong string) {
	a, b := s.hand(), s.hand()
	a.session, b.session = session, session
	a.works(s.home, 5)
	s.share(s.home, a, b)
	beats := []func() error{a.beating(), b.beating()}
	time.Sleep(time.Millisecond) // a heartbeat that is under way to a broker without power hangs for longer than a session
	s.ruleEnds()
	through()
	for _, stop := range beats {
		if err := stop(); err != nil {
			wrong += fmt.Sprintf("a member that never ceased to heartbeat is told %v\n", err)
		}
	}
	return wrong
}
