package exactlyonce

import (
	"errors"
	"time"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/clock"
)

// A mishap is a death between the write of a price and its commit.
type mishap struct {
	what   string
	victim func(brokersim.Snapshot) (broker int32) // nil: the program
	lesson string
}

func (t *telling) mishaps() []mishap {
	const program, leader = "the program is killed", "the leader of priced-0 is killed"
	if !t.transactional {
		return []mishap{
			{program, nil, "The price is written and the offset is not. Nothing ties the two together, so the order is priced again."},
			{leader, leaderOfPrices, "The price was acknowledged, so the next leader has it. That takes no transaction."},
			{"the group's broker is killed", brokerOfGroup, "The offsets are in a replicated log, and its next leader takes the commit."},
		}
	}
	return []mishap{
		{program, nil, "The new process has the same transactional id. That aborts the first price, which no reader has been given."},
		{leader, leaderOfPrices, "The next leader sees the open transaction in its own log, and holds readers back until the marker comes."},
		{"the transaction's broker (Kafka's transaction coordinator) is killed", brokerOfTransaction,
			"The transaction's state is in a replicated log, too. Its next leader finds the transaction open, and sees it to its end."},
	}
}

func leaderOfPrices(s brokersim.Snapshot) int32 {
	p, _ := s.Partition(priced, 0)
	return p.Leader
}

func brokerOfGroup(s brokersim.Snapshot) int32 {
	g, _ := s.Group(group)
	return g.Broker
}

func brokerOfTransaction(s brokersim.Snapshot) int32 {
	tx, _ := s.Transaction(id)
	return tx.Broker
}

// suffer lets the program work in silence up to an order, and tells all of that order and its mishap.
func (t *telling) suffer(m mishap, order int64) error {
	if err := t.workUpTo(order); err != nil {
		return err
	}
	t.stage.Heading("at %s %s", name(order), m.what)
	t.stage.Zero()
	t.told = t.cluster.Snapshot().Seq
	defer func() { t.told = 0 }()
	if err := t.write(); err != nil {
		return err
	}
	var err error
	if m.victim == nil {
		err = t.killProgram()
	} else {
		err = t.killBroker(m.victim)
	}
	if err == nil {
		t.stage.Print("  " + m.lesson)
	}
	return err
}

func (t *telling) killProgram() error {
	t.pricer.kill()
	t.say("the program is killed before it commits, and is started again")
	if err := t.pricer.start(t.ctx); err != nil {
		return err
	}
	if err := t.write(); err != nil {
		return err
	}
	return t.commit()
}

// killBroker kills the broker that has a role. It stays dead until the order in hand is committed.
func (t *telling) killBroker(role func(brokersim.Snapshot) int32) error {
	victim, err := t.holder(role, 0)
	if err != nil {
		return err
	}
	if err := victim.Kill(); err != nil {
		return err
	}
	if _, err := t.holder(role, victim.ID()); err != nil {
		return err
	}
	if err := errors.Join(t.commit(), victim.Start()); err != nil {
		return err
	}
	t.stage.Say("broker %d is started again", victim.ID())
	return t.cluster.Wait(t.ctx, brokersim.FullISR())
}

// holder waits until a role is with another broker than this one, and returns that broker.
func (t *telling) holder(role func(brokersim.Snapshot) int32, not int32) (b *brokersim.Broker, _ error) {
	err := t.cluster.Wait(t.ctx, func(s brokersim.Snapshot) (bool, string) {
		b = t.cluster.Broker(role(s))
		return b != nil && b.ID() != not, "a broker to take over"
	})
	return b, err
}

// write has the next price written, and says who can see it.
func (t *telling) write() error {
	price, err := t.pricer.write(t.ctx)
	for ; err != nil; price, err = t.pricer.write(t.ctx) {
		if err := t.supervise(err); err != nil {
			return err
		}
	}
	readers := "readers are given it at once"
	if p, _ := t.cluster.Snapshot().Partition(priced, 0); p.LastStable <= price.Offset {
		readers = "that is the last stable offset, and readers wait there"
	}
	t.say("the price of %s is written at offset %d: %s", price.Key, price.Offset, readers)
	return clock.Sleep(t.ctx, 50*time.Millisecond) // long enough for a page to show the logs as they are
}

// commit sees the order in hand through.
func (t *telling) commit() error {
	order := t.pricer.order.Offset
	if err := t.supervise(t.pricer.commit(t.ctx)); err != nil {
		return err
	}
	if err := t.workUpTo(order + 1); err != nil {
		return err
	}
	t.say("%s is committed", name(order))
	return nil
}

// say says something, during a mishap after the events that have led to it.
func (t *telling) say(format string, args ...any) {
	if t.told != 0 {
		t.told = t.stage.Retell(t.ctx, t.cluster, t.told,
			event.TransactionBegun, event.TransactionPrepared, event.TransactionEnded, event.TransactionTimedOut, event.ProducerFenced,
			event.BrokerKilled, event.LeaderElected, event.TransactionsLoaded, event.OffsetsLoaded)
	}
	t.stage.Say(format, args...)
}
