package broker

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/sim/network"
)

// idlePair runs a test with broker 2 as the idle follower of broker 1. fetches counts its requests.
func idlePair(t *testing.T, test func(t *testing.T, c *testCluster, fetches func(within time.Duration) int32)) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, 2, "broker.session.timeout.ms=10000")
		c.createTopic("orders", [][]int32{{1, 2}})
		time.Sleep(6123 * time.Millisecond)
		count := func() (n int32) {
			for _, s := range c.brokers[1].fetches.Sessions() {
				n += s.Epoch
			}
			return n
		}
		test(t, c, func(within time.Duration) int32 {
			before := count()
			time.Sleep(within)
			return count() - before
		})
	})
}

func TestStandingFetch_SkipsRoundTripsUnlessIntercepted(t *testing.T) {
	idlePair(t, func(t *testing.T, c *testCluster, fetches func(time.Duration) int32) {
		require.EqualValues(t, 3, fetches(3*maxStandingTime))
		c.net.Intercept([]string{"broker-2"}, []string{"broker-1"}, kmsg.Fetch.Int16(), network.Delay(0))
		for range 4 {
			require.EqualValues(t, 1, fetches(500*time.Millisecond))
		}
	})
}

func TestStandingFetch_DoesNotDelayReplication(t *testing.T) {
	idlePair(t, func(t *testing.T, c *testCluster, _ func(time.Duration) int32) {
		began := time.Now()
		produceOne(t, c.client(1), produceRequest(9, "orders", [16]byte{}, 0, -1, singleBatch("x")))
		require.Zero(t, time.Since(began))
		time.Sleep(1001 * time.Millisecond)
		require.EqualValues(t, 1, c.replica(c.brokers[2].Broker, "orders", 0).HighWatermark())
	})
}

func TestStandingFetch_TimesOutWhenLinkIsCut(t *testing.T) {
	idlePair(t, func(t *testing.T, c *testCluster, _ func(time.Duration) int32) {
		c.net.Cut([]string{"broker-2"}, []string{"broker-1"})
		time.Sleep(replicaSocketTimeout - maxStandingTime)
		require.NotContains(t, c.kinds(), event.FetcherFailed)
		time.Sleep(maxStandingTime + replicaSocketTimeout/7)
		require.Contains(t, c.kinds(), event.FetcherFailed)
	})
}
