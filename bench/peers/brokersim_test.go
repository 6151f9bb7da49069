package peers

import (
	"fmt"
	"log/slog"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
)

// discardLogs turns off the nodes' logging, so that it does not affect the results.
var discardLogs = brokersim.Logger(slog.New(slog.DiscardHandler))

// brokersimSystem returns brokersim with three brokers, three coordinator nodes, default settings and no tracing.
func brokersimSystem(rf int, where string, opts ...brokersim.Option) system {
	guarantee := fmt.Sprintf("on %d of 3 brokers, each with a log of its own, written to %s; not synced", rf, where)
	if where == "memory" && rf > 1 {
		guarantee += "; each verifies the checksum, but batches of 1 KiB or more are stored once and shared"
	}
	return system{
		name:      fmt.Sprintf("brokersim-rf%d", rf),
		guarantee: guarantee,
		start: func(tb testing.TB, partitions int) cluster {
			all := append([]brokersim.Option{brokersim.Topic(topic, partitions, rf), discardLogs}, opts...)
			if where == "disk" {
				all = append(all, brokersim.DataDir(tb.TempDir()))
			}
			c := brokertest.Start(tb, all...)
			return &kafkaAPICluster{
				topic: topic, addrs: c.Addrs(), dial: c.Dial,
				checkReplicas: func(tb testing.TB, records int64) { requireReplicas(tb, c, rf, records) },
				stop:          func() { require.NoError(tb, c.Close()) },
			}
		},
	}
}

// requireReplicas checks that each record is on as many brokers as it should be.
func requireReplicas(tb testing.TB, c *brokertest.C, rf int, records int64) {
	var logs, copies int64
	c.Must(func(s brokersim.Snapshot) (bool, string) {
		logs, copies = 0, 0
		for _, p := range s.Partitions {
			if p.Topic != topic {
				continue
			}
			logs += p.HighWatermark
			for _, r := range p.Replicas {
				copies += r.LEO
			}
		}
		return logs == records && copies == records*int64(rf), "every replica to have every record"
	})
	require.Equal(tb, records, logs)
}
