package growth

import (
	"runtime"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"
	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/clients/gozk"
)

func heapMiB() int {
	var m runtime.MemStats
	runtime.GC()
	runtime.GC() // The second one empties the pools.
	runtime.ReadMemStats(&m)
	return int(m.HeapAlloc >> 20)
}

// The test writes 100 MB to each of three nodes, and a node has two copies of its log: one is on its disk in memory.
// Untrimmed logs would hold 600 MB. What trimmed logs hold depends on when each node took its last snapshot.
func TestRaftLog_MemoryDoesNotGrowWithWritesToOneZnode(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.ZooKeeper(0), brokersim.Brokers(1))
		conn, _, err := gozk.Connect(c, c.ZooKeeperAddrs(), 10*time.Second)
		require.NoError(t, err)
		defer conn.Close()
		_, err = conn.Create("/state", nil, 0, zk.WorldACL(zk.PermAll))
		require.NoError(t, err)
		before := heapMiB()
		for range 100 {
			_, err := conn.Set("/state", make([]byte, 1_000_000), -1)
			require.NoError(t, err)
		}
		time.Sleep(2 * time.Second)
		require.Less(t, heapMiB()-before, 250)
	})
}
