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

// inEachVacancy tells a story for each way in which a broker can see that no coordinator node is active.
func inEachVacancy(t *testing.T, story func(s *groupStory, vacate func())) {
	for name, vacate := range map[string]func(s *groupStory, active int32, others []int32){
		"the election does not end": func(s *groupStory, active int32, others []int32) {
			s.c.Net().Cut([]brokersim.End{brokersim.Q(others[0])}, []brokersim.End{brokersim.Q(others[1])})
			require.NoError(s.t, s.c.Coordinator().Node(active).Kill())
		},
		"a majority is gone, and the rest is silent": func(s *groupStory, active int32, others []int32) {
			s.c.Net().Cut([]brokersim.End{brokersim.B(s.home.ID())}, []brokersim.End{brokersim.Q(others[1])})
			require.NoError(s.t, s.c.Coordinator().Node(others[0]).Kill())
			require.NoError(s.t, s.c.Coordinator().Node(active).Kill())
		},
	} {
		t.Run(name, func(t *testing.T) {
			brokertest.Virtual(t, func(t *testing.T) {
				s := newGroupStory(t, brokersim.BrokerConfig("broker.session.timeout.ms=1000"))
				story(s, func() {
					active := s.c.Coordinator().Active().ID()
					vacate(s, active, []int32{active%3 + 1, (active+1)%3 + 1})
				})
			})
		})
	}
}

// Nobody can fence the group's broker, so it answers for longer than its own session.
func TestMembersNoticeNoVacancyHoweverLong(t *testing.T) {
	inEachVacancy(t, func(s *groupStory, vacate func()) {
		a := s.hand()
		a.works(s.home, 5)
		vacate()
		for began := time.Now(); time.Since(began) < 5*time.Second; time.Sleep(10 * time.Millisecond) {
			require.NoError(s.t, a.heartbeat(s.home), "after %v", time.Since(began))
		}
		require.EqualValues(s.t, 5, a.shows(s.home))
	})
}

func TestAVacancyDoesNotBringBackABrokerThatWasDeposed(t *testing.T) {
	inEachVacancy(t, func(s *groupStory, vacate func()) {
		a := s.hand()
		a.works(s.home, 5)
		apart := s.cutFromCoordinators(s.home)
		s.cutOff(s.home)
		time.Sleep(3 * time.Second)
		next := s.c.Leader(metadata.OffsetsTopic, 0)
		require.NoError(s.t, patiently(func() error { return a.commit(next, a.generation, 9) }))
		vacate()
		s.intercept(s.home, kmsg.Fetch, brokersim.HoldRequest) // it hears nothing of that
		apart.Heal()
		time.Sleep(3 * time.Second)
		shown, err := a.committed(s.home)
		require.ErrorIs(s.t, err, kerr.NotCoordinator, "it shows %d", shown)
	})
}
