package share

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/base/guard"
)

func TestNewLeaderDeliversWhatIsNotFinal(t *testing.T) {
	withAndWithoutGuard(t, guard.StartPassesOnlyFinal, "0-0#1 2-2#2", "", "Q2", func(s *scenario) string {
		s.produce("abcd")
		ann := s.worker("ann")
		s.Equal("0-3#1", ann.fetch())
		s.Equal("ok", ann.ack(1, 3, accept, release, reject))
		s.kill(2)
		return s.worker("bob").fetch()
	})
}

func TestLeaderDiesBetweenAckAndStore(t *testing.T) {
	withAndWithoutGuard(t, guard.AckAfterStore, "no response, 0-0#1", "ok, 0-0#1", "Q3", func(s *scenario) string {
		s.produce("a")
		ann := s.worker("ann")
		s.Equal("0-0#1", ann.fetch())
		s.intercept(2, 1, kmsg.WriteShareGroupState, brokersim.DropRequest)
		acked := inBackground(func() string { return ann.ack(0, 0, accept) })
		s.kill(2)
		return acked() + ", " + s.worker("bob").fetch()
	})
}

func TestShareCoordinatorDiesBetweenAckAndStore(t *testing.T) {
	runScenario(t, func(s *scenario) {
		s.produce("ab")
		ann := s.worker("ann")
		s.Equal("0-1#1", ann.fetch())
		s.intercept(2, 1, kmsg.WriteShareGroupState, brokersim.DropRequest)
		acked := inBackground(func() string { return ann.ack(0, 0, accept) })
		s.kill(1)
		s.Equal("ok", acked(), "the leader writes to the next share coordinator")
		s.Equal("ok", ann.ack(1, 1, accept), "locks outlive the share coordinator")
		s.EqualValues(2, s.state().Start)
	})
}

func TestKAFKA19476_LockEndsWhileStoring(t *testing.T) {
	runScenario(t, func(s *scenario) {
		s.produce("ab")
		ann, bob := s.worker("ann"), s.worker("bob")
		s.Equal("0-1#1", ann.fetch())
		s.Empty(bob.fetch())
		lost := s.intercept(2, 1, kmsg.WriteShareGroupState, brokersim.DropRequest)
		s.Equal("COORDINATOR_NOT_AVAILABLE", ann.ack(0, 0, accept))
		s.Equal("1-1#2", bob.fetch(), "only the lock of the record that was not acknowledged has ended")
		lost.Heal()
		s.c.Must(brokersim.ShareStartOffset(group, "jobs", 0, 1))
	})
}

// depose keeps broker 2 from the coordinator until another broker leads "jobs". Broker 2 still believes that it leads.
func (s *scenario) depose() {
	s.NoError(s.c.Net().Cut([]brokersim.End{brokersim.B(2)}, []brokersim.End{brokersim.Q(1)}).Err())
	s.c.Must(brokersim.NewLeader("jobs", 0, 2))
}

func TestOldLeaderAcks(t *testing.T) {
	withAndWithoutGuard(t, guard.ShareLeaderEpoch, notLeader, "ok", "Q6", func(s *scenario) string {
		s.configure("share.record.lock.duration.ms=60000")
		s.produce("a")
		ann := s.worker("ann")
		s.Equal("0-0#1", ann.fetch())
		s.depose()
		s.Equal("0-0#1", s.worker("bob").fetch())
		return ann.ack(0, 0, reject)
	})
}

func TestOldLeaderDeliversNoAcceptedRecord(t *testing.T) {
	withAndWithoutGuard(t, guard.ConfirmLeadership, notLeader, "1-1#1", "", func(s *scenario) string {
		s.produce("ab")
		ann := s.worker("ann")
		s.Equal("0-0#1", ann.fetch(atMost(1)))
		s.Equal("ok", ann.ack(0, 0, accept))
		s.depose()
		bob := s.worker("bob")
		s.Equal("1-1#1", bob.fetch())
		s.Equal("ok", bob.ack(1, 1, accept))
		return ann.fetch()
	})
}

func TestWorkContinuesWithoutACoordinator(t *testing.T) {
	runScenario(t, func(s *scenario) {
		s.NoError(s.c.Coordinator().Nodes()[0].Kill())
		time.Sleep(time.Minute)
		s.produce("ab")
		ann := s.worker("ann")
		s.Equal("0-1#1", ann.fetch())
		s.Equal("ok", ann.ack(0, 1, accept))
	})
}

func TestLatestIsChosenOnce(t *testing.T) {
	withAndWithoutGuard(t, guard.StartStoredFirst, "1-1#1", "", "Q2", func(s *scenario) string {
		s.configure("share.auto.offset.reset=latest")
		s.produce("a")
		// A session that arrives after the leader has loaded the state asks for a confirmation, which also stores the start
		// offset. The delay lets ann's session arrive first.
		delay := s.c.Net().Latency([]brokersim.End{brokersim.B(2)}, []brokersim.End{brokersim.B(1)}, time.Millisecond, 0)
		s.Empty(s.worker("ann").fetch())
		delay.Heal()
		s.produce("b")
		s.kill(2)
		return s.worker("bob").fetch()
	})
}

func TestStateSurvivesAPowerLoss(t *testing.T) {
	runScenario(t, func(s *scenario) {
		s.produce("abc")
		ann := s.worker("ann")
		s.Equal("0-2#1", ann.fetch())
		s.Equal("ok", ann.ack(0, 2, accept, release, accept))
		for _, b := range s.c.Brokers() {
			s.NoError(b.PowerOff())
			s.NoError(b.Start())
			s.c.Must(brokersim.FullISR())
		}
		s.Equal("1-1#2", s.worker("bob").fetch())
		s.Len(s.told(event.ShareLoaded), 2)
	})
}
