package rocketmq

import (
	"context"
	"testing"
	"time"

	"github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/producer"
	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
)

// docs/rocketmq.md shows this test.
func TestGoClient_PoisonedOrderBecomesADeadLetter(t *testing.T) {
	c := brokertest.Start(t, brokersim.RocketMQ(0), brokersim.RocketMQDelayLevels(10*time.Millisecond),
		brokersim.Topic("orders", 4, 3), brokersim.Topic(".DLQ.billing", 1, 3))
	nameServer := []string{c.RocketMQ().Addr()}

	billing, err := rocketmq.NewPushConsumer(consumer.WithNameServer(nameServer),
		consumer.WithGroupName("billing"), consumer.WithInstance(t.Name()+"-billing"))
	require.NoError(t, err)
	require.NoError(t, billing.Subscribe("orders", consumer.MessageSelector{},
		func(context.Context, ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
			return consumer.ConsumeRetryLater, nil // your handler
		}))
	require.NoError(t, billing.Start())
	defer billing.Shutdown()

	shop, err := rocketmq.NewProducer(producer.WithNameServer(nameServer), producer.WithInstanceName(t.Name()+"-shop"))
	require.NoError(t, err)
	require.NoError(t, shop.Start())
	defer shop.Shutdown()
	_, err = shop.SendSync(t.Context(), primitive.NewMessage("orders", []byte("poison")))
	require.NoError(t, err)

	c.Must(brokersim.Committed(".DLQ.billing", 0, 1)) // after sixteen retries
}
