// Package pricing runs a consume-transform-produce program through aborts and failovers, and checks its output. Each
// client library that supports transactions provides its own [Program].
//
// A program pauses before it ends each transaction, and asks whether to commit. Brokers are killed during that pause,
// so a transaction is always open at the time, regardless of the client's speed.
package pricing

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
)

// These constants are shared by all programs.
const (
	In, Out    = "orders", "priced"
	Partitions = 3
	Name       = "pricing" // of the group, and the transactional id
	Prefix     = "priced "
	AtOnce     = 10
)

const (
	orders      = 300
	maxFailures = 10 // the program is not restarted after this many failures
	timeout     = 3 * time.Minute
	tick        = 20 * time.Millisecond
)

// A Program reads In and writes each value, prefixed with Prefix, to Out, until ctx ends. After sending up to AtOnce
// records in a transaction, it calls commit to learn whether to commit. After an abort it processes the records again.
type Program func(ctx context.Context, addrs []string, commit func() bool) error

// A step is what happens to one transaction.
type step struct {
	victim func(*scenario) int32 // returns the broker to kill; nil kills none
	abort  bool
}

// script lists the steps for the first transactions; later ones are committed. A killed broker stays down until the
// next kill.
var script = []step{
	{}, {abort: true}, {},
	{victim: (*scenario).leader}, {},
	{victim: (*scenario).transactionCoordinator}, {},
	{victim: (*scenario).leader, abort: true}, {},
	{victim: (*scenario).transactionCoordinator, abort: true}, {},
}

type scenario struct {
	t    *testing.T
	c    *brokertest.C
	adm  *kadm.Client
	dead *brokersim.Broker
}

// Run fails the test unless the program prices each order exactly once. A program that fails is
// restarted, as by a supervisor; Run returns the errors of those failures.
func Run(t *testing.T, program Program, opts ...brokersim.Option) (failures []error) {
	s := &scenario{t: t, c: brokertest.Start(t, append(opts, brokersim.Topic(In, Partitions, 3), brokersim.Topic(Out, Partitions, 3),
		brokersim.BrokerConfig("offsets.topic.num.partitions=3", "transaction.state.log.num.partitions=3", "group.initial.rebalance.delay.ms=0"))...)}
	s.adm = kadm.NewClient(s.client())
	want := s.writeOrders()

	ctx, stop := context.WithTimeout(t.Context(), timeout)
	requests := make(chan chan<- bool)
	var running sync.WaitGroup
	defer running.Wait()
	defer stop()
	running.Go(func() {
		defer stop()
		failures = s.supervise(ctx, program, requests)
	})
	s.runScript(ctx, requests)
	stop()
	running.Wait()

	s.restartDead()
	committed, written := s.read(kgo.ReadCommitted()), s.read(kgo.ReadUncommitted())
	require.ElementsMatch(t, want, committed)
	require.Greater(t, len(written), orders, "aborted records are in the log")
	t.Logf("orders=%d priced=%d aborted=%d restarts=%d", orders, len(committed), len(written)-len(committed), len(failures))
	return failures
}

// supervise runs and restarts the program until ctx ends or it has failed maxFailures times.
func (s *scenario) supervise(ctx context.Context, program Program, requests chan<- chan<- bool) (failures []error) {
	commit := func() bool {
		decision := make(chan bool, 1)
		select {
		case requests <- decision:
		case <-ctx.Done():
		}
		select {
		case commit := <-decision:
			return commit
		case <-ctx.Done():
			return false
		}
	}
	for len(failures) < maxFailures {
		err := program(ctx, s.c.Addrs(), commit)
		if ctx.Err() != nil {
			break
		}
		s.t.Logf("the program has failed: %v", err)
		failures = append(failures, err)
	}
	return failures
}

// runScript decides each of the program's transactions according to script, until the group has committed every order.
func (s *scenario) runScript(ctx context.Context, requests <-chan chan<- bool) {
	for n := 0; n < len(script) || s.position(ctx) < orders; {
		select {
		case decision := <-requests:
			decision <- n >= len(script) || s.runStep(script[n])
			n++
		case <-time.After(tick):
		case <-ctx.Done():
			require.FailNow(s.t, "the program did not finish", "it reached the end of %d transactions", n)
		}
	}
}

func (s *scenario) runStep(step step) (commit bool) {
	if step.abort {
		s.leader() // waits until there is something to abort
	}
	if step.victim != nil {
		s.restartDead()
		s.dead = s.c.Broker(step.victim(s))
		require.NoError(s.t, s.dead.Kill())
	}
	return !step.abort
}

func (s *scenario) restartDead() {
	if s.dead != nil {
		require.NoError(s.t, s.dead.Start())
		s.c.Must(brokersim.FullISR())
		s.dead = nil
	}
}

// leader returns the leader of a partition that has records of the open transaction.
func (s *scenario) leader() (broker int32) {
	s.c.Must(func(now brokersim.Snapshot) (bool, string) {
		for _, p := range now.Partitions {
			if p.Topic == Out && p.LastStable < p.HighWatermark {
				broker = p.Leader
				return true, ""
			}
		}
		return false, "records of an open transaction"
	})
	return broker
}

// transactionCoordinator returns the transaction coordinator of the open transaction. It searches by state, because
// Kafka Streams generates its own transactional ids.
func (s *scenario) transactionCoordinator() (broker int32) {
	s.c.Must(func(now brokersim.Snapshot) (bool, string) {
		for _, txn := range now.Transactions {
			if txn.State == "Ongoing" {
				broker = txn.Broker
				return true, ""
			}
		}
		return false, "an open transaction"
	})
	return broker
}
