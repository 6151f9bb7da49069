package disks

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

// Creating the logs of a big topic takes the brokers longer than several session timeouts, and they apply no metadata
// meanwhile. No broker is fenced, because all are equally far behind and none could lead in another's place.
func TestCreatingManyLogs_FencesNoBroker(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Topic("orders", 1, 3))
		for _, b := range c.Brokers() {
			b.Disk().Slow(20*time.Millisecond, 0)
		}
		began := time.Now()
		c.CreateTopic("big", 100, 3)
		require.Greater(t, time.Since(began), 3*time.Second)
		c.Must(brokersim.FullISR())
		require.Zero(t, clustertest.Count(t, c, event.SessionExpired, event.BrokerFenced))
	})
}
