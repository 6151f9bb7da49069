package franz_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/clients/franz"
	"github.com/brokersim/brokersim/history"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

func billing(topic string, more ...kgo.Opt) []kgo.Opt {
	return append([]kgo.Opt{
		kgo.ConsumerGroup("billing"), kgo.ConsumeTopics(topic), kgo.SessionTimeout(6 * time.Second), kgo.HeartbeatInterval(time.Second),
	}, more...)
}

func TestReportGroup_KeepsTheUsersCallbacks(t *testing.T) {
	withOneBroker(t, func(t *testing.T, c *brokertest.C, _ *history.Records) {
		var assigned, revoked, committed atomic.Int32
		count := func(n *atomic.Int32) func(context.Context, *kgo.Client, map[string][]int32) {
			return func(context.Context, *kgo.Client, map[string][]int32) { n.Add(1) }
		}
		cl := franz.Client(t, c, billing("orders",
			kgo.OnPartitionsAssigned(count(&assigned)), kgo.OnPartitionsRevoked(count(&revoked)), kgo.GreedyAutoCommit(),
			kgo.AutoCommitCallback(func(*kgo.Client, *kmsg.OffsetCommitRequest, *kmsg.OffsetCommitResponse, error) { committed.Add(1) }),
			franz.ReportGroup(c.History("billing"), "ann"))...)
		franz.Write(t, cl, "orders", "a")
		franz.Read(t, cl, 1)
		c.Must(c.CaughtUp("billing"))
		c.Eventually("the client gets the commit's response", func() bool { return committed.Load() > 0 })
		cl.Close()
		require.Positive(t, min(assigned.Load(), revoked.Load(), committed.Load()))
	})
}

// failureRecorder keeps the failure of a cluster's final check.
type failureRecorder struct {
	*testing.T
	failure string
}

func (r *failureRecorder) Fatalf(format string, args ...any) {
	r.failure = fmt.Sprintf(format, args...)
}

func (r *failureRecorder) Logf(string, ...any) {}

// commitsOf returns the ways to start a member that reads two records and commits them.
func commitsOf(t *testing.T, c *brokertest.C, report kgo.Opt) map[string]func() *kgo.Client {
	return map[string]func() *kgo.Client{
		"automatic": func() *kgo.Client {
			cl := franz.Client(t, c, billing("orders", report, kgo.GreedyAutoCommit())...)
			franz.Read(t, cl, 2)
			return cl
		},
		"manual": func() *kgo.Client {
			cl := franz.Client(t, c, billing("orders", report, kgo.DisableAutoCommit())...)
			require.NoError(t, cl.CommitRecords(t.Context(), franz.Read(t, cl, 2)...))
			return cl
		},
		"transactional": func() *kgo.Client {
			s := franz.Session(t, c, billing("orders", report, kgo.TransactionalID("ann"))...)
			franz.Read(t, s.Client(), 2)
			require.NoError(t, s.Begin())
			_, err := s.End(t.Context(), kgo.TryCommit)
			require.NoError(t, err)
			return s.Client()
		},
	}
}

// The violation needs ann's commit, bob's assignment, and the deliveries of both.
func TestReportGroup_FindsAnIgnoredCommit(t *testing.T) {
	clustertest.NeedVirtualClients(t)
	fromTheStart := kgo.AdjustFetchOffsetsFn(func(context.Context, map[string]map[int32]kgo.Offset) (map[string]map[int32]kgo.Offset, error) {
		return map[string]map[int32]kgo.Offset{"orders": {0: kgo.NewOffset().At(0)}}, nil
	})
	for _, kind := range []string{"automatic", "manual", "transactional"} {
		var r failureRecorder
		brokertest.Virtual(t, func(t *testing.T) {
			r.T = t
			c := brokertest.Start(&r, brokersim.Brokers(1), brokersim.Coordinators(1), brokersim.Topic("orders", 1, 1))
			franz.Write(t, franz.Client(t, c), "orders", "a", "b")
			ann := commitsOf(t, c, franz.ReportGroup(c.History("billing"), "ann"))[kind]()
			c.Must(c.CaughtUp("billing"))
			ann.Close()
			franz.Read(t, franz.Client(t, c, billing("orders", fromTheStart, franz.ReportGroup(c.History("billing"), "bob"))...), 2)
		})
		require.Regexp(t, `^when the test ended:\s+group billing: bob began orders-0 at offset 0 in generation \d+, though 2 had been committed$`, r.failure, kind)
	}
}

