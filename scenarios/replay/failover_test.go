package replay

import (
	"context"
	"fmt"
	"io"
	"net"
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

// A tracedConn adds every byte that a client writes or reads to a trace, with its time.
type tracedConn struct {
	net.Conn
	trace io.Writer
}

func (c tracedConn) Write(p []byte) (int, error) {
	fmt.Fprintf(c.trace, "%d > %s", time.Now().UnixNano(), p)
	return c.Conn.Write(p)
}

func (c tracedConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	fmt.Fprintf(c.trace, "%d < %s", time.Now().UnixNano(), p[:n])
	return n, err
}

// failover kills a leader and the active coordinator node while a producer writes and a group of two reads. It prints
// the trace of the cluster's events and the clients' connections.
func failover(t *testing.T) {
	const orders = 300
	trace := newTrace()
	defer trace.print()
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Topic("orders", 12, 3, "min.insync.replicas=2"), brokersim.TraceTo(trace))
		dial := kgo.Dialer(func(ctx context.Context, network, addr string) (net.Conn, error) {
			conn, err := c.Dial(ctx, network, addr)
			if err != nil {
				return nil, err
			}
			return tracedConn{conn, trace}, nil
		})
		var mu sync.Mutex
		read := map[string]bool{}
		for range 2 {
			member := franz.Client(t, c, dial, kgo.ConsumerGroup("kitchen"), kgo.ConsumeTopics("orders"))
			go func() {
				for t.Context().Err() == nil {
					member.PollFetches(t.Context()).EachRecord(func(r *kgo.Record) {
						mu.Lock()
						defer mu.Unlock()
						read[string(r.Value)] = true
					})
				}
			}()
		}
		shop, leader := franz.Client(t, c, dial, kgo.DefaultProduceTopic("orders")), c.Leader("orders", 0)
		for i := range orders {
			shop.Produce(t.Context(), kgo.KeyStringRecord(fmt.Sprint(i), fmt.Sprint(i)), nil)
			time.Sleep(20 * time.Millisecond)
			switch i {
			case orders / 3:
				leader.Kill()
				c.Coordinator().Active().Kill()
			case 2 * orders / 3:
				leader.Start()
			}
		}
		c.Eventually("all orders are read", func() bool { mu.Lock(); defer mu.Unlock(); return len(read) == orders })
		c.Must(brokersim.FullISR())
	})
}

// TestFailover prints a trace that .ci/exact compares between builds.
func TestFailover(t *testing.T) {
	needOverlay(t)
	failover(t)
}

func TestFailover_SameInEveryProcess(t *testing.T) {
	needOverlay(t)
	play := func(settings ...string) []string {
		output := runChild(t, "", append(settings, "-test.run=^TestFailover$")...)
		require.Contains(t, output, "PASS\n")
		return tracesIn(output)
	}
	want := play("BROKERSIM_SEED=1")
	require.Len(t, want, 1)
	for i := range testmain.Amount(len(surroundings), 50) {
		settings := surroundings[i%len(surroundings)]
		require.Equal(t, want, play(append(settings, "BROKERSIM_SEED=1")...), "with %v", settings)
	}
	require.Equal(t, slices.Repeat(want, 3), play("BROKERSIM_SEED=1", "-test.count=3"))
	require.NotEqual(t, want, play("BROKERSIM_SEED=2"))
	require.Len(t, slices.Compact(play("-test.count=3")), 3, "without BROKERSIM_SEED, each run has a new seed")
}

func TestFailover_SameAloneAsAmongOthers(t *testing.T) {
	needOverlay(t)
	n := testmain.Amount(4, 50)
	if task := childTask(); task != "" {
		for i := range n {
			t.Run(fmt.Sprint(i), func(t *testing.T) {
				if task == "parallel" {
					t.Parallel()
				}
				failover(t)
			})
		}
		return
	}
	var alone string
	for i := range n {
		alone += runChild(t, "serial", "BROKERSIM_SEED=1", fmt.Sprintf("-test.run=^%s$/^%d$", t.Name(), i))
	}
	want := slices.Compact(tracesIn(alone))
	require.Len(t, want, n, "each test has its own seed")
	require.Equal(t, want, tracesIn(runChild(t, "serial", "BROKERSIM_SEED=1")))
	require.Equal(t, want, tracesIn(runChild(t, "parallel", "BROKERSIM_SEED=1", "GOMAXPROCS=4", "-test.v")))
}
