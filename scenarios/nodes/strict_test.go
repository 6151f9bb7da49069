package nodes

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/event"
)

// Kafka treats every unclean shutdown as possible data loss (KIP-966), and so does Strict. By default, a killed
// broker whose disk lost nothing registers as clean.
func TestStrict_KilledBrokerRegistersAsUnclean(t *testing.T) {
	for _, strict := range []bool{false, true} {
		brokertest.Virtual(t, func(t *testing.T) {
			opts := []brokersim.Option{brokersim.Topic("orders", 1, 3)}
			if strict {
				opts = append(opts, brokersim.Strict())
			}
			c := brokertest.Start(t, opts...)
			for end, clean := range map[string]bool{"killed": !strict, "stopped": true} {
				b, since := c.Broker(2), c.Snapshot().Seq
				if end == "killed" {
					require.NoError(t, b.Kill())
				} else {
					require.NoError(t, b.Stop())
				}
				require.NoError(t, b.Start())
				c.Must(brokersim.FullISR())
				for e := range c.Events(t.Context(), since) {
					if e.Kind == event.BrokerRegistered {
						require.Equal(t, clean, e.Data["clean"], "%s, strict %v", end, strict)
						break
					}
				}
			}
		})
	}
}
