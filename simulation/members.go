package simulation

import (
	"context"
	"encoding/binary"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/base/clock"
	"github.com/brokersim/brokersim/internal/search/explore"
	"github.com/brokersim/brokersim/metadata"
)

// member runs one member of a group, one process after another. Once ctx has ended, the
// member no longer misbehaves, and works until stop ends.
func (r *run) member(ctx, stop context.Context, g *groupWorkload, i int) {
	rng := rand.New(rand.NewPCG(r.plan.Seed, uint64(len(g.Name))*1000+uint64(g.number)*100+uint64(i)))
	for incarnation := 0; g.awaitOpen(stop); incarnation++ {
		m := &member{run: r, group: g, Member: g.Members[i], rng: rand.New(rand.NewPCG(rng.Uint64(), 7))}
		m.owner = MemberProcess{Group: g.Name, Name: fmt.Sprintf("%s/m%d.%d", g.Name, i, incarnation), Session: g.Session, Rebalance: g.Rebalance}
		m.process = r.driver.NewProcess(fmt.Sprintf("%s-member%d", g.Name, i), m.observe)
		if m.Static {
			m.owner.Instance = fmt.Sprint("static", i)
		}
		lifetime, end := g.memberContext(stop)
		if ctx.Err() == nil {
			end()
			lifetime, end = g.memberContext(ctx)
			lifetime, end = withTimeout(lifetime, end, randomDuration(rng, m.Lives/4, 2*m.Lives))
		}
		m.runProcess(ctx, lifetime)
		end()
		if ctx.Err() == nil {
			clock.Sleep(ctx, millis(rng, 1, 3000))
		}
	}
}

func withTimeout(ctx context.Context, cancel context.CancelFunc, d time.Duration) (context.Context, context.CancelFunc) {
	shorter, end := context.WithTimeout(ctx, d)
	return shorter, func() { end(); cancel() }
}

// A member is one process of a consumer.
type member struct {
	Member
	run     *run
	group   *groupWorkload
	owner   MemberProcess
	rng     *rand.Rand
	process *explore.Process
	cl      *kgo.Client
	id      string // member id, as of the newest commit
	epoch   int32

	mu        sync.Mutex
	sent      int // how often a commit was sent
	fetchSent int // when the last OffsetFetch was sent, on the history's clock
	commits   int
}

func (m *member) options() []kgo.Opt {
	g := m.group
	opts := m.run.clientOptions(
		kgo.ConsumerGroup(g.Name), kgo.ConsumeTopics(workTopic), kgo.DisableAutoCommit(), kgo.BlockRebalanceOnPoll(),
		kgo.SessionTimeout(g.Session), kgo.RebalanceTimeout(g.Rebalance), kgo.HeartbeatInterval(g.Heartbeat),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.FetchMaxWait(300*time.Millisecond),
		kgo.OnPartitionsAssigned(m.assigned), kgo.OnPartitionsRevoked(m.revoked), kgo.OnPartitionsLost(m.revoked),
		kgo.OnOffsetsFetched(m.fetched), kgo.Balancers(g.balancer()),
	)
	if g.ConsumerProtocol > 0 && m.rng.Float64() < g.ConsumerProtocol {
		opts = append(opts, kgo.ServerSideBalancer())
	}
	if m.owner.Instance != "" {
		opts = append(opts, kgo.InstanceID(m.owner.Instance))
	}
	return append(opts, kgo.Dialer(m.process.Dial), kgo.WithContext(m.process.Context()))
}

// runProcess consumes until lifetime ends, and then crashes or leaves the group.
func (m *member) runProcess(ctx, lifetime context.Context) {
	cl, err := kgo.NewClient(m.options()...)
	if err != nil {
		m.run.errorf("member: %v", err)
		return
	}
	m.cl = cl
	for lifetime.Err() == nil {
		m.round(ctx, lifetime)
	}
	if ctx.Err() == nil && m.Haunts {
		m.group.sendLateCommit(ctx, m)
	}
	leaveTimeout := 2 * time.Second // enough to leave the group properly
	if ctx.Err() == nil && m.rng.IntN(2) == 0 {
		m.run.history.Ended(m.owner)
		leaveTimeout = 0 // Simulate a crash: the member sends no LeaveGroup.
	}
	dies := time.AfterFunc(leaveTimeout, m.process.Exit)
	defer dies.Stop()
	cl.CloseAllowingRebalance() // Call this only once, because two concurrent calls may never return.
	m.run.history.Ended(m.owner)
}

