package clustertest

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
)

// A Load is a background producer. It writes records ("orders") to orders-0 one at a time and waits
// for each ack, whatever happens to the cluster, until it is stopped.
type Load struct {
	c    *brokertest.C
	once sync.Once
	end  chan struct{}
	done chan struct{}

	// The results may be read once the load is stopped.
	Acked   []string
	Failed  []error       // errors of failed produce calls; whether those records are in the log is unknown
	Slowest time.Duration // the longest wait for an ack
}

// StartLoad returns once the first order is acked.
func StartLoad(t testing.TB, c *brokertest.C) *Load {
	t.Helper()
	return startLoad(t, c, 2*time.Millisecond)
}

// StartSlowLoad starts a load for tests that are long or use real files, where
// each order costs time for rolling and syncing.
func StartSlowLoad(t testing.TB, c *brokertest.C) *Load {
	t.Helper()
	return startLoad(t, c, 20*time.Millisecond)
}

func startLoad(t testing.TB, c *brokertest.C, pause time.Duration) *Load {
	t.Helper()
	p := Producer(t, c)
	l := &Load{c: c, end: make(chan struct{}), done: make(chan struct{})}
	first := make(chan struct{})
	go func() {
		defer close(l.done)
		for i := 0; ; i++ {
			value, began := fmt.Sprint("order-", i), time.Now()
			if err := p.ProduceSync(t.Context(), kgo.StringRecord(value)).FirstErr(); err != nil {
				l.Failed = append(l.Failed, err)
			} else {
				l.Acked = append(l.Acked, value)
				l.Slowest = max(l.Slowest, time.Since(began))
			}
			if i == 0 {
				close(first)
			}
			select {
			case <-l.end:
				return
			case <-time.After(pause):
			}
		}
	}()
	t.Cleanup(l.Stop)
	<-first
	return l
}

// Stop stops the producer once its last record has a result. It may be called more than once.
func (l *Load) Stop() {
	l.once.Do(func() { close(l.end) })
	<-l.done
}

// ProduceMore writes 20 more orders. The load must be stopped.
func (l *Load) ProduceMore(t testing.TB) {
	t.Helper()
	more := Values("after", 20)
	Produce(t, Producer(t, l.c), more...)
	l.Acked = append(l.Acked, more...)
}

// RequireAckedKept requires that every order that was acked is there, once, in order. The load
// must be stopped.
func (l *Load) RequireAckedKept(t testing.TB) {
	t.Helper()
	require.NotEmpty(t, l.Acked)
	l.c.Must(brokersim.Committed("orders", 0, int64(len(l.Acked))))
	end := committedEnd(l.c)
	read := Consume(t, l.c, int(end))
	if len(l.Failed) == 0 {
		require.Equal(t, l.Acked, read)
		return
	}
	times := map[string]int{}
	for _, value := range read {
		times[value]++
		require.Equal(t, 1, times[value], "%s is there twice", value)
	}
	for _, value := range l.Acked {
		require.Equal(t, 1, times[value], "%s was acked and is gone", value)
	}
}

// RequireReplicasEqual stops the load and requires that all replicas are in sync and
// equal, and that no acked order is missing.
func (l *Load) RequireReplicasEqual(t testing.TB) {
	t.Helper()
	l.c.Must(brokersim.FullISR())
	l.Stop()
	l.RequireAckedKept(t)
	l.c.Must(func(s brokersim.Snapshot) (bool, string) {
		p, _ := s.Partition("orders", 0)
		for _, r := range p.Replicas {
			if r.LEO != p.Replicas[0].LEO || r.HW != r.LEO {
				return false, "all replicas to have the same log end offset and high watermark"
			}
		}
		return len(p.Replicas) == len(p.Assigned), "every replica"
	})
	end := l.c.Partition("orders", 0).HighWatermark
	var first []brokersim.Batch
	for i, b := range l.c.Brokers() {
		batches, err := b.Batches("orders", 0, 0, end)
		require.NoError(t, err)
		if i == 0 {
			first = batches
		}
		require.Equal(t, first, batches, "broker %d", b.ID())
	}
}
