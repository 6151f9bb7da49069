package peers

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
)

// fake returns franz-go's kfake with three brokers. It stores each record once, regardless of the replication factor.
func fake(guarantee string, opts ...kfake.Opt) system {
	return system{
		name:      "kfake",
		guarantee: guarantee,
		start:     func(tb testing.TB, partitions int) cluster { return startFake(tb, partitions, opts...) },
	}
}

func kfakeInMemory() system { return fake("in memory, once; nothing is replicated") }

func kfakeOnDisk() system {
	c := fake("")
	c.guarantee = "written to files, once; not synced; nothing is replicated"
	c.start = func(tb testing.TB, partitions int) cluster {
		return startFake(tb, partitions, kfake.DataDir(tb.TempDir()))
	}
	return c
}

// kfakeVirtualNetwork returns kfake with clients that connect over its in-memory network.
func kfakeVirtualNetwork() system {
	c := kfakeInMemory()
	c.start = func(tb testing.TB, partitions int) cluster {
		var net kfake.VirtualNetwork
		f := startFake(tb, partitions, kfake.ListenFn(net.Listen), kfake.Ports(9001, 9002, 9003))
		f.dial = net.DialContext
		return f
	}
	return c
}

func startFake(tb testing.TB, partitions int, opts ...kfake.Opt) *kafkaAPICluster {
	f, err := kfake.NewCluster(append([]kfake.Opt{kfake.NumBrokers(3), kfake.SeedTopics(int32(partitions), topic)}, opts...)...)
	require.NoError(tb, err)
	return &kafkaAPICluster{topic: topic, addrs: f.ListenAddrs(), stop: f.Close}
}
