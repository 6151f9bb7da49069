package coordinator

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
)

func TestHeartbeat_NextAction(t *testing.T) {
	fenced := metadata.Broker{ID: 1, Epoch: 10, Fenced: true}
	unfenced := metadata.Broker{ID: 1, Epoch: 10}
	leaving := metadata.Broker{ID: 1, Epoch: 10, ShuttingDown: true}
	for _, c := range []struct {
		name    string
		broker  metadata.Broker
		applied int64
		fence   bool
		stop    bool
		free    bool
		want    heartbeatAction
	}{
		{"it has not seen its own registration", fenced, 9, false, false, false, noChange},
		{"it has caught up", fenced, 10, false, false, false, unfence},
		{"it has caught up, and wants to stay fenced", fenced, 12, true, false, false, noChange},
		{"it shuts down while fenced", fenced, 0, false, true, false, allowShutdown},
		{"nothing to do", unfenced, 12, false, false, false, noChange},
		{"it asks to be fenced", unfenced, 12, true, false, false, fence},
		{"it asks to shut down", unfenced, 12, false, true, true, beginShutdown},
		{"it still leads, or other brokers have not caught up", leaving, 12, false, true, false, noChange},
		{"it has finished its controlled shutdown", leaving, 12, false, true, true, allowShutdown},
	} {
		t.Run(c.name, func(t *testing.T) {
			req := &kmsg.BrokerHeartbeatRequest{CurrentMetadataOffset: c.applied, WantFence: c.fence, WantShutdown: c.stop}
			require.Equal(t, c.want, nextAction(c.broker, req, func() bool { return c.free }))
		})
	}
}
