package broker

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestEachProduceOfAConnectionHasItsOwnTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, 2, "replica.lag.time.max.ms=20000")
		c.createTopic("orders", [][]int32{{1, 2}})
		client, leader, follower := c.client(1), []string{"broker-1"}, []string{"broker-2"}
		c.net.Latency(leader, follower, time.Millisecond, 0)
		produce := func(timeout int32) int16 {
			req := produceRequest(9, "orders", [16]byte{}, 0, -1, singleBatch("x"))
			req.TimeoutMillis = timeout
			return mustRequest[*kmsg.ProduceResponse](t, client, req).Topics[0].Partitions[0].ErrorCode
		}
		for _, timeout := range []int32{100, 1000, 3000} {
			require.Zero(t, produce(1000))
			heal, began := c.net.Cut(leader, follower), time.Now()
			require.Equal(t, kerr.RequestTimedOut.Code, produce(timeout))
			require.EqualValues(t, timeout, time.Since(began).Milliseconds())
			heal()
		}
	})
}
