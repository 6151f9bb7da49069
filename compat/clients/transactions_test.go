package clients

import (
	"context"
	"os/exec"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/compat/pricing"
	"github.com/brokersim/brokersim/internal/kafka/kgohook"
)

// Each order is priced exactly once, although transactions are aborted and brokers are killed.
func TestExactlyOnce(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		program pricing.Program
		level   int
	}{
		"franz-go, TV2":  {priceWithFranz, 2},
		"franz-go, TV1":  {priceWithFranz, 1},
		"sarama 0.11":    {priceWithSarama(sarama.V0_11_0_0), 2},
		"sarama, newest": {priceWithSarama(sarama.MaxVersion), 2},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			pricing.Run(t, c.program, brokersim.Feature("transaction.version", c.level), brokersim.BrokerConfig("group.min.session.timeout.ms=1000"))
		})
	}
}

func TestExactlyOnceWithConfluentKafka(t *testing.T) {
	t.Parallel()
	needConfluentKafka(t)
	for _, err := range pricing.Run(t, pricing.Command("python3", "pricing.py")) {
		require.ErrorContains(t, err, "Timeout (", "only its watchdog may end the program")
	}
}

func needConfluentKafka(t *testing.T) {
	t.Helper()
	if err := exec.CommandContext(t.Context(), "python3", "-c", "import confluent_kafka").Run(); err != nil {
		t.Skipf("confluent-kafka is left out: python3 cannot import it (pip install confluent-kafka): %v", err)
	}
}

func priceWithFranz(ctx context.Context, addrs []string, commit func() bool) error {
	s, err := kgo.NewGroupTransactSession(kgo.SeedBrokers(addrs...), kgo.TransactionalID(pricing.Name), kgohook.AwaitPartitions(),
		kgo.ConsumerGroup(pricing.Name), kgo.ConsumeTopics(pricing.In), kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.SessionTimeout(session), kgo.HeartbeatInterval(interval), kgo.FetchMaxWait(interval),
		kgo.MetadataMinAge(interval), kgo.RetryBackoffFn(func(int) time.Duration { return interval }), kgo.AlwaysRetryEOF())
	if err != nil {
		return err
	}
	defer s.Close()
	// Initializing the producer aborts a transaction left open by an earlier run, whose offsets would block the group.
	if _, _, err := s.Client().ProducerID(ctx); err != nil {
		return err
	}
	for ctx.Err() == nil {
		var priced []*kgo.Record
		for r := range s.PollRecords(ctx, pricing.AtOnce).RecordsAll() {
			priced = append(priced, &kgo.Record{Topic: pricing.Out, Key: r.Key, Value: append([]byte(pricing.Prefix), r.Value...)})
		}
		if len(priced) == 0 {
			continue
		}
		if err := s.Begin(); err != nil {
			return err
		}
		sent := s.ProduceSync(ctx, priced...).FirstErr() == nil
		if _, err := s.End(ctx, kgo.TransactionEndTry(sent && commit())); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// priceWithSarama reads its partitions without joining the group. sarama never requests stable offsets (KIP-447), so
// a member that rejoins could get the offsets from before its last commit.
func priceWithSarama(version sarama.KafkaVersion) pricing.Program {
	return func(ctx context.Context, addrs []string, commit func() bool) error {
		cfg := sarama.NewConfig()
		cfg.Version, cfg.Producer.Transaction.ID = version, pricing.Name
		cfg.Producer.Idempotent, cfg.Net.MaxOpenRequests = true, 1
		cfg.Producer.RequiredAcks, cfg.Producer.Return.Successes = sarama.WaitForAll, true
		cfg.Producer.Retry.Max, cfg.Metadata.Retry.Max = 100, 100
		cfg.Metadata.Retry.Backoff, cfg.Consumer.Retry.Backoff = interval, interval
		cfg.Consumer.IsolationLevel = sarama.ReadCommitted
		producer, err := sarama.NewSyncProducer(addrs, cfg) // first, to abort a transaction left open by an earlier run
		if err != nil {
			return err
		}
		defer producer.Close()
		return consumeWithSarama(ctx, addrs, cfg, func(orders []*sarama.ConsumerMessage) error {
			for ctx.Err() == nil {
				if err := sendWithSarama(producer, orders); err != nil {
					return err
				}
				if commit() {
					return producer.CommitTxn()
				}
				if err := producer.AbortTxn(); err != nil {
					return err
				}
			}
			return ctx.Err()
		})
	}
}

// sendWithSarama begins a transaction, and adds the prices and the consumed offset. All orders are from one partition.
func sendWithSarama(producer sarama.SyncProducer, orders []*sarama.ConsumerMessage) error {
	if err := producer.BeginTxn(); err != nil {
		return err
	}
	var priced []*sarama.ProducerMessage
	for _, m := range orders {
		priced = append(priced, &sarama.ProducerMessage{Topic: pricing.Out, Key: sarama.ByteEncoder(m.Key), Value: sarama.StringEncoder(pricing.Prefix + string(m.Value))})
	}
	if err := producer.SendMessages(priced); err != nil {
		return err
	}
	return producer.AddMessageToTxn(orders[len(orders)-1], pricing.Name, nil)
}

// consumeWithSarama reads from the group's committed offsets, and calls price with orders of one partition at a time.
func consumeWithSarama(ctx context.Context, addrs []string, cfg *sarama.Config, price func([]*sarama.ConsumerMessage) error) error {
	admin, err := sarama.NewClusterAdmin(addrs, cfg)
	if err != nil {
		return err
	}
	defer admin.Close()
	offsets, err := admin.ListConsumerGroupOffsets(pricing.Name, nil)
	if err != nil {
		return err
	}
	consumer, err := sarama.NewConsumer(addrs, cfg)
	if err != nil {
		return err
	}
	defer consumer.Close()
	var queues []<-chan *sarama.ConsumerMessage
	for p := range int32(pricing.Partitions) {
		from := sarama.OffsetOldest
		if committed := offsets.GetBlock(pricing.In, p); committed != nil {
			from = committed.Offset
		}
		partition, err := consumer.ConsumePartition(pricing.In, p, from)
		if err != nil {
			return err
		}
		defer partition.Close()
		queues = append(queues, partition.Messages())
	}
	for turn := 0; ctx.Err() == nil; turn++ {
		queue := queues[turn%len(queues)]
		select {
		case first := <-queue:
			orders := []*sarama.ConsumerMessage{first}
			for len(orders) < pricing.AtOnce && len(queue) > 0 {
				orders = append(orders, <-queue)
			}
			if err := price(orders); err != nil {
				return err
			}
		case <-time.After(interval):
		}
	}
	return ctx.Err()
}
