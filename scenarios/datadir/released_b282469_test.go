package datadir

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/clients/franz"
	"github.com/brokersim/brokersim/clients/gozk"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

// Release b282469 wrote these directories in format 4: one was closed, and the process of the other was
// killed. Both hold 60 transactions of one record each, of which every third was aborted, a fourth broker,
// a reassigned partition, added partitions, dynamic configs, a quota and znodes.
func TestDirectoriesOfRelease_b282469(t *testing.T) {
	var committed []string
	for i := range 60 {
		if i%3 != 0 {
			committed = append(committed, fmt.Sprint("entry ", i))
		}
	}
	for _, ending := range []string{"clean", "killed"} {
		t.Run(ending, func(t *testing.T) {
			dir := clustertest.Unpack(t, "b282469-"+ending+".zip")
			for range 2 { // the second start reads what this version has written
				brokertest.Virtual(t, func(t *testing.T) {
					c := brokertest.Start(t, brokersim.DataDir(dir), brokersim.ZooKeeper(0))
					admin := kadm.NewClient(clustertest.Client(t, c))
					require.Len(t, c.Brokers(), 4)
					require.Equal(t, committed, franz.Values(franz.ReadAll(t, c, "ledger")))
					require.Equal(t, "2000000", config(t, admin, "ledger", "max.message.bytes"))
					require.Equal(t, "-1", config(t, admin, "ledger", "retention.ms"))

					require.Equal(t, []int32{4, 1}, c.Partition("moved", 0).Assigned)
					c.Must(brokersim.All(brokersim.Replicated("moved", 0, 1), brokersim.HasLeader("moved", 2)))

					books, err := admin.DescribeTransactions(t.Context(), "books")
					require.NoError(t, err)
					require.Equal(t, "CompleteCommit", books["books"].State)
					require.EqualValues(t, 60, books["books"].ProducerEpoch)

					quotas, err := admin.DescribeClientQuotas(t.Context(), false, nil)
					require.NoError(t, err)
					require.Len(t, quotas, 1)
					require.Equal(t, "{client-id=greedy}", quotas[0].Entity.String())
					require.Equal(t, kadm.ClientQuotaValues{{Key: "producer_byte_rate", Value: 4096}}, quotas[0].Values)

					conn, _, err := gozk.Connect(c, c.ZooKeeperAddrs(), 4*time.Second)
					require.NoError(t, err)
					defer conn.Close()
					data, stat, err := conn.Get("/app")
					require.NoError(t, err)
					require.Equal(t, "äöü version 1 children 3", fmt.Sprintf("%s version %d children %d", data, stat.Version, stat.NumChildren))
				})
			}
		})
	}
}
