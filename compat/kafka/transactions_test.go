package kafka

import (
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/internal/kafka/kgohook"
	"github.com/brokersim/brokersim/partition/batchtest"
)

// kafka-transactions distinguishes a hanging transaction from a slow one, and aborts it.
func TestKafkaTransactionsEndsAHangingOne(t *testing.T) {
	kafka(t)
	c, err := brokersim.New(t.Context(), brokersim.Topic("orders", 1, 3),
		brokersim.BrokerConfig("transaction.partition.verification.enable=false", "transaction.state.log.num.partitions=3"))
	require.NoError(t, err)
	defer c.Close()
	tool := func(args string) string { return adminTool(t, c, "TransactionsCommand", args) }
	const orders = " --topic orders --partition 0"

	hanging := writeHangingTransaction(t, c, "careless")
	cl, slow := transactional(t, c, "slow")
	require.NoError(t, cl.BeginTransaction())
	require.NoError(t, cl.ProduceSync(t.Context(), &kgo.Record{Value: []byte("slow"), Timestamp: time.Now().Add(-time.Hour)}).FirstErr())

	require.ElementsMatch(t, []string{fmt.Sprint("careless Empty ", hanging), fmt.Sprint("slow Ongoing ", slow)},
		columns(t, tool("list"), "TransactionalId", "TransactionState", "ProducerId"))
	require.Equal(t, []string{fmt.Sprint(c.TransactionCoordinator("slow").ID(), " Ongoing 600000 orders-0")},
		columns(t, tool("describe --transactional-id slow"), "CoordinatorId", "TransactionState", "TransactionTimeoutMs", "TopicPartitions"))
	require.ElementsMatch(t, []string{fmt.Sprint(hanging, 0), fmt.Sprint(slow, 1)},
		columns(t, tool("describe-producers"+orders), "ProducerId", "CurrentTransactionStartOffset"))
	find := fmt.Sprint("find-hanging --broker-id ", c.Leader("orders", 0).ID())
	require.Equal(t, []string{fmt.Sprint("orders ", hanging, 0)}, columns(t, tool(find), "Topic", "ProducerId", "StartOffset"))

	require.Zero(t, c.Partition("orders", 0).LastStable)
	tool("abort --start-offset 0" + orders)
	require.EqualValues(t, 1, c.Partition("orders", 0).LastStable)
	require.Empty(t, columns(t, tool(find), "Topic"))

	require.NoError(t, cl.EndTransaction(t.Context(), kgo.TryCommit))
	fetches := client(t, c, kgo.ConsumeTopics("orders"), kgo.FetchIsolationLevel(kgo.ReadCommitted())).PollFetches(t.Context())
	require.NoError(t, fetches.Err())
	require.Equal(t, "slow", string(fetches.Records()[0].Value))
}

// kafka-features describes, downgrades and upgrades transaction.version.
func TestKafkaFeatures(t *testing.T) {
	kafka(t)
	c, err := brokersim.New(t.Context(), brokersim.Brokers(1))
	require.NoError(t, err)
	defer c.Close()
	tool := func(args string) string { return adminTool(t, c, "FeatureCommand", args) }
	const level = `transaction.version\s+SupportedMinVersion: 0\s+SupportedMaxVersion: 2\s+FinalizedVersionLevel: `
	require.Contains(t, tool("downgrade --feature transaction.version=1"), "was downgraded to 1")
	require.Regexp(t, level+"1", tool("describe"))
	require.Contains(t, tool("upgrade --feature transaction.version=2"), "was upgraded to 2")
	require.Regexp(t, level+"2", tool("describe"))
}

// writeHangingTransaction writes a transactional batch with an old timestamp to orders-0 as in TV1, but without
// sending AddPartitionsToTxn.
func writeHangingTransaction(t *testing.T, c *brokersim.Cluster, id string) (producer int64) {
	tv1 := kversion.Stable()
	tv1.SetMaxKeyVersion(kmsg.Produce.Int16(), 11)
	cl, producer := transactional(t, c, id, kgo.MaxVersions(tv1))
	batch := batchtest.Spec{Transactional: true, Producer: &batchtest.Producer{ID: producer}, Records: batchtest.Values("hanging")}
	req := &kmsg.ProduceRequest{TransactionID: &id, Acks: -1, TimeoutMillis: 10_000,
		Topics: []kmsg.ProduceRequestTopic{{Topic: "orders", Partitions: []kmsg.ProduceRequestTopicPartition{{Records: batch.Bytes()}}}}}
	resp, err := req.RequestWith(t.Context(), cl.Broker(int(c.Leader("orders", 0).ID())))
	require.NoError(t, err)
	require.Zero(t, resp.Topics[0].Partitions[0].ErrorCode)
	return producer
}

// transactional returns a producer for orders, in epoch 0, and its producer id.
func transactional(t *testing.T, c *brokersim.Cluster, id string, opts ...kgo.Opt) (*kgo.Client, int64) {
	cl := client(t, c, append(opts, kgo.TransactionalID(id), kgohook.AwaitPartitions(), kgo.TransactionTimeout(10*time.Minute), kgo.DefaultProduceTopic("orders"))...)
	producer, _, err := cl.ProducerID(t.Context())
	require.NoError(t, err)
	return cl, producer
}

func client(t *testing.T, c *brokersim.Cluster, opts ...kgo.Opt) *kgo.Client {
	cl, err := kgo.NewClient(append(opts, kgo.SeedBrokers(c.Addrs()...))...)
	require.NoError(t, err)
	t.Cleanup(cl.Close)
	return cl
}

// adminTool runs one of Kafka's command line tools against the cluster.
func adminTool(t *testing.T, c *brokersim.Cluster, class, args string) string {
	t.Helper()
	all := append([]string{"--bootstrap-server", c.Addrs()[0]}, strings.Fields(args)...)
	out, err := exec.CommandContext(t.Context(), "java", javaArgs(t, "org.apache.kafka.tools."+class, all...)...).CombinedOutput()
	require.NoError(t, err, "%s: %s", args, out)
	return string(out)
}

// columns returns the rows of a table that a tool has printed, with the named columns only.
func columns(t *testing.T, table string, names ...string) (rows []string) {
	t.Helper()
	first, rest, _ := strings.Cut(table, "\n")
	head := strings.Fields(first)
	require.Subset(t, head, names, table)
	for line := range strings.Lines(rest) {
		cells, picked := strings.Fields(line), []string{}
		require.Len(t, cells, len(head), table)
		for _, name := range names {
			picked = append(picked, cells[slices.Index(head, name)])
		}
		rows = append(rows, strings.Join(picked, " "))
	}
	return rows
}
