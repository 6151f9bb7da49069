//go:build unix

package bench

import (
	"context"
	"fmt"
	"log"
	"syscall"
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

// TestExecIsCheap measures the CPU time of a run whose two consumers are started with Go, and of one in which Exec starts the same
// code. Both searches draw the same faults. The time includes the child processes, and the memory is what the parent keeps.
func TestExecIsCheap(t *testing.T) {
	testmain.OnlyFullRun(t)
	clustertest.NeedOverlay(t)
	const runs = 100
	for _, way := range []struct {
		name  string
		start func(r *brokertest.Run, name string)
	}{
		{"Go", func(r *brokertest.Run, name string) {
			r.Go(name, func(ctx context.Context, p *brokertest.Program) error { return drain(ctx, franz.Reach(p)...) })
		}},
		{"Exec", func(r *brokertest.Run, name string) {
			r.Exec(name, func() { log.Fatal(drain(context.Background())) })
		}},
	} {
		heap, cpu := liveHeap(), cpuTimeWithChildren(t)
		brokertest.Explore(t, func(r *brokertest.Run) {
			c := r.Start(brokersim.KafkaTimings(), brokersim.Topic("orders", 2, 3, "min.insync.replicas=2"))
			way.start(r, "cook-1")
			way.start(r, "cook-2")
			shop := franz.Client(r, c, kgo.RecordPartitioner(kgo.RoundRobinPartitioner()))
			for range 40 {
				franz.Write(r, shop, "orders", "pizza")
				time.Sleep(300 * time.Millisecond)
			}
			c.Must(c.CaughtUp("kitchen"))
		}, brokertest.Runs(runs))
		took := (cpuTimeWithChildren(t) - cpu) / (runs + 1)
		remains := max(0, liveHeap()-heap) / (runs + 1)
		fmt.Printf("BenchmarkRun/with=%s %d %d ns/op %d remaining-B/op\n", way.name, runs+1, took, remains)
		require.Less(t, remains, int64(32<<10), "a cluster takes twenty times as much")
	}
}

// drain reads and commits the orders until it gets an error.
func drain(ctx context.Context, opts ...kgo.Opt) error {
	cl, err := kgo.NewClient(append(opts, kgo.WithContext(ctx), kgo.ConsumerGroup("kitchen"), kgo.ConsumeTopics("orders"),
		kgo.SessionTimeout(6*time.Second), kgo.HeartbeatInterval(time.Second), kgo.DisableAutoCommit())...)
	if err != nil {
		return err
	}
	defer cl.Close()
	for err == nil && ctx.Err() == nil {
		err = cl.CommitRecords(ctx, cl.PollFetches(ctx).Records()...)
	}
	return err
}

func cpuTimeWithChildren(t *testing.T) time.Duration {
	var u syscall.Rusage
	require.NoError(t, syscall.Getrusage(syscall.RUSAGE_CHILDREN, &u))
	return cpuTime() + time.Duration(u.Utime.Nano()+u.Stime.Nano())
}
