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
	"github.com/brokersim/brokersim/internal/clustertest"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition/batchtest"
)

// effectsOnTransactions are effects on where the state of transactions is kept, on how long they and
// their ids last, and on which batches belong to them.
var effectsOnTransactions = []effect{
	{
		config: "transaction.state.log.num.partitions", value: "7", without: 50, with: 7,
		look: func(t *testing.T, c *brokertest.C) any { return len(transactionsTopic(t, c).Partitions) },
	},
	{
		config: "transaction.state.log.replication.factor", value: "1", brokers: 2, without: 2, with: 1,
		look: func(t *testing.T, c *brokertest.C) any { return len(transactionsTopic(t, c).Partitions[0].Replicas) },
	},
	{
		config: "transaction.state.log.min.isr", value: "1", brokers: 2, without: "COORDINATOR_NOT_AVAILABLE", with: "",
		given: []string{"transaction.state.log.num.partitions=1"},
		look: func(t *testing.T, c *brokertest.C) any {
			p := newPricer(t, c, time.Minute)
			follower := c.Followers(metadata.TransactionsTopic, 0)[0]
			require.NoError(t, follower.Kill())
			c.Must(brokersim.All(brokersim.NotInISR(metadata.TransactionsTopic, 0, follower.ID()), clustertest.EverybodyKnows))
			return p.init(p.client.Broker(int(c.TransactionBroker("pricer").ID())), time.Minute)
		},
	},
	{
		config: "transaction.max.timeout.ms", value: "20000", without: "", with: "INVALID_TRANSACTION_TIMEOUT",
		look: func(t *testing.T, c *brokertest.C) any {
			p := newPricer(t, c, 20*time.Second)
			return p.init(p.client, 21*time.Second)
		},
	},
	{
		config: "transaction.abort.timed.out.transaction.cleanup.interval.ms", value: "1000", without: "Ongoing", with: "CompleteAbort",
		look: func(t *testing.T, c *brokertest.C) any {
			p := newPricer(t, c, time.Second)
			p.addOrders()
			return p.stateAfter(3 * time.Second)
		},
	},
	{
		config: "transactional.id.expiration.ms", value: "3000", without: "Empty", with: "TRANSACTIONAL_ID_NOT_FOUND",
		given: []string{"transaction.remove.expired.transaction.cleanup.interval.ms=1000"},
		look: func(t *testing.T, c *brokertest.C) any {
			p := newPricer(t, c, time.Minute)
			require.Equal(t, "Empty", p.stateAfter(2*time.Second))
			return p.stateAfter(3 * time.Second)
		},
	},
	{
		config: "transaction.remove.expired.transaction.cleanup.interval.ms", value: "2000", without: "Empty", with: "TRANSACTIONAL_ID_NOT_FOUND",
		given: []string{"transactional.id.expiration.ms=1000"},
		look: func(t *testing.T, c *brokertest.C) any {
			return newPricer(t, c, time.Minute).stateAfter(5 * time.Second)
		},
	},
	{
		config: "transaction.partition.verification.enable", value: "false", without: "INVALID_TXN_STATE", with: "",
		look: func(t *testing.T, c *brokertest.C) any {
			c.UnrulyTransactions() // a batch that is let in without its partition having been added hangs
			return newPricer(t, c, time.Minute).produce()
		},
	},
}

// transactionsTopic makes the cluster create __transaction_state, and returns what it looks like.
func transactionsTopic(t *testing.T, c *brokertest.C) kadm.TopicDetail {
	t.Helper()
	p := newPricer(t, c, time.Minute)
	c.Must(clustertest.EverybodyKnows)
	topics, err := kadm.NewClient(p.client).ListTopicsWithInternal(t.Context())
	require.NoError(t, err)
	require.Contains(t, topics, metadata.TransactionsTopic)
	return topics[metadata.TransactionsTopic]
}

// A pricer has the transactional id of that name, and speaks the older protocol request by request.
type pricer struct {
	t      *testing.T
	client *kgo.Client
	is     batchtest.Producer
}

func newPricer(t *testing.T, c *brokertest.C, timeout time.Duration) *pricer {
	t.Helper()
	p := &pricer{t: t, client: clustertest.Client(t, c, kgo.MaxVersions(kversion.V3_5_0()))}
	require.Empty(t, p.init(p.client, timeout))
	return p
}

// init takes the id, and returns the refusal.
func (p *pricer) init(via kmsg.Requestor, timeout time.Duration) string {
	req := kmsg.NewPtrInitProducerIDRequest()
	req.TransactionalID, req.TransactionTimeoutMillis = new("pricer"), int32(timeout.Milliseconds())
	resp, err := req.RequestWith(p.t.Context(), via)
	require.NoError(p.t, err)
	p.is = batchtest.Producer{ID: resp.ProducerID, Epoch: resp.ProducerEpoch}
	return refusal(kerr.ErrorForCode(resp.ErrorCode))
}

// addOrders begins a transaction in orders-0.
func (p *pricer) addOrders() {
	req := kmsg.NewPtrAddPartitionsToTxnRequest()
	req.TransactionalID, req.ProducerID, req.ProducerEpoch = "pricer", p.is.ID, p.is.Epoch
	req.Topics = []kmsg.AddPartitionsToTxnRequestTopic{{Topic: "orders", Partitions: []int32{0}}}
	resp, err := req.RequestWith(p.t.Context(), p.client)
	require.NoError(p.t, err)
	require.Zero(p.t, resp.Topics[0].Partitions[0].ErrorCode)
}

// produce sends a transactional batch to orders-0 on broker 1, and returns the refusal.
func (p *pricer) produce() string {
	batch := batchtest.Spec{Producer: &p.is, Transactional: true, Records: batchtest.Values("a")}.Bytes()
	req := kmsg.NewPtrProduceRequest()
	req.TransactionID, req.Acks = new("pricer"), -1
	req.Topics = []kmsg.ProduceRequestTopic{{Topic: "orders", Partitions: []kmsg.ProduceRequestTopicPartition{{Records: batch}}}}
	resp, err := req.RequestWith(p.t.Context(), p.client.Broker(1))
	require.NoError(p.t, err)
	return refusal(kerr.ErrorForCode(resp.Topics[0].Partitions[0].ErrorCode))
}

// stateAfter lets time pass, and returns the state of the id or the refusal to describe it.
func (p *pricer) stateAfter(while time.Duration) string {
	time.Sleep(while)
	req := kmsg.NewPtrDescribeTransactionsRequest()
	req.TransactionalIDs = []string{"pricer"}
	resp, err := req.RequestWith(p.t.Context(), p.client)
	require.NoError(p.t, err)
	described := resp.TransactionStates[0]
	return cmp.Or(refusal(kerr.ErrorForCode(described.ErrorCode)), described.State)
}
