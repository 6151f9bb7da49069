package datadir

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/clients/franz"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

// Release 0bbd198 wrote these directories. They have jobs, groups, rights and a znode like those of 963629c, and the
// dynamic configs that 0bbd198 was the first to obey. It rejected the last change, which was max.connections=0.
// A test in scenarios/rocketmq checks the gateway's settings and messages in them.
func TestDirectoriesOfRelease_0bbd198(t *testing.T) {
	clustertest.OnSamples(t, "0bbd198", func(t *testing.T, sample clustertest.Sample) {
		for start := range 2 { // the second start reads what this version has written
			sample.Open(t, time.Duration(start)*time.Hour, func(t *testing.T, c *brokertest.C) {
				asRoot := franz.Secure(c, nil, plain.Auth{User: "root", Pass: "root-secret"}.AsMechanism())
				root := franz.Client(t, asRoot, kgo.ProducerBatchCompression(kgo.GzipCompression()), kgo.DisableIdempotentWrite())
				requireSampleGroups(t, c, root)
				requireSampleRights(t, c, root)
				requireSampleZnode(t, c, "/notes")
				requireSampleLimits(t, root)
			}, brokersim.ZooKeeper(0))
		}
	})
}

// requireSampleLimits needs a client that compresses its batches.
func requireSampleLimits(t *testing.T, root *kgo.Client) {
	for broker, overrides := range map[int32]string{1: "", 2: "127.0.0.1:200"} {
		described, err := kadm.NewClient(root).DescribeBrokerConfigs(t.Context(), broker)
		require.NoError(t, err)
		values := map[string]string{}
		for _, config := range described[0].Configs {
			values[config.Key] = config.MaybeValue()
		}
		require.Subset(t, values, map[string]string{
			"max.connections":                  "500",
			"max.connections.per.ip":           "400",
			"max.connections.per.ip.overrides": overrides,
			"max.connection.creation.rate":     "300",
			"max.decompressed.message.bytes":   "200000",
		}, "broker %d", broker)
	}

	err := root.ProduceSync(t.Context(), &kgo.Record{Topic: "jobs", Value: make([]byte, 2000)}).FirstErr()
	require.ErrorIs(t, err, kerr.InvalidRecord, "the topic has max.decompressed.message.bytes=1000")
}
