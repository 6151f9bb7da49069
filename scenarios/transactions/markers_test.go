package transactions

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/metadata"
)

// A marker is written, but the response is lost. The leader must accept the same marker again.
func TestKAFKA19999_MarkerRetriedAfterLostAnswer(t *testing.T) {
	inBothVersions(t, func(s *scenario, v metadata.TransactionVersion) {
		p := s.producer(v)
		p.writes("1", "a", "b")
		lost := s.intercept(1, 2, kmsg.WriteTxnMarkers, brokersim.DropResponse)
		s.NoError(p.end(commit))
		s.settle()
		s.Greater(s.c.Partition("a", 0).HighWatermark, int64(2), "a record and several markers")
		s.Equal([]kmsg.DescribeTransactionsResponseTransactionStateTopic{{Topic: "a", Partitions: []int32{0}}}, s.describe().Topics)
		lost.Heal()
		s.settle()
		s.Equal("CompleteCommit", s.describe().State)
		s.Equal("1", s.read("a"))
	})
}

// The transaction coordinator dies when one partition has its marker and the other does not. The next coordinator sends
// the markers again.
func TestNextCoordinatorSendsRemainingMarkers(t *testing.T) {
	withAndWithoutGuard(t, guard.ResendMarkers, "1 1", "1 ", func(s *scenario) string {
		p := s.producer(tv2)
		p.writes("1", "a", "b")
		s.intercept(1, 3, kmsg.WriteTxnMarkers, brokersim.DropRequest)
		again := p.clone()
		s.NoError(p.end(commit))
		s.settle()
		s.kill(1)
		if guard.ResendMarkers.Holds() {
			s.NoError(again.end(commit))
			s.Equal(p.Producer, again.Producer)
			s.Equal([]event.Kind{event.TransactionEnded, event.TransactionPrepared, event.LeaderElected, event.BrokerFenced, event.BrokerGone, event.BrokerKilled},
				s.causes(event.TransactionEnded))
		}
		return s.read("a") + " " + s.read("b")
	})
}

// The transaction coordinator dies with a PrepareCommit record that no follower has. The next coordinator lets the
// transaction time out, so the producer must not have been told that it committed.
func TestPrepareRecord_Lost(t *testing.T) {
	withAndWithoutGuard(t, guard.RespondAfterPrepare, "answered: false, a: , b: ", "answered: true, a: 1, b: ", func(s *scenario) string {
		p := s.producer(tv2)
		p.writes("1", "a", "b")
		s.intercept(1, 3, kmsg.WriteTxnMarkers, brokersim.DropRequest)
		s.stopReplication()
		ended := inBackground(func() error { return p.end(commit) })
		s.kill(1)
		time.Sleep(overdue)
		return fmt.Sprintf("answered: %v, a: %s, b: %s", ended() == nil, s.read("a"), s.read("b"))
	})
}

// stopReplication keeps the followers from fetching from broker 1.
func (s *scenario) stopReplication() {
	s.intercept(2, 1, kmsg.Fetch, brokersim.HoldRequest)
	s.intercept(3, 1, kmsg.Fetch, brokersim.HoldRequest)
	time.Sleep(600 * time.Millisecond) // until the fetches that are already waiting have returned
}

// A PrepareCommit record is replicated after the producer got a retriable error. The commit still completes, and neither
// a timeout nor an abort can intervene.
func TestPrepareRecord_CommittedLate(t *testing.T) {
	inBothVersions(t, func(s *scenario, v metadata.TransactionVersion) {
		p := s.producer(v)
		p.writes("1", "a")
		s.stopReplication()
		s.ErrorIs(p.end(commit), metadata.ErrCoordinatorNotAvailable)
		s.True(s.hasOpenTransaction("a"), "although its timeout is over")
		s.c.Heal()
		s.Equal("1", s.read("a"))
		s.ErrorIs(p.end(abort), metadata.ErrInvalidTxnState)
		s.NoError(p.end(commit))
	})
}

