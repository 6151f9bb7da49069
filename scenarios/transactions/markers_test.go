package transactions

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/guard"
	"github.com/brokersim/brokersim/metadata"
)

// A marker is written, but its answer is lost. The same marker has to be accepted again.
func TestKAFKA19999_MarkerRetriedAfterLostAnswer(t *testing.T) {
	inBoth(t, func(s *story, v metadata.TransactionVersion) {
		p := s.producer(v)
		p.writes("1", "a", "b")
		lost := s.between(1, 2, kmsg.WriteTxnMarkers, brokersim.DropResponse)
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

// The id's broker dies when one partition has its marker and the other has not.
func TestTheNextBrokerFinishes(t *testing.T) {
	guarded(t, guard.MarkAgain, "1 1", "1 ", func(s *story) string {
		p := s.producer(tv2)
		p.writes("1", "a", "b")
		s.between(1, 3, kmsg.WriteTxnMarkers, brokersim.DropRequest)
		again := p.echo()
		s.NoError(p.end(commit))
		s.settle()
		s.kill(1)
		if guard.MarkAgain.Holds() {
			s.NoError(again.end(commit))
			s.Equal(p.Producer, again.Producer)
			s.Equal([]event.Kind{event.TransactionEnded, event.TransactionPrepared, event.LeaderElected, event.BrokerFenced, event.BrokerGone, event.BrokerKilled},
				s.causes(event.TransactionEnded))
		}
		return s.read("a") + " " + s.read("b")
	})
}

// The id's broker dies with a decision that no follower has. The next one lets the transaction time out,
// so nobody may have heard of a commit.
func TestADecisionThatIsLost(t *testing.T) {
	guarded(t, guard.AnswerAfterPrepare, "answered: false, a: , b: ", "answered: true, a: 1, b: ", func(s *story) string {
		p := s.producer(tv2)
		p.writes("1", "a", "b")
		s.between(1, 3, kmsg.WriteTxnMarkers, brokersim.DropRequest)
		s.stopCopying()
		ended := meanwhile(func() error { return p.end(commit) })
		s.kill(1)
		time.Sleep(overdue)
		return fmt.Sprintf("answered: %v, a: %s, b: %s", ended() == nil, s.read("a"), s.read("b"))
	})
}

// stopCopying keeps the followers from fetching from broker 1.
func (s *story) stopCopying() {
	s.between(2, 1, kmsg.Fetch, brokersim.HoldRequest)
	s.between(3, 1, kmsg.Fetch, brokersim.HoldRequest)
	time.Sleep(600 * time.Millisecond) // until the fetches that wait there are answered
}

// A decision is committed after its producer was told to try again. It is carried out all the same, and
// nothing else can be decided in between.
func TestADecisionThatIsLate(t *testing.T) {
	inBoth(t, func(s *story, v metadata.TransactionVersion) {
		p := s.producer(v)
		p.writes("1", "a")
		s.stopCopying()
		s.ErrorIs(p.end(commit), metadata.ErrCoordinatorNotAvailable)
		s.True(s.held("a"), "although its timeout is over")
		s.c.Heal()
		s.Equal("1", s.read("a"))
		s.ErrorIs(p.end(abort), metadata.ErrInvalidTxnState)
		s.NoError(p.end(commit))
	})
}

// A broker loses an id and gets it back while its markers are on their way. What becomes of those does
// not concern the ones that it sends then.
func TestKAFKA16352_OldMarkersCancelNew(t *testing.T) {
	inBoth(t, func(s *story, v metadata.TransactionVersion) {
		p := s.producer(v)
		p.writes("1", "a", "b")
		s.between(1, 2, kmsg.WriteTxnMarkers, brokersim.HoldRequest) // to be refused, after those of broker 2
		s.between(1, 3, kmsg.WriteTxnMarkers, brokersim.HoldResponse)
		s.between(2, 3, kmsg.WriteTxnMarkers, brokersim.HoldRequest)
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

// A producer aborts nothing while the markers of its last commit are on their way. It is not fenced.
func TestKAFKA18464_CommitThenEmptyAbort(t *testing.T) {
	tell(t, func(s *story) {
		p := s.producer(tv2)
		p.writes("1", "a")
		markers := s.between(1, 2, kmsg.WriteTxnMarkers, brokersim.HoldRequest)
		s.NoError(p.end(commit))
		s.ErrorIs(p.end(abort), metadata.ErrConcurrentTransactions)
		s.ErrorIs(p.produce("b", "2"), metadata.ErrConcurrentTransactions)
		markers.Heal()
		s.NoError(p.end(abort))
		s.EqualValues(2, p.Epoch)
		s.Equal("1", s.read("a"))
	})
}

// A deleted partition needs no marker. One without a leader does.
func TestKAFKA5202_NoLeaderIsNotDeleted(t *testing.T) {
	t.Run("deleted and created again", func(t *testing.T) {
		tell(t, func(s *story) {
			p := s.producer(tv2)
			p.writes("1", "a", "b", "alone")
			markers := s.between(1, 3, kmsg.WriteTxnMarkers, brokersim.HoldRequest)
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
	guarded(t, guard.MarkLeaderless, "PrepareCommit, then 1", "CompleteCommit, then ", func(s *story) string {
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

// A leader that has lost power answers nothing. Its marker goes to the next one as soon as there is one.
func TestAMarkerFollowsTheLeader(t *testing.T) {
	tell(t, func(s *story) {
		p := s.producer(tv2)
		p.writes("1", "b")
		s.NoError(s.c.Broker(3).PowerOff())
		s.NoError(p.end(commit))
		s.c.Must(brokersim.NewLeader("b", 0, 3))
		s.False(s.held("b"))
		s.start(3)
		p.writes("2", "alone")
		s.NoError(p.end(commit))
		s.Equal("12", s.read("b")+s.read("alone"))
	})
}
