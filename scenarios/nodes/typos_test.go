package nodes

import (
	"log/slog"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
)

type warnings chan string

func (w warnings) Write(line []byte) (int, error) {
	w <- string(line)
	return len(line), nil
}

func TestWaitWarnsOfATypoAtOnceAndGoesOn(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		logged, done := make(warnings, 100), make(chan error, 2)
		c := brokertest.Start(t, brokersim.Brokers(1), brokersim.Coordinators(1), brokersim.Topic("orders", 1, 1),
			brokersim.Logger(slog.New(slog.NewTextHandler(logged, &slog.HandlerOptions{Level: slog.LevelWarn}))))
		require.ErrorContains(t, c.Cluster.Reassign("order", 0, 1), `did you mean "orders"?`)
		_, err := c.Broker(1).Batches("Orders", 0, 0, 0)
		require.ErrorContains(t, err, `did you mean "orders"?`)

		topics := []string{"bills", "order"}
		for _, topic := range topics {
			go func() { done <- c.Wait(t.Context(), brokersim.HasLeader(topic, 0)) }()
		}
		synctest.Wait()
		require.Len(t, logged, 1, "bills is like no other name")
		require.Contains(t, <-logged, `waiting for order-0 to exist; did you mean \"orders\"?`)
		for _, topic := range topics {
			c.CreateTopic(topic, 1, 1)
			require.NoError(t, <-done)
		}
		require.Empty(t, logged)
	})
}

func TestConditions_SuggestSimilarNames(t *testing.T) {
	s := brokersim.Snapshot{
		Brokers:      []brokersim.BrokerState{{ID: 1}, {ID: 3}},
		Partitions:   []brokersim.PartitionState{{Topic: "orders", Leader: 1}},
		Groups:       []brokersim.GroupState{{ID: "kitchen", Offsets: map[brokersim.TopicPartition]int64{}}},
		Transactions: []brokersim.TransactionState{{ID: "till"}},
	}
	for want, cond := range map[string]brokersim.Cond{
		`did you mean "kitchen"?`:            brokersim.GroupStable("kitchn", 1),
		`there; did you mean "orders"?`:      brokersim.CommittedOffset("kitchen", "order", 0, 1),
		`unassigned; did you mean "orders"?`: brokersim.OwnedBy("kitchen", "order", 0, "ann"),
		`did you mean "till"?`:               brokersim.TransactionEnded("til"),
		"there is no broker 0, only [1 3]":   brokersim.LedBy("orders", 0, 0),
		"there is no broker 2":               brokersim.ISR("orders", 0, 1, 2),
		"there is no broker 4":               brokersim.InISR("orders", 0, 4),
		"there is no broker 5":               brokersim.Reassigned("orders", 0, 5),
	} {
		ok, why := cond(s)
		require.False(t, ok)
		require.Contains(t, why, want)
	}
}
