package groups

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

// A topic is given more partitions while a group works on it. They take records at once, the group reads
// them, and they are there after a restart.
func TestATopicGetsMorePartitions(t *testing.T) {
	inGroups(t, func(t *testing.T, c *brokertest.C, admin *kadm.Client) {
		w := worker(t, c, kgo.MetadataMaxAge(time.Second)) // a group finds new partitions when a member looks for them
		produce := func(partition int32, value string) {
			cl := clustertest.Client(t, c, kgo.RecordPartitioner(kgo.ManualPartitioner()))
			require.NoError(t, cl.ProduceSync(t.Context(), &kgo.Record{Topic: "orders", Partition: partition, Value: []byte(value)}).FirstErr())
		}
		work(t, w, 100)
		old := len(topicPartitions(c))

		made, err := admin.UpdatePartitions(t.Context(), old+2, "orders")
		require.NoError(t, err)
		require.NoError(t, made["orders"].Err)
		require.Len(t, topicPartitions(c), old+2)
		for p := range 2 {
			produce(int32(old+p), "after")
		}
		require.Equal(t, map[string]int{"after": 2}, work(t, w, 2))

		again, err := admin.UpdatePartitions(t.Context(), old, "orders")
		require.NoError(t, err)
		require.ErrorIs(t, again["orders"].Err, kerr.InvalidPartitions)

		clustertest.RestartAll(t, c, (*brokersim.Node).Kill, (*brokersim.Broker).Kill)
		c.Must(brokersim.FullISR())
		require.Len(t, topicPartitions(c), old+2)
		produce(int32(old+1), "later")
		require.Equal(t, map[string]int{"later": 1}, work(t, w, 1))
	})
}

func topicPartitions(c *brokertest.C) (all []brokersim.PartitionState) {
	for _, p := range c.Snapshot().Partitions {
		if p.Topic == "orders" {
			all = append(all, p)
		}
	}
	return all
}
