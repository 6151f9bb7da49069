package findthebug

import (
	"context"

	"github.com/twmb/franz-go/pkg/kgo"
)

// A Service is the program under test. It consumes orders and calls bill for each, until ctx ends or something fails.
// It does not know brokersim: in production, connect has the address of a real cluster.
type Service func(ctx context.Context, connect []kgo.Opt, bill func(*kgo.Record) error) error

// CommitFirst has the bug: if it crashes between the commit and the bills, no later process gets these orders.
func CommitFirst(ctx context.Context, connect []kgo.Opt, bill func(*kgo.Record) error) error {
	return consume(ctx, connect, func(cl *kgo.Client, orders []*kgo.Record) error {
		if err := cl.CommitRecords(ctx, orders...); err != nil {
			return err
		}
		return billAll(orders, bill)
	})
}

// BillFirst is the fix. After a crash it may bill an order again, so bill must be idempotent.
func BillFirst(ctx context.Context, connect []kgo.Opt, bill func(*kgo.Record) error) error {
	return consume(ctx, connect, func(cl *kgo.Client, orders []*kgo.Record) error {
		if err := billAll(orders, bill); err != nil {
			return err
		}
		return cl.CommitRecords(ctx, orders...)
	})
}

func billAll(orders []*kgo.Record, bill func(*kgo.Record) error) error {
	for _, order := range orders {
		if err := bill(order); err != nil {
			return err
		}
	}
	return nil
}

// consume passes the orders of each poll to handle. The member is static, so that a restarted process gets its partitions
// back without waiting for the old session to time out.
func consume(ctx context.Context, connect []kgo.Opt, handle func(*kgo.Client, []*kgo.Record) error) error {
	cl, err := kgo.NewClient(append(connect, kgo.WithContext(ctx), kgo.ClientID("billing"),
		kgo.ConsumerGroup("billing"), kgo.InstanceID("billing"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit())...)
	if err != nil {
		return err
	}
	defer cl.Close()
	for {
		fetches := cl.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return err
		}
		if err := handle(cl, fetches.Records()); err != nil {
			return err
		}
	}
}