// A broker loses the role of transaction coordinator and regains it while its markers are in flight. The outcome of the
// old markers must not affect the ones that it sends afterwards.
func TestKAFKA16352_OldMarkersCancelNew(t *testing.T) {
	inBothVersions(t, func(s *scenario, v metadata.TransactionVersion) {
		p := s.producer(v)
		p.writes("1", "a", "b")
		s.intercept(1, 2, kmsg.WriteTxnMarkers, brokersim.HoldRequest) // these arrive after broker 2's markers, and are rejected
		s.intercept(1, 3, kmsg.WriteTxnMarkers, brokersim.HoldResponse)
		s.intercept(2, 3, kmsg.WriteTxnMarkers, brokersim.HoldRequest)
		s.NoError(p.end(commit))
		silent := s.c.Net().OneWay([]brokersim.End{brokersim.B(1)}, []brokersim.End{brokersim.Q(1)})
		s.c.Must(brokersim.LedBy(metadata.TransactionsTopic, 0, 2))
		s.settle()
		silent.Heal()
		s.c.Must(brokersim.FullISR())
		_, err := ask[*kmsg.ElectLeadersResponse](s, "a", &kmsg.ElectLeadersRequest{Version: 2, TimeoutMillis: 1000})
		s.NoError(err)
		s.c.Must(brokersim.LedBy(metadata.TransactionsTopic, 0, 1))
		s.settle()
		s.Equal("PrepareCommit", s.describe().State)
		s.c.Heal()
		s.settle()
		p.writes("2", "a", "b")
		s.NoError(p.end(abort))
		s.Equal("11", s.read("a")+s.read("b"))
	})
}

// A producer aborts an empty transaction while the markers of its last commit are in flight. It must not be fenced.
func TestKAFKA18464_CommitThenEmptyAbort(t *testing.T) {
	runScenario(t, func(s *scenario) {
		p := s.producer(tv2)
		p.writes("1", "a")
		markers := s.intercept(1, 2, kmsg.WriteTxnMarkers, brokersim.HoldRequest)
		s.NoError(p.end(commit))
		s.ErrorIs(p.end(abort), metadata.ErrConcurrentTransactions)
		s.ErrorIs(p.produce("b", "2"), metadata.ErrConcurrentTransactions)
		markers.Heal()
		s.NoError(p.end(abort))
		s.EqualValues(2, p.Epoch)
		s.Equal("1", s.read("a"))
	})
}

// A transaction needs no marker for a deleted partition, but must wait for a partition that only has no leader.
func TestKAFKA5202_NoLeaderIsNotDeleted(t *testing.T) {
	t.Run("deleted and created again", func(t *testing.T) {
		runScenario(t, func(s *scenario) {
			p := s.producer(tv2)
			p.writes("1", "a", "b", "alone")
			markers := s.intercept(1, 3, kmsg.WriteTxnMarkers, brokersim.HoldRequest)
			s.NoError(p.end(commit))
			_, err := ask[*kmsg.DeleteTopicsResponse](s, "a", &kmsg.DeleteTopicsRequest{Version: 5, TimeoutMillis: 1000, TopicNames: []string{"b", "alone"}})
			s.NoError(err)
			s.create("alone", 3)
			markers.Heal()
			s.settle()
			s.Equal("CompleteCommit", s.describe().State)
			s.Zero(s.c.Partition("alone", 0).HighWatermark)
		})
	})
	withAndWithoutGuard(t, guard.RetryLeaderlessMarkers, "PrepareCommit, then 1", "CompleteCommit, then ", func(s *scenario) string {
		p := s.producer(tv2)
		p.writes("1", "a", "alone")
		s.kill(3)
		s.NoError(p.end(commit))
		s.Equal("1", s.read("a"))
		state := s.describe().State
		s.start(3)
		return state + ", then " + s.read("alone")
	})
}

// A leader that has lost power never responds. The coordinator sends the marker to the next leader as soon as one is
// elected.
func TestAMarkerFollowsTheLeader(t *testing.T) {
	runScenario(t, func(s *scenario) {
		p := s.producer(tv2)
		p.writes("1", "b")
		s.NoError(s.c.Broker(3).PowerOff())
		s.NoError(p.end(commit))
		s.c.Must(brokersim.NewLeader("b", 0, 3))
		s.False(s.hasOpenTransaction("b"))
		s.start(3)
		p.writes("2", "alone")
		s.NoError(p.end(commit))
		s.Equal("12", s.read("b")+s.read("alone"))
	})
}
