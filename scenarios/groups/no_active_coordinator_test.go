package groups

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/metadata"
)

// withoutActiveCoordinator runs a scenario once for each way in which a broker can detect that no coordinator node is
// active. The scenario calls removeActive to bring that state about.
func withoutActiveCoordinator(t *testing.T, scenario func(s *groupScenario, removeActive func())) {
	for name, removeActive := range map[string]func(s *groupScenario, active int32, others []int32){
		"the election does not end": func(s *groupScenario, active int32, others []int32) {
			s.c.Net().Cut([]brokersim.End{brokersim.Q(others[0])}, []brokersim.End{brokersim.Q(others[1])})
			require.NoError(s.t, s.c.Coordinator().Node(active).Kill())
		},
		"a majority is gone, and the rest is silent": func(s *groupScenario, active int32, others []int32) {
			s.c.Net().Cut([]brokersim.End{brokersim.B(s.home.ID())}, []brokersim.End{brokersim.Q(others[1])})
			require.NoError(s.t, s.c.Coordinator().Node(others[0]).Kill())
			require.NoError(s.t, s.c.Coordinator().Node(active).Kill())
		},
	} {
		t.Run(name, func(t *testing.T) {
			brokertest.Virtual(t, func(t *testing.T) {
				s := newGroupScenario(t, brokersim.BrokerConfig("broker.session.timeout.ms=1000"))
				scenario(s, func() {
					active := s.c.Coordinator().Active().ID()
					removeActive(s, active, []int32{active%3 + 1, (active+1)%3 + 1})
				})
			})
		})
	}
}

// Without an active coordinator the group coordinator cannot be fenced, so it keeps serving beyond its own session
// timeout.
func TestNoActiveCoordinator_MembersUnaffected(t *testing.T) {
	withoutActiveCoordinator(t, func(s *groupScenario, removeActive func()) {
		a := s.rawClient()
		a.joinAndCommit(s.home, 5)
		removeActive()
		for began := time.Now(); time.Since(began) < 5*time.Second; time.Sleep(10 * time.Millisecond) {
			require.NoError(s.t, a.heartbeat(s.home), "after %v", time.Since(began))
		}
		require.EqualValues(s.t, 5, a.awaitCommitted(s.home))
	})
}

func TestNoActiveCoordinator_DeposedBrokerStaysDeposed(t *testing.T) {
	withoutActiveCoordinator(t, func(s *groupScenario, removeActive func()) {
		a := s.rawClient()
		a.joinAndCommit(s.home, 5)
		apart := s.cutFromCoordinators(s.home)
		s.cutOff(s.home)
		time.Sleep(3 * time.Second)
		next := s.c.Leader(metadata.OffsetsTopic, 0)
		require.NoError(s.t, retry(func() error { return a.commit(next, a.generation, 9) }))
		removeActive()
		s.intercept(s.home, kmsg.Fetch, brokersim.HoldRequest) // the broker must not learn that it was replaced
		apart.Heal()
		time.Sleep(3 * time.Second)
		shown, err := a.committed(s.home)
		require.ErrorIs(s.t, err, kerr.NotCoordinator, "it shows %d", shown)
	})
}
