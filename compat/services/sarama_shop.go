package services

import (
	"flag"
	"strconv"
	"sync"
	"time"

	"github.com/IBM/sarama"
)

// saramaShop writes the numbers from 0 to the topic "orders" with an AsyncProducer, and ends when all are acknowledged. It
// allows one request in flight, so that retries should keep the order of a partition. Its start time is the key of each record.
func saramaShop() {
	count := flag.Int("orders", 40, "the number of orders")
	flag.Parse()
	config := sarama.NewConfig()
	config.Net.MaxOpenRequests = 1
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Producer.Retry.Max, config.Producer.Retry.Backoff = 100, 500*time.Millisecond
	config.Producer.Partitioner = sarama.NewRoundRobinPartitioner
	producer, err := sarama.NewAsyncProducer(brokers(), config)
	check(err)

	var results sync.WaitGroup
	results.Go(func() {
		for failure := range producer.Errors() {
			check(failure)
		}
	})
	start := time.Now().Format(time.StampMilli)
	for i := range *count {
		producer.Input() <- &sarama.ProducerMessage{Topic: "orders", Key: sarama.StringEncoder(start), Value: sarama.StringEncoder(strconv.Itoa(i))}
		time.Sleep(50 * time.Millisecond)
	}
	producer.AsyncClose()
	results.Wait()
}