// round polls, processes and commits. No rebalance takes a partition away meanwhile,
// but a session timeout may.
func (m *member) round(ctx, lifetime context.Context) {
	poll, cancel := context.WithTimeout(lifetime, 500*time.Millisecond)
	many := m.group.Poll
	if ctx.Err() != nil {
		many = 1000 // The faults are over, so catch up quickly.
	}
	fetches := m.cl.PollRecords(poll, many)
	cancel()
	defer m.cl.AllowRebalance()
	n := 0
	fetches.EachRecord(func(rec *kgo.Record) {
		n++
		m.run.history.Delivered(m.group.Name, metadata.TopicPartition{Topic: rec.Topic, Partition: rec.Partition}, rec.Offset)
	})
	if n > 0 && ctx.Err() == nil {
		clock.Sleep(lifetime, randomDuration(m.rng, 0, 2*m.group.Work))
	}
	if m.Strolls > 0 && ctx.Err() == nil && m.rng.IntN(15) == 0 {
		resume := m.process.Pause()
		clock.Sleep(ctx, randomDuration(m.rng, m.Strolls/4, 2*m.Strolls))
		resume()
	}
	if lifetime.Err() == nil {
		m.commit(m.cl.UncommittedOffsets())
	}
}

// commit commits the processed offsets, with unique offset metadata that identifies the commit.
func (m *member) commit(offsets map[string]map[int32]kgo.EpochOffset) {
	if len(offsets) == 0 {
		return
	}
	m.commits++
	note := fmt.Sprint(m.owner.Name, "/", m.commits)
	var begun []*Commit
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	ctx = kgo.PreCommitFnContext(ctx, func(req *kmsg.OffsetCommitRequest) error {
		m.id, m.epoch = req.MemberID, req.Generation
		m.mu.Lock()
		m.sent = 0
		m.mu.Unlock()
		begun = m.run.history.Commits(commitsOf(req, note)...)
		return nil
	})
	m.cl.CommitOffsetsSync(ctx, offsets, func(_ *kgo.Client, _ *kmsg.OffsetCommitRequest, resp *kmsg.OffsetCommitResponse, err error) {
		m.mu.Lock()
		sent := m.sent
		m.mu.Unlock()
		m.run.history.endCommits(begun, resp, err, sent <= 1)
	})
}

func (m *member) assigned(_ context.Context, cl *kgo.Client, given map[string][]int32) {
	id, generation := cl.GroupMetadata()
	m.run.history.Meets(id)
	m.run.history.noteOwner(m.group.Name, memberEpoch{id, generation}, partitionsOf(given))
	if err := m.run.history.Assigned(m.owner, generation, partitionsOf(given), time.Now()); err != nil {
		m.run.errorf("%w", err)
	}
}

func (m *member) revoked(_ context.Context, _ *kgo.Client, taken map[string][]int32) {
	m.run.history.Released(m.owner, partitionsOf(taken))
}

func (m *member) fetched(_ context.Context, _ *kgo.Client, resp *kmsg.OffsetFetchResponse) error {
	m.mu.Lock()
	began := m.fetchSent
	m.mu.Unlock()
	for _, g := range resp.Groups {
		m.run.history.recordFetch(g, m.owner.Name, began)
	}
	return nil
}

// firstFlexibleVersion maps the APIs that renew a session to the first version with tagged fields in the response
// header. Their responses begin with the throttle time and an error code.
var firstFlexibleVersion = map[kmsg.Key]int16{kmsg.JoinGroup: 6, kmsg.Heartbeat: 4, kmsg.SyncGroup: 4, kmsg.ConsumerGroupHeartbeat: 0}

// observe is called before each request of the client, because kgo does not report retries or successful heartbeats. A
// request counts as renewing the session only if the broker responded to the client as a member, and was not a stale
// group coordinator when the request was sent or when it responded.
func (m *member) observe(q *explore.Request) {
	key, now := kmsg.Key(q.Key), m.run.history.Tick()
	m.mu.Lock()
	if key == kmsg.OffsetCommit {
		m.sent++
	} else if key == kmsg.OffsetFetch {
		m.fetchSent = now
	}
	m.mu.Unlock()
	flexibleFrom, renews := firstFlexibleVersion[key]
	if !renews || m.run.isStaleCoordinator(q.Broker, m.group.Name) {
		return
	}
	sent, codeAt := time.Now(), 8 // after the correlation id and the throttle time
	if q.Version >= flexibleFrom {
		codeAt++
	}
	q.OnResponse = func(head []byte) {
		code := int16(binary.BigEndian.Uint16(head[codeAt:]))
		if (code == 0 || code == kerr.RebalanceInProgress.Code) && !m.run.isStaleCoordinator(q.Broker, m.group.Name) {
			m.run.history.Heard(m.owner, sent, code == 0)
		}
	}
}

func partitionsOf(topics map[string][]int32) (partitions []metadata.TopicPartition) {
	for _, topic := range slices.Sorted(maps.Keys(topics)) {
		for _, p := range topics[topic] {
			partitions = append(partitions, metadata.TopicPartition{Topic: topic, Partition: p})
		}
	}
	return partitions
}
