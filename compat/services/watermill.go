package services

import (
	"flag"

	"github.com/IBM/sarama"
	"github.com/ThreeDotsLabs/watermill"
	"github.com/ThreeDotsLabs/watermill-kafka/v3/pkg/kafka"
	"github.com/ThreeDotsLabs/watermill/message"
)

// watermillBilling is the billing program on watermill's router.
func watermillBilling() {
	defaultAcks := flag.Bool("default-acks", false, "keep the publisher's default for RequiredAcks")
	flag.Parse()
	ctx, stop := untilSignal()
	defer stop()

	logger := watermill.NewStdLogger(false, false)
	in, out := kafka.DefaultSaramaSubscriberConfig(), kafka.DefaultSaramaSyncPublisherConfig()
	in.Consumer.Offsets.Initial = sarama.OffsetOldest
	if !*defaultAcks {
		out.Producer.RequiredAcks = sarama.WaitForAll
	}
	orders, err := kafka.NewSubscriber(kafka.SubscriberConfig{Brokers: brokers(), ConsumerGroup: "billing",
		Unmarshaler: kafka.DefaultMarshaler{}, OverwriteSaramaConfig: in}, logger)
	check(err)
	bills, err := kafka.NewPublisher(kafka.PublisherConfig{Brokers: brokers(), Marshaler: kafka.DefaultMarshaler{}, OverwriteSaramaConfig: out}, logger)
	check(err)
	router, err := message.NewRouter(message.RouterConfig{}, logger)
	check(err)
	router.AddHandler("bill", "orders", orders, "bills", bills, func(order *message.Message) ([]*message.Message, error) {
		return []*message.Message{message.NewMessage(watermill.NewUUID(), order.Payload)}, nil
	})
	check(router.Run(ctx))
}
