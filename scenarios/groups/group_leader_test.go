package groups

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
)

// The group leader dies after all members have joined and before any has an assignment. When the leader's session times
// out, a member that waits in SyncGroup gets REBALANCE_IN_PROGRESS, rejoins and becomes the group leader.
func TestGroupLeaderDiesBeforeSync(t *testing.T) {
	for name, meanwhile := range map[string]func(s *groupScenario) (home *brokersim.Broker){
		"no other fault": func(s *groupScenario) *brokersim.Broker { return s.home },
		"the active coordinator fails too": func(s *groupScenario) *brokersim.Broker {
			require.NoError(s.t, s.c.Coordinator().Active().Kill())
			return s.home
		},
		"the group moves to another broker": func(s *groupScenario) *brokersim.Broker {
			s.elect()
			return s.next
		},
		"the group coordinator fails too": func(s *groupScenario) *brokersim.Broker {
			require.NoError(s.t, s.home.Kill())
			s.c.Must(brokersim.LedBy("__consumer_offsets", 0, s.next.ID()))
			return s.next
		},
	} {
		t.Run(name, func(t *testing.T) {
			brokertest.Virtual(t, func(t *testing.T) {
				s := newGroupScenario(t)
				leader, b := s.rawClient(), s.rawClient()
				leader.session, b.session = 6*time.Second, time.Minute
				leader.joinAndCommit(s.home, 5)
				joined := b.startJoin(s.home)
				time.Sleep(10 * time.Millisecond)
				require.NoError(t, leader.join(s.home))
				require.NoError(t, <-joined)
				require.Len(t, leader.memberIDs, 2, "the first of a group leads it")
				require.Empty(t, b.memberIDs)

				home := meanwhile(s)
				died := time.Now()
				err := retry(func() error { return b.sync(home) })
				require.ErrorIs(t, err, kerr.RebalanceInProgress)
				require.Less(t, time.Since(died), 2*leader.session+time.Second, "the leader's session restarts at most once, at a new coordinator")
				require.NoError(t, retry(func() error { return b.join(home) }))
				require.Equal(t, []string{b.id}, b.memberIDs, "it leads a group of one")
				require.NoError(t, b.sync(home))
				require.EqualValues(t, 5, b.awaitCommitted(home))
				require.NoError(t, b.commit(home, b.generation, 9))

				require.ErrorIs(t, leader.sync(home), kerr.UnknownMemberID)
				require.True(t, endsMembership(leader.commit(home, leader.generation, 7)))
				require.EqualValues(t, 9, b.awaitCommitted(home))
			})
		})
	}
}
