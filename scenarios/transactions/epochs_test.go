package transactions

import (
	"math"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/internal/dev/testmain"
	"github.com/brokersim/brokersim/metadata"
)

// A second producer initializes the transactional id while the first has an open transaction, and fences it.
func TestKIP98_TwoInstances(t *testing.T) {
	inBothVersions(t, func(s *scenario, v metadata.TransactionVersion) {
		first := s.producer(v)
		first.writes("1", "a")
		markers := s.intercept(1, 2, kmsg.WriteTxnMarkers, brokersim.HoldRequest)
		second := &producer{s: s, v: v, Producer: metadata.NoProducer}
		s.ErrorIs(second.init(), metadata.ErrConcurrentTransactions)
		markers.Heal()
		s.NoError(second.init())
		s.Equal([]event.Kind{event.TransactionEnded, event.TransactionPrepared, event.ProducerFenced}, s.causes(event.TransactionEnded))
		s.Equal(1, clustertest.Count(s.t, s.c, event.ProducerFenced))
		second.writes("2", "a")

		s.ErrorIs(first.produce("a", "3"), metadata.ErrInvalidProducerEpoch)
		s.ErrorIs(first.produce("b", "3"), metadata.ErrInvalidProducerEpoch)
		s.Error(first.commitOffset(noMember, 1))
		for _, err := range []error{first.add("b"), first.end(commit), first.end(abort), first.init()} {
			s.ErrorIs(err, metadata.ErrProducerFenced)
		}
		s.NoError(second.end(commit))
		s.Equal("2", s.read("a")+s.read("b"))
	})
	withAndWithoutGuard(t, guard.FenceAborts, false, true, func(s *scenario) (hangs bool) {
		s.producer(tv2).writes("1", "a")
		s.producer(tv2)
		time.Sleep(overdue)
		return s.hasOpenTransaction("a")
	})
}

// A transaction uses the highest producer epoch, and the transaction coordinator dies before it is complete. Package
// transaction tests the other ways in which that epoch can end.
func TestKAFKA20310_EpochExhausted(t *testing.T) {
	testmain.OnlyFullRun(t)
	runScenario(t, func(s *scenario) {
		s.create(metadata.TransactionsTopic, 1)
		s.create("a", 2)
		p, client := s.producer(tv2), s.connect(s.c.Broker(1))
		defer client.Close()
		for ; p.Epoch < math.MaxInt16-1; p.Epoch++ {
			if _, err := client.Do(s.t.Context(), p.initRequest()); err != nil {
				s.t.Fatal(err)
			}
		}
		p.writes("1", "a")
		markers := s.intercept(1, 2, kmsg.WriteTxnMarkers, brokersim.DropRequest)
		again := p.clone()
		s.NoError(p.end(commit))
		s.NotEqual(again.ID, p.ID)
		s.Zero(p.Epoch)
		s.ErrorIs(p.produce("a", "2"), metadata.ErrConcurrentTransactions)
		s.kill(1)
		markers.Heal()
		s.start(1)
		s.NoError(again.end(commit))
		s.Equal(p.Producer, again.Producer)
		p.writes("2", "a")
		s.NoError(p.end(commit))
		s.Equal("12", s.read("a"))
	}, brokersim.Brokers(2))
}

// The cluster is upgraded to TV2 during a transaction. The producer bumps its epoch before it switches, as the Java
// client does, so that a late TV1 request cannot add a partition to a TV2 transaction.
func TestKAFKA18227_UpgradeInFlight(t *testing.T) {
	runScenario(t, func(s *scenario) {
		p := s.producer(tv1)
		p.writes("1", "a", "b")
		late := p.clone()
		s.NoError(s.c.SetFeature(s.t.Context(), "transaction.version", 2))
		s.NoError(p.end(commit))
		s.NoError(p.init())
		p.v = tv2
		p.writes("2", "a")
		s.ErrorIs(late.add("b"), metadata.ErrProducerFenced)
		s.Len(s.describe().Topics, 1)
		s.NoError(p.end(commit))
		s.Equal("12 1", s.read("a")+" "+s.read("b"))
	}, level(tv1))
}

// The transaction coordinator dies in each state in which no marker is in flight, and the state survives.
func TestEveryStateSurvivesAFailover(t *testing.T) {
	inBothVersions(t, func(s *scenario, v metadata.TransactionVersion) {
		failover := func(state string) {
			s.settle()
			before, leader := s.describe(), s.c.Leader(metadata.TransactionsTopic, 0).ID()
			s.Equal(state, before.State)
			s.kill(leader)
			s.start(leader)
			s.Equal(before, s.describe())
		}
		p := s.producer(v)
		again := p.clone()
		s.NoError(p.init())
		failover("Empty")
		s.NoError(again.init())
		s.Equal(p.Producer, again.Producer)
		p.writes("1", "a")
		failover("Ongoing")
		p.writes("1", "b")
		s.NoError(p.end(commit))
		failover("CompleteCommit")

		p.writes("2", "a")
		begun := time.Now()
		failover("Ongoing")
		time.Sleep(overdue - time.Since(begun))
		s.Equal([]event.Kind{event.TransactionEnded, event.TransactionPrepared, event.TransactionTimedOut, event.TransactionBegun}, s.causes(event.TransactionEnded))
		failover("CompleteAbort")
		s.Equal("11", s.read("a")+s.read("b"))
	})
}

// A transactional id expires, but not while its transaction is open. It stays expired at the next transaction
// coordinator.
func TestAnIDExpires(t *testing.T) {
	runScenario(t, func(s *scenario) {
		p := s.producer(tv2)
		p.writes("1", "a")
		time.Sleep(2 * time.Second)
		s.NoError(p.end(commit))
		time.Sleep(2 * time.Second)
		s.Equal(id, s.last(event.TransactionalIDExpired).Data["id"])
		s.kill(1)
		s.ErrorIs(p.produce("a", "2"), metadata.ErrInvalidProducerIDMapping)
		old := p.ID
		s.NoError(p.init())
		s.NotEqual(old, p.ID)
	}, brokersim.BrokerConfig("transactional.id.expiration.ms=1000", "transaction.remove.expired.transaction.cleanup.interval.ms=500"))
}

// last returns the newest event of a kind.
func (s *scenario) last(kind event.Kind) (last event.Event) {
	for _, e := range clustertest.Events(s.t, s.c) {
		if e.Kind == kind {
			last = e
		}
	}
	s.NotZero(last.Seq, "no %s", kind)
	return last
}

// causes returns the chain of causes of the newest event of a kind: its own kind, that of its cause, and so on.
func (s *scenario) causes(kind event.Kind) (kinds []event.Kind) {
	all := clustertest.Events(s.t, s.c)
	for seq := s.last(kind).Seq; seq != 0; seq = all[seq-1].Cause {
		kinds = append(kinds, all[seq-1].Kind)
	}
	return kinds
}