func TestReportGroup_FindsACommitOfUnreadRecords(t *testing.T) {
	clustertest.NeedVirtualClients(t)
	var r failureRecorder
	brokertest.Virtual(t, func(t *testing.T) {
		r.T = t
		c := brokertest.Start(&r, brokersim.Brokers(1), brokersim.Coordinators(1), brokersim.Topic("orders", 1, 1))
		ann := franz.Client(t, c, billing("orders", kgo.DisableAutoCommit(), franz.ReportGroup(c.History("billing"), "ann"))...)
		franz.Write(t, ann, "orders", "a", "b", "c")
		first := franz.Read(t, ann, 1)[0]
		first.Offset = 2
		require.NoError(t, ann.CommitRecords(t.Context(), first))
	})
	require.Contains(t, r.failure, "never delivered: 2 records at offsets 1 to 2 of orders-0: ann committed offset 3 at")
}

// A worker is a correct at-least-once program that can be crashed, paused and started again.
type worker struct {
	name        string
	pausedUntil atomic.Int64 // in Unix nanoseconds
	crash       func()
}

// start runs the program until it crashes, and starts a new client whenever a transaction fails.
func (w *worker) start(t *testing.T, c *brokertest.C, running *sync.WaitGroup, style string) {
	link := c.Client(w.name)
	ctx, cancel := context.WithCancel(t.Context())
	w.crash = func() { link.Kill(); cancel() }
	running.Go(func() {
		for ctx.Err() == nil {
			w.run(ctx, link, c.History("billing"), style)
			time.Sleep(time.Second)
		}
	})
}

func (w *worker) run(ctx context.Context, link *brokersim.Link, h *history.Group, style string) {
	opts := franz.Opts(link, billing("orders", kgo.WithContext(ctx), franz.ReportGroup(h, w.name), kgo.FetchIsolationLevel(kgo.ReadCommitted()))...)
	process := func(fetches kgo.Fetches) {
		for r := range fetches.RecordsAll() {
			time.Sleep(max(20*time.Millisecond, time.Until(time.Unix(0, w.pausedUntil.Load()))))
			if ctx.Err() == nil {
				h.Processed(r.Topic, r.Partition, r.Offset)
			}
		}
	}
	if style == "transactional" {
		s, _ := kgo.NewGroupTransactSession(append(opts, kgo.TransactionalID(w.name), kgo.TransactionTimeout(10*time.Second))...)
		defer s.Close()
		for err := error(nil); err == nil && ctx.Err() == nil; {
			process(s.PollFetches(ctx))
			if err = s.Begin(); err == nil {
				_, err = s.End(ctx, kgo.TryCommit)
			}
		}
		return
	}
	switch style {
	case "eager":
		opts = append(opts, kgo.Balancers(kgo.RangeBalancer()), kgo.DisableAutoCommit(), kgo.BlockRebalanceOnPoll())
	case "static":
		opts = append(opts, kgo.InstanceID(w.name))
	}
	cl, _ := kgo.NewClient(opts...)
	defer cl.CloseAllowingRebalance()
	for ctx.Err() == nil {
		process(cl.PollFetches(ctx))
		if style == "eager" {
			_ = cl.CommitUncommittedOffsets(ctx) // a later commit makes up for one that fails
			cl.AllowRebalance()
		}
	}
}

func TestReportGroup_NoFalseAlarmUnderFaults(t *testing.T) {
	clustertest.NeedVirtualClients(t)
	for seed, style := range []string{"automatic", "eager", "static", "transactional"} {
		t.Run(style, func(t *testing.T) {
			brokertest.Virtual(t, func(t *testing.T) { workersUnderFaults(t, style, rand.New(rand.NewPCG(uint64(seed), 0))) })
		})
	}
}

func workersUnderFaults(t *testing.T, style string, rng *rand.Rand) {
	c := brokertest.Start(t, brokersim.KafkaTimings(), brokersim.Brokers(1), brokersim.Coordinators(1), brokersim.Topic("orders", 3, 1),
		brokersim.BrokerConfig("offsets.topic.num.partitions=1", "transaction.state.log.num.partitions=1"))
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	workers := []*worker{{name: "ann"}, {name: "bob"}}
	for _, w := range workers {
		w.start(t, c, &running, style)
	}
	shop := franz.Client(t, c, kgo.RecordPartitioner(kgo.RoundRobinPartitioner()))
	const steps = 16
	for step := range steps {
		franz.Write(t, shop, "orders", "a", "b", "c", "d")
		time.Sleep(time.Duration(rng.IntN(100)) * time.Millisecond)
		w, lasts := workers[rng.IntN(2)], time.Duration(1+rng.IntN(12))*time.Second
		switch step % 4 {
		case 0:
			w.crash()
			w.start(t, c, &running, style)
		case 1:
			w.pausedUntil.Store(time.Now().Add(lasts).UnixNano())
			fallthrough
		case 2:
			time.AfterFunc(lasts, c.Client(w.name).Cut().Heal)
		}
		time.Sleep(time.Duration(rng.IntN(8000)) * time.Millisecond)
	}
	time.Sleep(30 * time.Second)
	c.Must(c.CaughtUp("billing"))
	records, _ := c.History("billing").CountProcessed()
	require.Equal(t, 4*steps, records)
}
