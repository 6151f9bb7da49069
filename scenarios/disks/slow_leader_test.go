package disks

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/testmain"
)

// A leader with a slow disk takes up its role after its followers have begun to fetch, and rejects their fetches until
// then. They all rejoin the ISR, even if no producer writes.
func TestFollowersOfASlowLeaderJoinAgain(t *testing.T) {
	for seed := range testmain.Seeds(4, 20) {
		brokertest.Virtual(t, func(t *testing.T) {
			c := brokertest.Start(t, brokersim.Seed(seed), brokersim.Topic("orders", 30, 3, "min.insync.replicas=2"))
			brokers := []*brokersim.Broker{c.Broker(1), c.Broker(2), c.Broker(3)}
			for _, b := range brokers {
				b.Disk().Slow(time.Millisecond, 30*time.Millisecond)
			}
			for range 3 {
				for _, b := range brokers {
					require.NoError(t, b.Kill())
				}
				for _, b := range brokers {
					require.NoError(t, b.Start())
				}
				c.Must(brokersim.FullISR())
			}
		})
	}
}
