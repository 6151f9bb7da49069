package clients

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
)

const (
	topic      = "orders"
	partitions = 3
	group      = "billing"
	session    = 3 * time.Second
	interval   = 100 * time.Millisecond
)

// A join adds a member to the group. The member reads and commits until leave is called.
type join func(t *testing.T, s memberConfig) (leave func())

// A memberConfig holds what a client needs to join the group.
type memberConfig struct {
	name     string // its client id
	instance string // group.instance.id; empty unless the member is static
	addrs    []string
	link     *brokersim.Link
	onRecord func(record string)
}

var joins = map[string]join{
	"franz-go, cooperative": joinFranz(),
	"franz-go, range":       joinFranz(kgo.Balancers(kgo.RangeBalancer())),
	"sarama 0.11":           joinSarama(sarama.V0_11_0_0, sarama.NewBalanceStrategyRange()),
	"sarama, its default":   joinSarama(sarama.DefaultVersion, sarama.NewBalanceStrategyRange()),
	"sarama, newest":        joinSarama(sarama.MaxVersion, sarama.NewBalanceStrategySticky()),
	"kafka-go":              joinKafkaGo,
}

// Members join, leave and crash, and the group coordinator is killed. After each change, every partition has one
// reader again and no record stays unread. A member that joins later resumes from the committed offsets.
func TestAGroupWhoseMembersComeAndGo(t *testing.T) {
	for client, join := range joins {
		t.Run(client, func(t *testing.T) {
			t.Parallel()
			h := newFixture(t, join)
			a := h.addMember("a")
			h.awaitAssignment(map[string]int{"a": 3})
			h.write(30)
			h.awaitAllRead()

			b := h.addMember("b")
			h.awaitShared("a", "b")
			b.leave()
			h.awaitAssignment(map[string]int{"a": 3})

			d := h.addMember("d")
			h.awaitShared("a", "d")
			d.link.Kill()
			h.awaitAssignment(map[string]int{"a": 3})

			require.NoError(t, h.groupCoordinator().Kill())
			h.write(30)
			h.awaitAllRead()
			h.awaitAssignment(map[string]int{"a": 3})
			a.leave()
			h.awaitAssignment(map[string]int{})
			h.awaitCommitted()

			before := h.readCount()
			h.write(6)
			h.addMember("e")
			h.awaitAllRead()
			require.Equal(t, before+6, h.readCount(), "the new member should resume from the committed offsets")
		})
	}
}

// A static member that returns within its session timeout gets its partitions back without a rebalance, so the other
// member is not affected.
func TestAStaticMemberComesBack(t *testing.T) {
	for _, client := range []string{"franz-go, range", "sarama, newest"} {
		t.Run(client, func(t *testing.T) {
			t.Parallel()
			h := newFixture(t, joins[client])
			h.addStaticMember("a", "first")
			b := h.addStaticMember("b", "second")
			h.awaitShared("a", "b")
			h.write(30)
			h.awaitAllRead()
			was := h.describe()
			b.link.Kill()
			h.addStaticMember("b2", "second")
			h.awaitShared("a", "b2")
			require.Equal(t, memberOf(was, "a"), memberOf(h.describe(), "a"))
			h.write(30)
			h.awaitAllRead()
		})
	}
}

// A fixture is a cluster with one consumer group, and a count of the records that the members have read.
type fixture struct {
	t    *testing.T
	c    *brokersim.Cluster
	join join
	kgo  *kgo.Client
	adm  *kadm.Client

	mu      sync.Mutex
	written int
	seen    map[string]int
}

type member struct {
	memberConfig
	leave func()
}

func newFixture(t *testing.T, join join) *fixture {
	c, err := brokersim.New(t.Context(), brokersim.Topic(topic, partitions, 3, "min.insync.replicas=2"),
		brokersim.BrokerConfig("group.min.session.timeout.ms=1000"))
	require.NoError(t, err)
	t.Cleanup(func() { c.Close() })
	cl, err := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...), kgo.DefaultProduceTopic(topic), kgo.MetadataMinAge(interval))
	require.NoError(t, err)
	t.Cleanup(cl.Close)
	return &fixture{t: t, c: c, join: join, kgo: cl, adm: kadm.NewClient(cl), seen: map[string]int{}}
}

func (f *fixture) addMember(name string) member { return f.addStaticMember(name, "") }

