package services

import (
	"flag"
	"time"

	"github.com/segmentio/kafka-go"
)

// kafkaGoBilling is the billing program on kafka-go.
func kafkaGoBilling() {
	readMessage := flag.Bool("read-message", false, "use ReadMessage in place of FetchMessage and CommitMessages")
	defaultAcks := flag.Bool("default-acks", false, "keep the writer's default for RequiredAcks")
	maxWait := flag.Duration("max-wait", 0, "the reader's MaxWait; 0 keeps the default")
	flag.Parse()
	ctx, stop := untilSignal()
	defer stop()

	bills := &kafka.Writer{Addr: kafka.TCP(brokers()...), Topic: "bills", BatchTimeout: 10 * time.Millisecond}
	if !*defaultAcks {
		bills.RequiredAcks = kafka.RequireAll
	}
	defer bills.Close()
	orders := kafka.NewReader(kafka.ReaderConfig{Brokers: brokers(), GroupID: "billing", Topic: "orders", MaxWait: *maxWait})
	defer orders.Close()
	next := orders.FetchMessage
	if *readMessage {
		next = orders.ReadMessage
	}
	for {
		order, err := next(ctx)
		if err == nil {
			err = bills.WriteMessages(ctx, kafka.Message{Value: order.Value})
		}
		if err == nil && !*readMessage {
			err = orders.CommitMessages(ctx, order)
		}
		if ctx.Err() != nil {
			return
		}
		check(err)
	}
}
