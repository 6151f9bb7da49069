package replay

import (
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/clients/franz"
	"github.com/brokersim/brokersim/internal/dev/testmain"
)

// kitchen lets two cooks charge 20 orders at least once, and returns how often each was charged.
func kitchen(r *brokertest.Run, opts ...brokersim.Option) map[string]int {
	const orders = 20
	c := r.Start(append(opts, brokersim.Topic("orders", 2, 3, "min.insync.replicas=2"))...)
	var mu sync.Mutex
	charges := map[string]int{}
	for _, name := range []string{"cook-1", "cook-2"} {
		r.Go(name, func(ctx context.Context, p *brokertest.Program) error {
			cl, err := kgo.NewClient(franz.Reach(p, kgo.WithContext(ctx), kgo.ConsumerGroup("kitchen"), kgo.ConsumeTopics("orders"),
				kgo.SessionTimeout(6*time.Second), kgo.HeartbeatInterval(time.Second))...)
			if err != nil {
				return err
			}
			defer cl.Close()
			for ctx.Err() == nil {
				for _, order := range cl.PollFetches(ctx).Records() {
					if err := p.Do("charge", func() { mu.Lock(); defer mu.Unlock(); charges[string(order.Value)]++ }); err != nil {
						return err
					}
				}
			}
			return nil
		})
	}
	shop := franz.Client(r, c, kgo.DefaultProduceTopic("orders"))
	for i := range orders {
		time.Sleep(300 * time.Millisecond)
		shop.Produce(r.Context(), kgo.KeyStringRecord(fmt.Sprint(i), fmt.Sprint(i)), nil)
	}
	r.Calm()
	c.Eventually("all orders are charged", func() bool { mu.Lock(); defer mu.Unlock(); return len(charges) == orders })
	mu.Lock()
	defer mu.Unlock()
	return maps.Clone(charges)
}

func TestExplore_EveryRunIsAFunctionOfItsSeed(t *testing.T) {
	needOverlay(t)
	runs := testmain.Amount(5, 40)
	if task := childTask(); task != "" {
		opts := []brokertest.ExploreOption{brokertest.Runs(runs)}
		if task == "parallel" {
			opts = append(opts, brokertest.Parallel())
		}
		brokertest.Explore(t, func(r *brokertest.Run) {
			trace := newTrace()
			r.Cleanup(trace.print)
			fmt.Fprint(trace, kitchen(r, brokersim.TraceTo(trace)))
		}, opts...)
		return
	}
	output := runChild(t, "serial", "GOMAXPROCS=1")
	require.Contains(t, output, "PASS\n")
	want := tracesIn(output)
	require.Len(t, slices.Compact(slices.Clone(want)), 1+runs, "the run without faults, and the others")
	require.Equal(t, want, tracesIn(runChild(t, "serial", "GOMAXPROCS=2", "-test.artifacts")))
	require.Equal(t, want, tracesIn(runChild(t, "parallel", "GOMAXPROCS=4")))
}

func chargesOnce(r *brokertest.Run) {
	for order, n := range kitchen(r) {
		if n > 1 {
			r.Fatalf("order %s was charged %d times", order, n)
		}
	}
}

func TestExplore_ShrunkScheduleFailsEveryTime(t *testing.T) {
	needOverlay(t)
	switch task := childTask(); task {
	case "":
	case "search":
		brokertest.Explore(t, chargesOnce)
		return
	default:
		brokertest.Replay(t, chargesOnce, task)
		return
	}
	output := runChild(t, "search")
	found := regexp.MustCompile("(?s)(order \\d+ was charged \\d+ times).*`(\\s*seed (\\d+).*)`").FindStringSubmatch(output)
	require.NotNil(t, found, output)
	failure, schedule, seed := found[1], found[2], found[3]
	require.Contains(t, output, "the replay was exact")
	for _, settings := range surroundings {
		output := runChild(t, schedule, settings...)
		require.Contains(t, output, failure)
		require.Contains(t, output, "The seed of this run was "+seed+".")
		require.Contains(t, output, "the replay was exact")
	}
}