func (f *fixture) addStaticMember(name, instance string) member {
	s := memberConfig{name: name, instance: instance, addrs: f.c.Addrs(), link: f.c.Client(name), onRecord: f.onRecord}
	leave := sync.OnceFunc(f.join(f.t, s))
	f.t.Cleanup(leave)
	return member{s, leave}
}

func (f *fixture) onRecord(record string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.seen[record]++
}

// readCount returns how many records were read, including repeated reads.
func (f *fixture) readCount() (n int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, times := range f.seen {
		n += times
	}
	return n
}

// write writes n records, spread over the partitions.
func (f *fixture) write(n int) {
	for range n {
		r := &kgo.Record{Key: fmt.Append(nil, f.written), Value: fmt.Append(nil, "order ", f.written)}
		f.kgo.Produce(f.t.Context(), r, func(_ *kgo.Record, err error) {
			if err != nil {
				f.t.Errorf("write: %v", err)
			}
		})
		f.written++
	}
	require.NoError(f.t, f.kgo.Flush(f.t.Context()))
}

// awaitAllRead waits until everything that was written has been read.
func (f *fixture) awaitAllRead() {
	f.until("all is read", func() (bool, any) {
		f.mu.Lock()
		defer f.mu.Unlock()
		return len(f.seen) == f.written, len(f.seen)
	})
}

// awaitAssignment waits until the group is Stable or Empty, and each member has the wanted number of partitions.
func (f *fixture) awaitAssignment(want map[string]int) {
	f.until(fmt.Sprint("given ", want), func() (bool, any) {
		d := f.describe()
		got := map[string]int{}
		for name, ps := range assignment(d) {
			got[name] = len(ps)
		}
		return (d.State == "Stable" || len(want) == 0 && d.State == "Empty") && fmt.Sprint(got) == fmt.Sprint(want), fmt.Sprint(d.State, got)
	})
}

// awaitShared waits until exactly these members own all partitions, each at least one.
func (f *fixture) awaitShared(names ...string) {
	f.until(fmt.Sprint("shared by ", names), func() (bool, any) {
		d := f.describe()
		a := assignment(d)
		var all []int32
		for _, name := range names {
			all = append(all, a[name]...)
		}
		slices.Sort(all)
		return d.State == "Stable" && len(a) == len(names) && slices.Equal(all, []int32{0, 1, 2}) && !slices.ContainsFunc(names, func(n string) bool { return len(a[n]) == 0 }),
			fmt.Sprint(d.State, a)
	})
}

// awaitCommitted waits until the group has committed all that was written.
func (f *fixture) awaitCommitted() {
	f.until("all is committed", func() (bool, any) {
		os, err := f.adm.FetchOffsets(f.t.Context(), group)
		if err != nil {
			return false, err
		}
		sum := int64(0)
		os.Each(func(o kadm.OffsetResponse) { sum += o.At })
		return sum == int64(f.written), sum
	})
}

// groupCoordinator returns the broker that serves the group.
func (f *fixture) groupCoordinator() *brokersim.Broker {
	return f.c.Broker(f.describe().Coordinator.NodeID)
}

func (f *fixture) describe() kadm.DescribedGroup {
	ctx, cancel := context.WithTimeout(f.t.Context(), 5*time.Second)
	defer cancel()
	ds, err := f.adm.DescribeGroups(ctx, group)
	if err != nil {
		return kadm.DescribedGroup{}
	}
	return ds[group]
}

// assignment returns which partitions each member has, by client id.
func assignment(d kadm.DescribedGroup) map[string][]int32 {
	a := map[string][]int32{}
	for _, m := range d.Members {
		a[m.ClientID] = []int32{}
		if c, ok := m.Assigned.AsConsumer(); ok {
			for _, t := range c.Topics {
				a[m.ClientID] = append(a[m.ClientID], t.Partitions...)
			}
		}
	}
	return a
}

// memberOf returns a member's id and its partitions.
func memberOf(d kadm.DescribedGroup, name string) string {
	for _, m := range d.Members {
		if m.ClientID == name {
			return fmt.Sprint(m.MemberID, assignment(d)[name])
		}
	}
	return ""
}

func (f *fixture) until(what string, done func() (bool, any)) {
	f.t.Helper()
	var last any
	for end := time.Now().Add(40 * time.Second); time.Now().Before(end); time.Sleep(20 * time.Millisecond) {
		ok, is := done()
		if ok {
			return
		}
		last = is
	}
	require.FailNow(f.t, what, "last state: %v", last)
}
