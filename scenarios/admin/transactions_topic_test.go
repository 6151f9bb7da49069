package admin

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/metadata"
)

// The replication factor and min ISR of __transaction_state adapt to the cluster's size. The topic cannot be deleted or
// extended, because transactional ids are mapped to partitions by the partition count.
func TestTransactionsTopic_DefaultsAndFixedPartitions(t *testing.T) {
	const topic = metadata.TransactionsTopic
	for _, x := range []struct {
		brokers, replicas int
		minISR            string
	}{{1, 1, "1"}, {4, 3, "2"}} {
		brokertest.Virtual(t, func(t *testing.T) {
			c := brokertest.Start(t, brokersim.Brokers(x.brokers), brokersim.Coordinators(1), brokersim.BrokerConfig("transaction.state.log.num.partitions=2"))
			cl := clustertest.Client(t, c)
			admin := kadm.NewClient(cl)
			_, err := admin.DeleteTopic(t.Context(), topic)
			require.ErrorIs(t, err, kerr.UnknownTopicOrPartition)

			made, err := admin.CreateTopic(t.Context(), -1, -1, nil, topic)
			require.NoError(t, err)
			require.EqualValues(t, x.replicas, made.ReplicationFactor)
			require.Equal(t, x.minISR, *made.Configs["min.insync.replicas"].Value)
			require.Equal(t, "compact", *made.Configs["cleanup.policy"].Value)

			more, err := admin.UpdatePartitions(t.Context(), 3, topic)
			require.NoError(t, err)
			require.ErrorIs(t, more.Error(), kerr.InvalidTopicException)
			_, err = admin.DeleteTopic(t.Context(), topic)
			require.ErrorIs(t, err, kerr.InvalidTopicException)
			byID := kmsg.NewPtrDeleteTopicsRequest()
			byID.Topics = []kmsg.DeleteTopicsRequestTopic{{TopicID: made.ID}}
			resp, err := byID.RequestWith(t.Context(), cl)
			require.NoError(t, err)
			require.Equal(t, kerr.InvalidTopicException.Code, resp.Topics[0].ErrorCode)
			require.Len(t, c.Snapshot().Partitions, 2)
		})
	}
}
