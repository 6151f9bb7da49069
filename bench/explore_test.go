package bench

import (
	"context"
	"fmt"
	"runtime"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/clients/franz"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/internal/dev/testmain"
)

// TestASearchIsCheap measures the CPU time of one run of a fault search on one core, and the memory that remains of it.
// It is a test because benchmarks cannot run in virtual time.
func TestASearchIsCheap(t *testing.T) {
	testmain.OnlyFullRun(t)
	clustertest.NeedVirtualClients(t)
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	const warmUp, measured = 20, 200
	var runs int
	var cpu [2]time.Duration
	var heap [2]int64
	brokertest.Explore(t, func(r *brokertest.Run) {
		if runs == warmUp || runs == warmUp+measured {
			i := runs / measured
			heap[i], cpu[i] = liveHeap(), cpuTime()
		}
		runs++
		kitchen(r)
	}, brokertest.Runs(warmUp+measured))
	require.NotZero(t, cpu[1], "the search has stopped early")
	took, remains := (cpu[1]-cpu[0])/measured, (heap[1]-heap[0])/measured
	fmt.Printf("BenchmarkExplore %d %d ns/op %d remaining-B/op\n", measured, took, remains)
	require.Less(t, remains, int64(32<<10), "a cluster takes twenty times as much")
	if !raceEnabled {
		require.Less(t, took, 150*time.Millisecond)
	}
}

// kitchen is a story in which a shop produces 40 orders in 12 seconds, and two cooks process them.
func kitchen(r *brokertest.Run) {
	c := r.Start(brokersim.KafkaTimings(), brokersim.Topic("orders", 2, 3, "min.insync.replicas=2"))
	r.Go("cook-1", cook)
	r.Go("cook-2", cook)
	sent := make(chan struct{}, 1000)
	<-r.Go("shop", func(ctx context.Context, p *brokertest.Program) error {
		cl, err := kgo.NewClient(franz.Reach(p, kgo.DefaultProduceTopic("orders"), kgo.RecordPartitioner(kgo.RoundRobinPartitioner()))...)
		if err != nil {
			return err
		}
		context.AfterFunc(ctx, cl.Close) // that also ends a ProduceSync whose record is in flight
		for err == nil && len(sent) < 40 {
			time.Sleep(300 * time.Millisecond)
			if err = cl.ProduceSync(ctx, kgo.StringRecord("pizza")).FirstErr(); err == nil {
				err = p.Do("note", func() { sent <- struct{}{} })
			}
		}
		return err
	})
	r.Calm()
	c.Must(c.CaughtUp("kitchen"))
}

func cook(ctx context.Context, p *brokertest.Program) error {
	cl, err := kgo.NewClient(franz.Reach(p, kgo.WithContext(ctx), kgo.ConsumerGroup("kitchen"), kgo.ConsumeTopics("orders"),
		kgo.SessionTimeout(6*time.Second), kgo.HeartbeatInterval(time.Second), kgo.DisableAutoCommit())...)
	if err != nil {
		return err
	}
	defer cl.Close()
	for err == nil && ctx.Err() == nil {
		orders := cl.PollFetches(ctx).Records()
		for _, o := range orders {
			if err := p.Processed("kitchen", o.Topic, o.Partition, o.Offset); err != nil {
				return err
			}
		}
		err = cl.CommitRecords(ctx, orders...)
	}
	return err
}
