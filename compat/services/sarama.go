package services

import "github.com/IBM/sarama"

// saramaBilling is the billing program on sarama.
func saramaBilling() {
	ctx, stop := untilSignal()
	defer stop()
	config := sarama.NewConfig()
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	config.Producer.RequiredAcks, config.Producer.Return.Successes = sarama.WaitForAll, true
	bills, err := sarama.NewSyncProducer(brokers(), config)
	check(err)
	defer bills.Close()
	group, err := sarama.NewConsumerGroup(brokers(), "billing", config)
	check(err)
	defer group.Close()
	for {
		err := group.Consume(ctx, []string{"orders"}, biller{bills})
		if ctx.Err() != nil {
			return
		}
		check(err)
	}
}

// A biller marks an order as consumed after its bill has been acknowledged.
type biller struct{ bills sarama.SyncProducer }

func (biller) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (biller) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (b biller) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for order := range claim.Messages() {
		_, _, err := b.bills.SendMessage(&sarama.ProducerMessage{Topic: "bills", Value: sarama.ByteEncoder(order.Value)})
		check(err)
		session.MarkMessage(order, "")
	}
	return nil
}
