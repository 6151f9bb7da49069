package configs

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/sim/machine"
)

// effectsOnFiles covers the configs that affect the log's files on disk.
var effectsOnFiles = []effect{
	{
		config: "segment.bytes", value: "2000", without: 1, with: 4,
		observe: func(t *testing.T, c *brokertest.C) any {
			writeTenBatches(t, c)
			return len(files(t, c, ".log"))
		},
	},
	{
		config: "index.interval.bytes", value: "500", without: 1, with: 9,
		observe: func(t *testing.T, c *brokertest.C) any {
			writeTenBatches(t, c)
			require.NoError(t, c.Broker(1).Stop()) // an index need not be on disk before that
			return int(files(t, c, ".index")["00000000000000000000.index"] / 8)
		},
	},
	{
		config: "segment.index.bytes", value: "32", without: 1, with: 2, topicConfigs: []string{"index.interval.bytes=500"},
		observe: func(t *testing.T, c *brokertest.C) any {
			writeTenBatches(t, c)
			return len(files(t, c, ".log"))
		},
	},
	{
		config: "segment.ms", value: "60000", without: 1, with: 2,
		observe: func(t *testing.T, c *brokertest.C) any {
			require.NoError(t, write(t, c, kgo.StringRecord("x")))
			time.Sleep(time.Minute + time.Second)
			require.NoError(t, write(t, c, kgo.StringRecord("x")))
			return len(files(t, c, ".log"))
		},
	},
	{
		config: "retention.ms", value: "60000", without: int64(0), with: int64(10),
		observe: func(t *testing.T, c *brokertest.C) any {
			writeTenBatches(t, c)
			return startAfter(t, c, 10*time.Minute)
		},
	},
	{
		config: "log.retention.minutes", value: "1", without: int64(0), with: int64(10),
		observe: func(t *testing.T, c *brokertest.C) any {
			writeTenBatches(t, c)
			return startAfter(t, c, 10*time.Minute)
		},
	},
	{
		config: "log.retention.hours", value: "1", without: int64(0), with: int64(10), brokerConfigs: slowHeartbeats,
		observe: func(t *testing.T, c *brokertest.C) any {
			writeTenBatches(t, c)
			return startAfter(t, c, 70*time.Minute)
		},
	},
	{
		config: "log.roll.hours", value: "1", without: 1, with: 2, brokerConfigs: slowHeartbeats,
		observe: func(t *testing.T, c *brokertest.C) any {
			require.NoError(t, write(t, c, kgo.StringRecord("x")))
			time.Sleep(time.Hour + time.Second)
			require.NoError(t, write(t, c, kgo.StringRecord("x")))
			return len(files(t, c, ".log"))
		},
	},
	{
		config: "retention.bytes", value: "3000", without: int64(0), with: int64(3), topicConfigs: []string{"segment.bytes=2000"},
		observe: func(t *testing.T, c *brokertest.C) any {
			writeTenBatches(t, c)
			return startAfter(t, c, 10*time.Minute)
		},
	},
	{
		config: "log.retention.check.interval.ms", value: "10000", without: int64(0), with: int64(10), topicConfigs: []string{"retention.ms=1000"},
		observe: func(t *testing.T, c *brokertest.C) any {
			writeTenBatches(t, c)
			return startAfter(t, c, 20*time.Second)
		},
	},
	{config: "flush.ms", value: "1000", without: "lost in a power loss", with: "kept", observe: afterPowerLoss},
	{config: "log.flush.scheduler.interval.ms", value: "1000", without: "lost in a power loss", with: "kept", observe: afterPowerLoss},
}

// slowHeartbeats make an hour of virtual time cheap.
var slowHeartbeats = []string{"broker.heartbeat.interval.ms=5000"}

// afterPowerLoss reports whether records that are three seconds old survive a power loss.
func afterPowerLoss(t *testing.T, c *brokertest.C) any {
	writeTenBatches(t, c)
	time.Sleep(3 * time.Second)
	require.NoError(t, c.Broker(1).PowerOff())
	require.NoError(t, c.Broker(1).Start())
	c.Must(brokersim.HasLeader("orders", 0))
	if c.Partition("orders", 0).HighWatermark < 10 {
		return "lost in a power loss"
	}
	return "kept"
}

// startAfter sleeps for d and returns the log start offset. It fails if a segment below that offset remains.
func startAfter(t *testing.T, c *brokertest.C, d time.Duration) int64 {
	t.Helper()
	time.Sleep(d)
	start := c.Partition("orders", 0).Replicas[0].LogStart
	first := slices.Min(slices.Collect(maps.Keys(files(t, c, ".log"))))
	require.Equal(t, fmt.Sprintf("%020d.log", start), first)
	if start < 10 {
		require.Equal(t, start, read(t, c, 1)[0].Offset, "a consumer begins where the log starts")
	}
	return start
}

// writeTenBatches writes ten batches of a little more than 500 bytes.
func writeTenBatches(t *testing.T, c *brokertest.C) {
	t.Helper()
	for range 10 {
		require.NoError(t, write(t, c, kgo.StringRecord(strings.Repeat("x", 450))))
	}
}

// files returns the sizes of the files of the log whose names end in suffix.
func files(t *testing.T, c *brokertest.C, suffix string) map[string]int64 {
	t.Helper()
	disk, sizes := machine.Of(c.Broker(1)).Disk, map[string]int64{}
	names, err := disk.List("orders-0")
	require.NoError(t, err)
	for _, name := range names {
		if strings.HasSuffix(name, suffix) {
			f, err := disk.Open(path.Join("orders-0", name))
			require.NoError(t, err)
			sizes[name], err = f.Size()
			require.NoError(t, err)
			require.NoError(t, f.Close())
		}
	}
	return sizes
}
