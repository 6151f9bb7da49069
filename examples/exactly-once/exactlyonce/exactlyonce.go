// Package exactlyonce shows what a transaction buys. A program reads an order, writes its price, and
// commits that it has read the order. Three times somebody dies between the last two steps: the
// program, the broker that has the price, and the broker that is to take the commit.
//
// The story is told twice. At least once, the price is there for good when the program dies, and its
// successor prices the order again. In a transaction, price and commit count together or not at all.
// pricer.go is the program, and has all that differs between the two.
//
// The exit status is 1 if an order has no price, or has two in spite of transactions.
package exactlyonce

import (
	"context"
	"fmt"
	"io"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/examples/internal/story"
	"github.com/brokersim/brokersim/history"
)

const (
	priced = "priced"   // the topic that the program writes
	group  = "pricing"  // its group
	id     = "pricer-1" // its name in the group, and a transactional id whose broker has no other role in the story
)

// Run tells the story on out.
func Run(ctx context.Context, out io.Writer, opts ...brokersim.Option) (story.Outcome, error) {
	return compare(ctx, story.NewStage(out), 1000, opts)
}

// compare has so many orders priced without transactions, and then with them.
func compare(ctx context.Context, stage *story.Stage, orders int64, opts []brokersim.Option) (verdict, error) {
	stage.Heading("AT LEAST ONCE: for each of %d orders the program writes the price, and then commits its offset", orders)
	plain := &telling{ctx: ctx, stage: stage, orders: orders}
	plain.history.Allow(history.ErrDoubled)
	without, err := plain.tell(opts)
	if err != nil {
		return verdict{}, fmt.Errorf("at least once: %w", err)
	}
	stage.Heading("EXACTLY ONCE: the same, with price and offset of each order in one transaction")
	with, err := (&telling{ctx: ctx, stage: stage, orders: orders, transactional: true}).tell(opts)
	if err != nil {
		return verdict{}, fmt.Errorf("exactly once: %w", err)
	}
	stage.Heading("what the transaction buys")
	stage.Print(fmt.Sprintf("  at least once  %v\n  exactly once   %v\n", without, with))
	return verdict{without, with}, nil
}

// A telling is one of the two halves of the story, on a cluster of its own.
type telling struct {
	ctx           context.Context
	stage         *story.Stage
	orders        int64
	transactional bool

	cluster *brokersim.Cluster
	history history.Records
	pricer  *pricer
	told    uint64 // the newest event that is dealt with; 0 between mishaps, where none is narrated
}

func (t *telling) tell(opts []brokersim.Option) (_ tally, err error) {
	t.cluster, err = brokersim.New(t.ctx, append(opts,
		brokersim.Topic(story.Topic, 1, 3), brokersim.Topic(priced, 1, 3),
		brokersim.BrokerConfig("min.insync.replicas=2", "offsets.topic.num.partitions=3", "transaction.state.log.num.partitions=3"),
	)...)
	if err != nil {
		return tally{}, err
	}
	defer t.cluster.Close()
	if err := t.placeOrders(); err != nil {
		return tally{}, err
	}
	t.pricer = &pricer{cluster: t.cluster, transactional: t.transactional, reports: t.history.Producer(id)}
	defer t.pricer.kill()
	if err := t.pricer.start(t.ctx); err != nil {
		return tally{}, err
	}
	for i, m := range t.mishaps() {
		if err := t.suffer(m, t.orders*int64(i+1)/4); err != nil {
			return tally{}, fmt.Errorf("%s: %w", m.what, err)
		}
	}
	if err := t.workUpTo(t.orders); err != nil {
		return tally{}, err
	}
	return t.audit(t.orders / 4)
}

// name returns the key of the order at an offset, and of its price.
func name(order int64) string { return fmt.Sprintf("order-%04d", order) }

func (t *telling) placeOrders() error {
	shop, err := story.NewClient(t.cluster, kgo.DefaultProduceTopic(story.Topic))
	if err != nil {
		return err
	}
	defer shop.Close()
	reports := t.history.Producer("shop")
	var orders []*kgo.Record
	var sent []*history.Send
	for n := range t.orders {
		orders = append(orders, kgo.KeyStringRecord(name(n), "one of everything, please"))
		sent = append(sent, reports.Sending(story.Topic, name(n)))
	}
	if err := shop.ProduceSync(t.ctx, orders...).FirstErr(); err != nil {
		return fmt.Errorf("placing the orders: %w", err)
	}
	for i, order := range orders {
		sent[i].Acked(order.Partition, order.Offset)
	}
	return nil
}

// workUpTo lets the program work until it has committed the orders below an offset, and readers can
// have their prices.
func (t *telling) workUpTo(offset int64) error {
	for t.pricer.committed < offset {
		_, err := t.pricer.write(t.ctx)
		if err == nil {
			err = t.pricer.commit(t.ctx)
		}
		if err := t.supervise(err); err != nil {
			return err
		}
	}
	if !t.transactional {
		return nil
	}
	return t.cluster.Wait(t.ctx, brokersim.TransactionEnded(id))
}

// supervise starts the program again if it has ended with an error. That is all the recovery it needs.
// kgo may give up while a broker is dead: it asks brokers at random for the next one, three times.
func (t *telling) supervise(ended error) error {
	for tries := 0; ended != nil && t.ctx.Err() == nil && tries < 20; tries++ {
		t.say("the program gives up, and is started again: %v", ended)
		t.pricer.kill()
		ended = t.pricer.start(t.ctx)
	}
	return ended
}
