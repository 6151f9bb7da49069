package bench

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"
	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/clients/gozk"
)

// BenchmarkZooKeeperWatch measures the time from killing a partition's leader until a watch on the partition's state
// fires, on a coordinator node that is not the active one. The killed broker has a replica of every partition.
func BenchmarkZooKeeperWatch(b *testing.B) {
	for _, partitions := range []int{3, 10_000} {
		b.Run(fmt.Sprint("partitions=", partitions), func(b *testing.B) {
			c := brokertest.Start(b, brokersim.ZooKeeper(0), brokersim.Brokers(2), brokersim.Topic(topic, partitions, 2))
			conn, _, err := gozk.Connect(c, c.ZooKeeperAddrs()[1:], 30*time.Second)
			require.NoError(b, err)
			defer conn.Close()
			var took []time.Duration
			for b.Loop() {
				_, err := conn.Sync("/")
				require.NoError(b, err)
				_, _, watch, err := conn.GetW("/brokers/topics/" + topic + "/partitions/0/state")
				require.NoError(b, err)
				leader, killed, crash := c.Leader(topic, 0), make(chan error, 1), time.Now()
				go func() { killed <- leader.Kill() }()
				require.Equal(b, zk.EventNodeDataChanged, (<-watch).Type)
				took = append(took, time.Since(crash))
				require.NoError(b, <-killed)
				require.NoError(b, leader.Start())
				c.Must(brokersim.FullISR())
			}
			slices.Sort(took)
			b.ReportMetric(ms(quantile(took, 0.5)), "p50-ms")
			b.ReportMetric(ms(took[len(took)-1]), "max-ms")
		})
	}
}
