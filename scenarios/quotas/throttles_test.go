package quotas

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

func TestKIP73_ThrottleBelowWriteRate(t *testing.T) {
	for _, side := range []string{"leader", "follower"} {
		t.Run(side, func(t *testing.T) {
			brokertest.Virtual(t, func(t *testing.T) {
				c := brokertest.Start(t, brokersim.Coordinators(1), brokersim.Topic("orders", 1, 2, side+".replication.throttled.replicas=*"),
					brokersim.BrokerConfig("replica.fetch.max.bytes=25000")) // the first fetch is never throttled, and must not copy the whole log
				cl := uncompressed(t, c)
				admin := kadm.NewClient(cl)
				setRate := func(rate string) {
					done, err := admin.AlterBrokerConfigs(t.Context(), []kadm.AlterConfig{{Name: side + ".replication.throttled.rate", Value: &rate}})
					require.NoError(t, err)
					require.NoError(t, done[0].Err)
				}
				setRate("20000")
				for _, v := range tenKB(10) {
					clustertest.Produce(t, cl, v)
				}
				old := c.Partition("orders", 0).Assigned
				added := 1 + 2 + 3 - old[0] - old[1]
				moved, err := admin.AlterPartitionAssignments(t.Context(), kadm.AlterPartitionAssignmentsReq{"orders": {0: {old[0], added}}})
				require.NoError(t, err)
				require.NoError(t, moved.Error())

				for _, v := range tenKB(40) { // twice the rate, for 10 s
					began := time.Now()
					clustertest.Produce(t, cl, v)
					require.Less(t, time.Since(began), 50*time.Millisecond, "the ISR is not throttled")
					time.Sleep(time.Second / 4)
				}
				p := c.Partition("orders", 0)
				require.ElementsMatch(t, old, p.ISR)
				copied, _ := p.Replica(added)
				require.InDelta(t, 22, copied.LEO, 2)

				began := time.Now()
				setRate("10000000")
				c.Must(brokersim.ISR("orders", 0, old[0], added))
				require.Less(t, time.Since(began), time.Second)
			})
		})
	}
}
