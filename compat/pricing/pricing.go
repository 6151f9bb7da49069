// Package pricing puts a consume-transform-produce program through aborts and failovers, and counts
// what it has written. Each client with transactions takes part with a [Program] of its own.
//
// A program stops before the end of each transaction and asks whether to commit. That is when
// brokers die, so each death finds a transaction open, however fast or slow the client is.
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

// What all programs agree on.
const (
	In, Out    = "orders", "priced"
	Partitions = 3
	Name       = "pricing" // of the group, and the transactional id
	Prefix     = "priced "
	AtOnce     = 10
)

const (
	orders   = 300
	lives    = 10 // of a program
	patience = 3 * time.Minute
	tick     = 20 * time.Millisecond
)

// A Program reads In and writes each value, behind Prefix, to Out, until ctx ends. When it has sent
// up to AtOnce records in a transaction, it asks whether to commit. After an abort it does them again.
type Program func(ctx context.Context, addrs []string, commit func() bool) error

// A step is what happens to one transaction.
type step struct {
	dies  func(*story) int32 // nil: nobody
	abort bool
}

// script is for the first transactions; the others are committed. A broker stays dead until the
// next one is to die.
var script = []step{
	{}, {abort: true}, {},
	{dies: (*story).leader}, {},
	{dies: (*story).transactionsBroker}, {},
	{dies: (*story).leader, abort: true}, {},
	{dies: (*story).transactionsBroker, abort: true}, {},
}

type story struct {
	t    *testing.T
	c    *brokertest.C
	adm  *kadm.Client
	dead *brokersim.Broker
}

// Run fails the test unless the program prices each order exactly once. A program that fails is
// started again, as by a supervisor; Run returns why it did.
func Run(t *testing.T, program Program, opts ...brokersim.Option) (failures []error) {
	s := &story{t: t, c: brokertest.Start(t, append(opts, brokersim.Topic(In, Partitions, 3), brokersim.Topic(Out, Partitions, 3),
		brokersim.BrokerConfig("offsets.topic.num.partitions=3", "transaction.state.log.num.partitions=3", "group.initial.rebalance.delay.ms=0"))...)}
	s.adm = kadm.NewClient(s.client())
	want := s.order()

	ctx, stop := context.WithTimeout(t.Context(), patience)
	asks := make(chan chan<- bool)
	var running sync.WaitGroup
	defer running.Wait()
	defer stop()
	running.Go(func() {
		defer stop()
		failures = s.supervise(ctx, program, asks)
	})
	s.direct(ctx, asks)
	stop()
	running.Wait()

	s.revive()
	committed, written := s.read(kgo.ReadCommitted()), s.read(kgo.ReadUncommitted())
	require.ElementsMatch(t, want, committed)
	require.Greater(t, len(written), orders, "aborted records are in the log")
	t.Logf("orders=%d priced=%d aborted=%d restarts=%d", orders, len(committed), len(written)-len(committed), len(failures))
	return failures
}

// supervise runs the program until ctx ends or it has no life left.
func (s *story) supervise(ctx context.Context, program Program, asks chan<- chan<- bool) (failures []error) {
	commit := func() bool {
		answer := make(chan bool, 1)
		select {
		case asks <- answer:
		case <-ctx.Done():
		}
		select {
		case commit := <-answer:
			return commit
		case <-ctx.Done():
			return false
		}
	}
	for len(failures) < lives {
		err := program(ctx, s.c.Addrs(), commit)
		if ctx.Err() != nil {
			break
		}
		s.t.Logf("the program has failed: %v", err)
		failures = append(failures, err)
	}
	return failures
}

// direct answers the program by the script, until its group has committed every order.
func (s *story) direct(ctx context.Context, asks <-chan chan<- bool) {
	for n := 0; n < len(script) || s.position(ctx) < orders; {
		select {
		case answer := <-asks:
			answer <- n >= len(script) || s.play(script[n])
			n++
		case <-time.After(tick):
		case <-ctx.Done():
			require.FailNow(s.t, "the program does not get through", "it has asked %d times", n)
		}
	}
}

func (s *story) play(step step) (commit bool) {
	if step.abort {
		s.leader() // waits until there is something to abort
	}
	if step.dies != nil {
		s.revive()
		s.dead = s.c.Broker(step.dies(s))
		require.NoError(s.t, s.dead.Kill())
	}
	return !step.abort
}

func (s *story) revive() {
	if s.dead != nil {
		require.NoError(s.t, s.dead.Start())
		s.c.Must(brokersim.FullISR())
		s.dead = nil
	}
}

// leader returns the leader of a partition that has records of the open transaction.
func (s *story) leader() (broker int32) {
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

// transactionsBroker goes by the state, since Kafka Streams makes up its transactional ids.
func (s *story) transactionsBroker() (broker int32) {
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
