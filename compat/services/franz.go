package services

import (
	"log"

	"github.com/twmb/franz-go/pkg/kgo"
)

// franzBilling is the billing program on franz-go.
func franzBilling() {
	ctx, stop := untilSignal()
	defer stop()
	client, err := kgo.NewClient(kgo.SeedBrokers(brokers()...), kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"),
		kgo.DefaultProduceTopic("bills"), kgo.AutoCommitMarks())
	check(err)
	defer client.Close()
	for ctx.Err() == nil {
		fetches := client.PollFetches(ctx)
		fetches.EachError(func(_ string, _ int32, err error) { log.Print(err) })
		for order := range fetches.RecordsAll() {
			err := client.ProduceSync(ctx, kgo.SliceRecord(order.Value)).FirstErr()
			if ctx.Err() != nil {
				return
			}
			check(err)
			client.MarkCommitRecords(order)
		}
	}
}
