package transactions

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition/batchtest"
	"github.com/brokersim/brokersim/wire"
)

// plain is a non-transactional batch.
var plain = batchtest.Spec{Records: batchtest.Values("-")}

// A request that is rejected during a transaction does not affect that transaction. scenarios/answers compares many more
// rejections with Kafka's.
func TestBadInputLosesNothing(t *testing.T) {
	inBothVersions(t, func(s *scenario, v metadata.TransactionVersion) {
		p := s.producer(v)
		s.ErrorIs(p.end(commit), metadata.ErrInvalidTxnState, "without a begin")
		p.writes("1", "a")

		ahead, stranger := p.clone(), p.clone()
		ahead.setIdentity(p.ID, p.Epoch+1)
		stranger.setIdentity(p.ID+1, 0)
		s.ErrorIs(ahead.end(abort), metadata.ErrProducerFenced)
		s.ErrorIs(ahead.produce("a", "x"), metadata.ErrInvalidProducerEpoch)
		s.ErrorIs(ahead.produce("b", "x"), metadata.ErrInvalidProducerEpoch)
		s.ErrorIs(stranger.end(abort), metadata.ErrInvalidProducerIDMapping)
		s.ErrorIs(p.send(new("unknown"), "b", p.batch("b", "x")), metadata.ErrInvalidProducerIDMapping)
		s.ErrorIs(p.send(nil, "a", p.batch("a", "x")), metadata.ErrTransactionalIDAuthorizationFailed)
		control := p.batch("a", "x")
		control.Control = true
		s.ErrorIs(p.send(new(id), "a", control), metadata.ErrInvalidRecord)
		s.ErrorIs(s.sendMarker("a", metadata.Marker{Producer: metadata.NoProducer}), metadata.ErrInvalidRequest)
		long := p.initRequest()
		long.TransactionTimeoutMillis = 900_001
		resp, err := ask[*kmsg.InitProducerIDResponse](s, metadata.TransactionsTopic, long)
		s.NoError(err)
		s.ErrorIs(wire.Err(resp.ErrorCode), metadata.ErrInvalidTransactionTimeout)

		p.writes("2", "a", "b")
		s.NoError(p.end(commit))
		s.Equal("12 2", s.read("a")+" "+s.read("b"))
	})
}

// Transactions work on a single broker with the default configs.
func TestOneBroker(t *testing.T) {
	inBothVersions(t, func(s *scenario, _ metadata.TransactionVersion) {
		clustertest.NeedVirtualClients(s.t)
		cl := clustertest.Producer(s.t, s.c, kgo.TransactionalID(id))
		for i, end := range []kgo.TransactionEndTry{kgo.TryCommit, kgo.TryAbort, kgo.TryCommit} {
			s.NoError(cl.BeginTransaction())
			clustertest.Produce(s.t, cl, fmt.Sprint(i))
			s.NoError(cl.EndTransaction(s.t.Context(), end))
		}
		s.Equal("02", s.read("orders"))
	}, brokersim.Brokers(1), brokersim.Topic("orders", 1, 1))
}

// The next transaction's first request waits while the previous one's markers are being written. With Strict, a TV1
// client gets CONCURRENT_TRANSACTIONS instead and must retry, as in Kafka.
func TestNextTransactionWaitsForMarkers(t *testing.T) {
	next := func(s *scenario, v metadata.TransactionVersion) error {
		s.intercept(1, 2, kmsg.WriteTxnMarkers, brokersim.Delay(50*time.Millisecond))
		p := s.producer(v)
		p.writes("1", "a")
		s.NoError(p.end(commit))
		if v == tv1 {
			return p.add("a")
		}
		return p.produce("a", "2")
	}
	inBothVersions(t, func(s *scenario, v metadata.TransactionVersion) { s.NoError(next(s, v)) })
	runScenario(t, func(s *scenario) { s.NoError(next(s, tv2)) }, brokersim.Strict())
	runScenario(t, func(s *scenario) { s.ErrorIs(next(s, tv1), metadata.ErrConcurrentTransactions) }, brokersim.Strict())
}

// No transaction begins while __transaction_state has too few in-sync replicas, and an event reports the reason.
func TestTransactionsWaitForReplicas(t *testing.T) {
	runScenario(t, func(s *scenario) {
		p := s.producer(tv2)
		s.kill(2)
		s.kill(3)
		s.ErrorIs(p.produce("a", "1"), metadata.ErrNotEnoughReplicas)
		s.Contains(event.Narrate(s.last(event.TransactionsWait)), "1 replica is in sync, and min.insync.replicas is 2")
		s.NoError(s.c.Broker(2).Start())
		s.start(3)
		p.writes("1", "a")
		s.NoError(p.end(commit))
		s.Equal("1", s.read("a"))
	})
}
