package nodes

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
)

// The coordinator does not notice a power loss, and still lists the old process as unfenced and in sync. FullISR must
// not hold until the new process has registered.
func TestARestartedBrokerDoesNotCountByItsOldRegistration(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Topic("orders", 1, 3))
		b := c.Followers("orders", 0)[0]
		before, _ := c.Snapshot().Broker(b.ID())
		cut := b.Isolate()
		require.NoError(t, b.PowerOff())
		require.NoError(t, b.Start())
		full, why := brokersim.FullISR()(c.Snapshot())
		require.False(t, full)
		require.Contains(t, why, "has not caught up with its own registration")
		cut.Heal()
		c.Must(brokersim.FullISR())
		after, _ := c.Snapshot().Broker(b.ID())
		require.Greater(t, after.Epoch, before.Epoch)
	})
}
