package configs

import (
	"cmp"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition/batchtest"
)

// effectsOnTransactions covers the configs for __transaction_state, transaction timeouts, the expiry of transactional
// ids, and partition verification.
var effectsOnTransactions = []effect{
	{
		config: "transaction.state.log.num.partitions", value: "7", without: 50, with: 7,
		observe: func(t *testing.T, c *brokertest.C) any { return len(transactionsTopic(t, c).Partitions) },
	},
	{
		config: "transaction.state.log.replication.factor", value: "1", brokers: 2, without: 2, with: 1,
		observe: func(t *testing.T, c *brokertest.C) any { return len(transactionsTopic(t, c).Partitions[0].Replicas) },
	},
	{
		config: "transaction.state.log.min.isr", value: "1", brokers: 2, without: "COORDINATOR_NOT_AVAILABLE", with: "",
		brokerConfigs: []string{"transaction.state.log.num.partitions=1"},
		observe: func(t *testing.T, c *brokertest.C) any {
			p := newTxnProducer(t, c, time.Minute)
			follower := c.Followers(metadata.TransactionsTopic, 0)[0]
			require.NoError(t, follower.Kill())
			c.Must(brokersim.All(brokersim.NotInISR(metadata.TransactionsTopic, 0, follower.ID()), clustertest.MetadataPropagated))
			return p.init(p.client.Broker(int(c.TransactionCoordinator("pricer").ID())), time.Minute)
		},
	},
	{
		config: "transaction.max.timeout.ms", value: "20000", without: "", with: "INVALID_TRANSACTION_TIMEOUT",
		observe: func(t *testing.T, c *brokertest.C) any {
			p := newTxnProducer(t, c, 20*time.Second)
			return p.init(p.client, 21*time.Second)
		},
	},
	{
		config: "transaction.abort.timed.out.transaction.cleanup.interval.ms", value: "1000", without: "Ongoing", with: "CompleteAbort",
		observe: func(t *testing.T, c *brokertest.C) any {
			p := newTxnProducer(t, c, time.Second)
			p.addOrders()
			return p.stateAfter(3 * time.Second)
		},
	},
	{
		config: "transactional.id.expiration.ms", value: "3000", without: "Empty", with: "TRANSACTIONAL_ID_NOT_FOUND",
		brokerConfigs: []string{"transaction.remove.expired.transaction.cleanup.interval.ms=1000"},
		observe: func(t *testing.T, c *brokertest.C) any {
			p := newTxnProducer(t, c, time.Minute)
			require.Equal(t, "Empty", p.stateAfter(2*time.Second))
			return p.stateAfter(3 * time.Second)
		},
	},
	{
		config: "transaction.remove.expired.transaction.cleanup.interval.ms", value: "2000", without: "Empty", with: "TRANSACTIONAL_ID_NOT_FOUND",
		brokerConfigs: []string{"transactional.id.expiration.ms=1000"},
		observe: func(t *testing.T, c *brokertest.C) any {
			return newTxnProducer(t, c, time.Minute).stateAfter(5 * time.Second)
		},
	},
	{
		config: "transaction.partition.verification.enable", value: "false", without: "INVALID_TXN_STATE", with: "",
		observe: func(t *testing.T, c *brokertest.C) any {
			c.UnrulyTransactions() // a batch for a partition that was not added leaves a hanging transaction
			return newTxnProducer(t, c, time.Minute).produce()
		},
	},
}

// transactionsTopic makes the cluster create __transaction_state, and returns what it looks like.
func transactionsTopic(t *testing.T, c *brokertest.C) kadm.TopicDetail {
	t.Helper()
	p := newTxnProducer(t, c, time.Minute)
	c.Must(clustertest.MetadataPropagated)
	topics, err := kadm.NewClient(p.client).ListTopicsWithInternal(t.Context())
	require.NoError(t, err)
	require.Contains(t, topics, metadata.TransactionsTopic)
	return topics[metadata.TransactionsTopic]
}

// A txnProducer sends raw requests of transaction version 1 for the transactional id "pricer".
type txnProducer struct {
	t        *testing.T
	client   *kgo.Client
	identity batchtest.Producer
}

func newTxnProducer(t *testing.T, c *brokertest.C, timeout time.Duration) *txnProducer {
	t.Helper()
	p := &txnProducer{t: t, client: clustertest.Client(t, c, kgo.MaxVersions(kversion.V3_5_0()))}
	require.Empty(t, p.init(p.client, timeout))
	return p
}

// init sends InitProducerID and returns the error's name.
func (p *txnProducer) init(via kmsg.Requestor, timeout time.Duration) string {
	req := kmsg.NewPtrInitProducerIDRequest()
	req.TransactionalID, req.TransactionTimeoutMillis = new("pricer"), int32(timeout.Milliseconds())
	resp, err := req.RequestWith(p.t.Context(), via)
	require.NoError(p.t, err)
	p.identity = batchtest.Producer{ID: resp.ProducerID, Epoch: resp.ProducerEpoch}
	return errorName(kerr.ErrorForCode(resp.ErrorCode))
}

// addOrders begins a transaction in orders-0.
func (p *txnProducer) addOrders() {
	req := kmsg.NewPtrAddPartitionsToTxnRequest()
	req.TransactionalID, req.ProducerID, req.ProducerEpoch = "pricer", p.identity.ID, p.identity.Epoch
	req.Topics = []kmsg.AddPartitionsToTxnRequestTopic{{Topic: "orders", Partitions: []int32{0}}}
	resp, err := req.RequestWith(p.t.Context(), p.client)
	require.NoError(p.t, err)
	require.Zero(p.t, resp.Topics[0].Partitions[0].ErrorCode)
}

// produce sends a transactional batch to orders-0 on broker 1, and returns the error's name.
func (p *txnProducer) produce() string {
	batch := batchtest.Spec{Producer: &p.identity, Transactional: true, Records: batchtest.Values("a")}.Bytes()
	req := kmsg.NewPtrProduceRequest()
	req.TransactionID, req.Acks = new("pricer"), -1
	req.Topics = []kmsg.ProduceRequestTopic{{Topic: "orders", Partitions: []kmsg.ProduceRequestTopicPartition{{Records: batch}}}}
	resp, err := req.RequestWith(p.t.Context(), p.client.Broker(1))
	require.NoError(p.t, err)
	return errorName(kerr.ErrorForCode(resp.Topics[0].Partitions[0].ErrorCode))
}

// stateAfter sleeps, and then returns the transaction's state, or the name of the error from DescribeTransactions.
func (p *txnProducer) stateAfter(while time.Duration) string {
	time.Sleep(while)
	req := kmsg.NewPtrDescribeTransactionsRequest()
	req.TransactionalIDs = []string{"pricer"}
	resp, err := req.RequestWith(p.t.Context(), p.client)
	require.NoError(p.t, err)
	described := resp.TransactionStates[0]
	return cmp.Or(errorName(kerr.ErrorForCode(described.ErrorCode)), described.State)
}
