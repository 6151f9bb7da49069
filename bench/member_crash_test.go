package bench

import (
	"context"
	"maps"
	"net"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
)

// BenchmarkMemberCrash measures how long the partitions of a crashed group member stay unread. Three franz-go
// consumers read three partitions over TCP, under a load of one record per millisecond. Then one member loses all its
// connections. The time runs until other members have received a record from each of its partitions.
//
// The minimum is the session timeout minus the age of the last heartbeat, and the other members learn of the rebalance
// only with their next heartbeat. So excess-max-ms and excess-p50-ms report the time beyond the session timeout plus
// one heartbeat interval.
func BenchmarkMemberCrash(b *testing.B) {
	const session, heartbeat = time.Second, 100 * time.Millisecond
	c := brokertest.Start(b, brokersim.Topic(topic, 3, 2), brokersim.BrokerConfig("group.min.session.timeout.ms=1000"))
	l := startLoad(b, c, tuned()...)
	r := &readers{tb: b, cluster: c, session: session, heartbeat: heartbeat, changed: make(chan struct{}, 1), seen: map[int32]ownership{}}
	for range 3 {
		r.join()
	}
	var took []time.Duration
	for b.Loop() {
		r.awaitBalanced(3)
		victim := r.all[0]
		r.all = r.all[1:]
		crash := time.Now()
		victim.cut()
		took = append(took, r.awaitTakeover(victim, crash).Sub(crash))

		b.StopTimer()
		victim.close()
		r.join()
		l.clearAcks()
		b.StartTimer()
	}
	for _, m := range r.all {
		m.close()
	}
	l.close(b)
	slices.Sort(took)
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(ms(quantile(took, 0.5)), "p50-ms")
	b.ReportMetric(ms(took[len(took)-1]-session-heartbeat), "excess-max-ms")
	b.ReportMetric(ms(quantile(took, 0.5)-session-heartbeat), "excess-p50-ms")
}

// readers tracks the members of a group, and which of them last read each partition.
type readers struct {
	tb                 testing.TB
	cluster            *brokertest.C
	session, heartbeat time.Duration
	all                []*reader
	changed            chan struct{} // one slot

	mu   sync.Mutex
	seen map[int32]ownership
}

// An ownership records which member reads a partition, and since when.
type ownership struct {
	by *reader
	at time.Time
}

// A reader is one member of the group.
type reader struct {
	client *kgo.Client
	wg     sync.WaitGroup

	mu    sync.Mutex
	dead  bool
	conns []net.Conn
}

func (r *readers) join() {
	m := &reader{}
	m.client = newClient(r.tb, r.cluster, append(tuned(),
		kgo.Dialer(func(ctx context.Context, network, addr string) (net.Conn, error) {
			return m.dial(ctx, r.cluster, network, addr)
		}),
		kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic), kgo.SessionTimeout(r.session), kgo.HeartbeatInterval(r.heartbeat))...)
	r.all = append(r.all, m)
	m.wg.Go(func() {
		for {
			fetches := m.client.PollFetches(context.Background())
			if fetches.IsClientClosed() {
				return
			}
			fetches.EachRecord(func(rec *kgo.Record) { r.recordOwner(rec.Partition, m) })
		}
	})
}

func (r *readers) recordOwner(partition int32, by *reader) {
	r.mu.Lock()
	if r.seen[partition].by != by {
		r.seen[partition] = ownership{by, time.Now()}
	}
	r.mu.Unlock()
	select {
	case r.changed <- struct{}{}:
	default:
	}
}

// awaitBalanced waits until every partition is being read, by exactly this many live members in total.
func (r *readers) awaitBalanced(members int) {
	r.await(func(seen map[int32]ownership) bool {
		by := map[*reader]bool{}
		for _, s := range seen {
			by[s.by] = slices.Contains(r.all, s.by)
		}
		return len(seen) == 3 && len(by) == members && !slices.Contains(slices.Collect(maps.Values(by)), false)
	})
}

// awaitTakeover waits until other members read all the victim's partitions, and returns when the last one took over.
func (r *readers) awaitTakeover(victim *reader, crash time.Time) (last time.Time) {
	r.await(func(seen map[int32]ownership) bool {
		last = crash
		for _, s := range seen {
			if s.by == victim {
				return false
			}
			if s.at.After(last) {
				last = s.at
			}
		}
		return true
	})
	require.True(r.tb, last.After(crash))
	return last
}

func (r *readers) await(done func(map[int32]ownership) bool) {
	deadline := time.After(30 * time.Second)
	for {
		r.mu.Lock()
		ok := done(r.seen)
		r.mu.Unlock()
		if ok {
			return
		}
		select {
		case <-r.changed:
		case <-deadline:
			require.FailNow(r.tb, "the group's partitions are not read")
		}
	}
}

func (r *reader) dial(ctx context.Context, c *brokertest.C, network, addr string) (net.Conn, error) {
	conn, err := c.Dial(ctx, network, addr)
	if err != nil {
		return nil, err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.dead {
		_ = conn.Close()
		return nil, net.ErrClosed
	}
	r.conns = append(r.conns, conn)
	return conn, nil
}

// cut closes all connections and prevents new ones, so that the member cannot send LeaveGroup.
func (r *reader) cut() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.dead = true
	for _, conn := range r.conns {
		_ = conn.Close()
	}
}

func (r *reader) close() {
	r.client.Close()
	r.wg.Wait()
}
