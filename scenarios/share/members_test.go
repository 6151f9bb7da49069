package share

import (
	"context"
	"fmt"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/internal/dev/testmain"
)

// This is the table in docs/groups.md: two members of each kind of group, one partition, and a member that takes the
// first record and crashes before it has finished it.
func TestThreeKindsOfGroup(t *testing.T) {
	clustertest.NeedVirtualClients(t)
	for _, kind := range []struct {
		name          string
		opts          []kgo.Opt
		owners        int
		whileItIsHeld string // what the other member gets while the first record is not finished
	}{
		{"classic", []kgo.Opt{kgo.ConsumerGroup(group), kgo.DisableAutoCommit()}, 1, ""},
		{"consumer", []kgo.Opt{kgo.ConsumerGroup(group), kgo.DisableAutoCommit(), kgo.ServerSideBalancer()}, 1, ""},
		{"share", []kgo.Opt{kgo.ShareGroup(group), kgo.ShareMaxRecords(1), kgo.ShareMaxRecordsStrict()}, 2, "b"},
	} {
		t.Run(kind.name, func(t *testing.T) {
			runScenario(t, func(s *scenario) {
				s.configure("share.record.lock.duration.ms=60000")
				member := func(name string) *kgo.Client {
					cl, err := kgo.NewClient(append(kind.opts, kgo.SeedBrokers(s.c.Addrs()...), kgo.Dialer(s.c.Client(name).Dial), kgo.ConsumeTopics("jobs"))...)
					s.NoError(err)
					s.t.Cleanup(cl.Close)
					return cl
				}
				poll := func(cl *kgo.Client, within time.Duration) (value string) {
					ctx, cancel := context.WithTimeout(s.t.Context(), within)
					defer cancel()
					cl.PollRecords(ctx, 1).EachRecord(func(r *kgo.Record) { value = string(r.Value) })
					return value
				}
				s.produce("ab")
				s.Equal("a", poll(member("ann"), time.Minute))
				bob := member("bob")
				s.c.Must(brokersim.All(brokersim.GroupStable(group, 2), brokersim.GroupKind(group, kind.name)))
				g, _ := s.c.Snapshot().Group(group)
				s.Equal(kind.owners, len(g.Members[0].Owns["jobs"])+len(g.Members[1].Owns["jobs"]))
				s.Equal(kind.whileItIsHeld, poll(bob, time.Second))

				s.c.Client("ann").Kill()
				crashed := time.Now()
				s.Equal("a", poll(bob, 2*time.Minute))
				s.Equal(kind.name == "share", time.Since(crashed) < 10*time.Second, "only a share group does not wait for the session timeout")
			})
		})
	}
}

func TestFranzGoWhileBrokersDie(t *testing.T) {
	clustertest.NeedVirtualClients(t)
	runScenario(t, func(s *scenario) {
		var mu sync.Mutex
		var workers sync.WaitGroup
		seen := map[int64]bool{}
		ctx, stop := context.WithCancel(s.t.Context())
		for range 3 {
			cl := clustertest.Client(s.t, s.c, kgo.ShareGroup(group), kgo.ConsumeTopics("jobs"), kgo.ShareMaxRecords(5), kgo.ShareMaxRecordsStrict())
			workers.Go(func() {
				for ctx.Err() == nil {
					cl.PollFetches(ctx).EachRecord(func(r *kgo.Record) {
						time.Sleep(20 * time.Millisecond)
						mu.Lock()
						defer mu.Unlock()
						seen[r.Offset] = true
					})
				}
			})
		}
		defer workers.Wait()
		defer stop()
		for round, broker := range []int32{2, 1, 3} {
			s.produce(fmt.Sprintf("%0100d", 0))
			s.c.Must(brokersim.ShareStartOffset(group, "jobs", 0, int64(100*round+20)))
			s.kill(broker)
			s.NoError(s.c.Broker(broker).Start())
			s.c.Must(brokersim.FullISR())
		}
		s.c.Must(brokersim.ShareDrained(group, "jobs"))
		mu.Lock()
		defer mu.Unlock()
		s.Len(seen, 300)
	})
}

func TestOffsetsChangeOnlyWithoutMembers(t *testing.T) {
	clustertest.NeedVirtualClients(t)
	runScenario(t, func(s *scenario) {
		deleteOffsets := func() []string {
			resp := ask[*kmsg.DeleteShareGroupOffsetsResponse](s, 1, &kmsg.DeleteShareGroupOffsetsRequest{GroupID: group, Topics: []kmsg.DeleteShareGroupOffsetsRequestTopic{{Topic: "jobs"}}})
			if resp.ErrorCode != 0 {
				return errorWords(resp.ErrorCode)
			}
			return errorWords(resp.Topics[0].ErrorCode)
		}
		s.Equal([]string{"GROUP_ID_NOT_FOUND"}, deleteOffsets())
		s.produce("ab")
		member := clustertest.Client(s.t, s.c, kgo.ShareGroup(group), kgo.ConsumeTopics("jobs"))
		s.Len(member.PollFetches(s.t.Context()).Records(), 2)
		var dump strings.Builder
		s.c.DumpBrief(&dump)
		s.Regexp(`jobs-0 +start 0 +in flight 2 +lag 2`, dump.String())
		s.Equal("NON_EMPTY_GROUP", s.alter(1))
		s.Equal([]string{"NON_EMPTY_GROUP"}, deleteOffsets())
		member.Close()
		s.c.Must(brokersim.GroupEmpty(group))

		s.Empty(deleteOffsets())
		s.Empty(s.describe())
		s.Equal([]string{"UNKNOWN_TOPIC_OR_PARTITION"}, deleteOffsets())
		s.Equal("ok", s.alter(1))
		s.Equal([]string{"jobs-0 start 1 lag 1"}, s.describe())
		s.Zero(ask[*kmsg.DeleteGroupsResponse](s, 1, &kmsg.DeleteGroupsRequest{Groups: []string{group}}).Groups[0].ErrorCode)
		s.Empty(s.describe(), "the state is deleted with its group")
		s.Equal("0-1#1", s.worker("ann").fetch())
	})
}

// The log is written first, so the heap grows only by what the share group keeps, including its records in
// __share_group_state.
func TestMemoryFollowsRecordsInFlight(t *testing.T) {
	testmain.OnlyFullRun(t)
	runScenario(t, func(s *scenario) {
		const rounds, perRound = 600, 500
		for range rounds {
			s.produce(fmt.Sprintf("%0*d", perRound, 0))
		}
		mixed := make([]int8, perRound) // every record has another state than its neighbours
		for i := range mixed {
			mixed[i] = []int8{accept, gap}[i%2]
		}
		ann := s.worker("ann")
		heapAfter := func(from, to int64) int64 {
			for first := from * perRound; first < to*perRound; first += perRound {
				s.Equal(fmt.Sprintf("%d-%d#1", first, first+perRound-1), ann.fetch())
				s.Equal("ok", ann.ack(first, first+perRound-1, mixed...))
			}
			var m runtime.MemStats
			runtime.GC()
			runtime.GC()
			runtime.ReadMemStats(&m)
			return int64(m.HeapAlloc)
		}
		early := heapAfter(0, 100)
		grown := heapAfter(100, rounds) - early
		s.t.Logf("the heap grew by %d bytes over %d records", grown, (rounds-100)*perRound)
		s.Less(grown, int64(8*(rounds-100)*perRound), "a record that stayed in flight would take about 70 bytes")
	})
}
