package brokertest

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/clients/franz"
)

func TestFaultWithoutEffectIsReported(t *testing.T) {
	clients, broker := []brokersim.End{brokersim.Clients}, []brokersim.End{brokersim.B(1)}
	for want, inject := range map[string]func(*C){
		`"broker-7" is not an endpoint`:         func(c *C) { c.Net().Cut(clients, []brokersim.End{brokersim.B(7)}) },
		"time cannot be negative":               func(c *C) { c.Broker(1).Disk().Slow(-1, 0) },
		"broker 1 is running":                   func(c *C) { c.Broker(1).Wipe() },
		"broker 1 is not running":               func(c *C) { c.Broker(1).Kill(); c.Broker(1).PowerOff() },
		"coordinator 1 is not running":          func(c *C) { c.Coordinator().Node(1).Kill(); c.Coordinator().Node(1).Kill() },
		"cannot pause broker 1: it is killed":   func(c *C) { c.Broker(1).Kill(); c.Broker(1).Pause() },
		"cannot stop broker 1: it is killed":    func(c *C) { c.Broker(1).Kill(); c.Broker(1).Stop() },
		"broker 1 has no record of orders-0":    func(c *C) { c.Broker(1).Rot("orders", 0, 0.5) },
		`no request matched "the next 2 Produc`: func(c *C) { c.Broker(1).FailNext(kmsg.Produce.Int16(), kerr.NotLeaderForPartition, 2) },
		`no request matched "Produce from`:      func(c *C) { c.Net().Intercept(clients, broker, kmsg.Produce.Int16(), brokersim.DropRequest).Heal() },
	} {
		t.Run(want, func(t *testing.T) {
			Virtual(t, func(t *testing.T) {
				orders := brokersim.Topic("orders", 1, 1)
				warned := run(t, func(tb TB) { inject(Start(tb, small(orders)...)) })
				require.False(t, warned.failed)
				require.Len(t, warned.output, 1)
				require.Contains(t, warned.output[0], "warning: a fault had no effect: ")
				require.Contains(t, warned.output[0], want)

				required := run(t, func(tb TB) { inject(Start(tb, small(orders, brokersim.RequireFaults())...)) })
				require.True(t, required.failed)
				require.Contains(t, strings.Join(required.output, "\n"), want)
			})
		})
	}
}

func TestFaultsWithAnEffectAreNotReported(t *testing.T) {
	Virtual(t, func(t *testing.T) {
		c := Start(t, small(brokersim.Topic("orders", 1, 1), brokersim.RequireFaults())...)
		c.Broker(1).FailNext(kmsg.Produce.Int16(), kerr.NotLeaderForPartition, 1)
		c.Net().Intercept([]brokersim.End{brokersim.Clients}, []brokersim.End{brokersim.B(1)}, kmsg.Metadata.Int16(), brokersim.Delay(0))
		franz.Write(t, franz.Client(t, c), "orders", "pizza")
		c.Broker(1).Pause()
		require.NoError(t, c.Broker(1).Kill())
		require.NoError(t, c.Broker(1).Start())
	})
}
