package nodes

import (
	"context"
	"os"
	"runtime"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

// liveHeap returns how many bytes are reachable.
func liveHeap() int64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.GC() // the first one may have found what a finalizer or a pool held on to
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

// growth returns by how many bytes the live heap grows after a warm-up of two minutes. It measures for eight minutes of
// virtual time, or for BROKERSIM_HOURS hours.
func growth(t *testing.T) int64 {
	while := 8 * time.Minute
	if hours := os.Getenv("BROKERSIM_HOURS"); hours != "" {
		n, err := strconv.Atoi(hours)
		require.NoError(t, err)
		while = time.Duration(n) * time.Hour
	}
	time.Sleep(2 * time.Minute)
	before := liveHeap()
	time.Sleep(while)
	return liveHeap() - before
}

// An idle cluster's memory use does not grow over time.
func TestAnIdleClusterDoesNotGrow(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		brokertest.Start(t, brokersim.Topic("orders", 3, 3))
		require.Less(t, growth(t), int64(100<<10))
	})
}

// A member of a group reads and commits a record now and then, and clients come and go. Only the
// records stay, and a few events.
func TestAClusterWithLittleToDoHardlyGrows(t *testing.T) {
	clustertest.NeedVirtualClients(t)
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Topic("orders", 3, 3), brokersim.EventCapacity(64))
		member := clustertest.Producer(t, c, kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"))
		ctx, stop := context.WithCancel(t.Context())
		var wg sync.WaitGroup
		wg.Go(func() {
			for ctx.Err() == nil {
				member.PollFetches(ctx)
			}
		})
		wg.Go(func() {
			for ctx.Err() == nil {
				visitor, err := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...), kgo.Dialer(c.Dial), kgo.DefaultProduceTopic("orders"))
				if err == nil {
					visitor.ProduceSync(ctx, kgo.StringRecord("a"))
					visitor.Close()
				}
				time.Sleep(10 * time.Second)
			}
		})
		grown := growth(t)
		stop()
		wg.Wait()
		require.Less(t, grown, int64(300<<10))
	})
}
