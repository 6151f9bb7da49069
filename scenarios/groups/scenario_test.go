package groups

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/metadata"
)

// withAndWithoutGuard runs a scenario twice: it must pass with the guard and fail without it. The scenario returns a
// description of what went wrong, or "". It calls removeGuard at the point from which the guard may be missing.
func withAndWithoutGuard(t *testing.T, by guard.Guard, scenario func(s *groupScenario) (wrong string), opts ...brokersim.Option) {
	t.Helper()
	run := func(t *testing.T, remove func() (restore func())) (wrong string) {
		restore := func() {}
		defer func() { restore() }()
		brokertest.Virtual(t, func(t *testing.T) {
			s := newGroupScenario(t, opts...)
			s.removeGuard = func() { restore = remove() }
			s.restoreGuard = func() { restore() }
			wrong = scenario(s)
		})
		return wrong
	}
	t.Run("with the rule", func(t *testing.T) { require.Empty(t, run(t, func() func() { return func() {} })) })
	t.Run(fmt.Sprintf("without m%d %s", by, by), func(t *testing.T) {
		wrong := run(t, by.Remove)
		require.NotEmpty(t, wrong, "the scenario passes without the guard")
		t.Log(wrong)
	})
}

// A groupScenario is a cluster with the group "billing", which commits offsets for orders-0. The group coordinator leads
// the only partition of __consumer_offsets, but is not its preferred leader. So either a preferred election or the
// coordinator's death moves the group to another broker.
type groupScenario struct {
	t *testing.T
	c *brokertest.C
	// home is the initial group coordinator. next is the preferred leader, and becomes the group coordinator in an
	// election.
	home, next, third *brokersim.Broker
	admin             *kgo.Client
	topicCount        atomic.Int32
	// The scenario calls removeGuard at the point from which the guard may be missing, and restoreGuard where it must be
	// back.
	removeGuard, restoreGuard func()
}

func newGroupScenario(t *testing.T, opts ...brokersim.Option) *groupScenario {
	c := brokertest.Start(t, append([]brokersim.Option{
		brokersim.Topic("orders", 1, 3),
		brokersim.BrokerConfig("offsets.topic.num.partitions=1", "group.min.session.timeout.ms=1",
			"replica.lag.time.max.ms=60000", "broker.session.timeout.ms=10000"),
	}, opts...)...)
	s := &groupScenario{t: t, c: c, admin: clustertest.Client(t, c), removeGuard: func() {}, restoreGuard: func() {}}
	find := kmsg.NewPtrFindCoordinatorRequest()
	find.CoordinatorKeys = []string{"billing"}
	_, err := find.RequestWith(t.Context(), s.admin)
	require.NoError(t, err)
	clustertest.Produce(t, clustertest.Producer(t, c), "0", "1", "2", "3", "4", "5", "6", "7", "8", "9")
	c.Must(brokersim.FullISR())
	p := c.Partition(metadata.OffsetsTopic, 0)
	s.next, s.home, s.third = c.Broker(p.Assigned[0]), c.Broker(p.Assigned[1]), c.Broker(p.Assigned[2])
	require.NoError(t, s.next.Stop())
	require.NoError(t, s.next.Start())
	c.Must(brokersim.LedBy(metadata.OffsetsTopic, 0, s.home.ID()))
	c.Must(brokersim.FullISR())
	time.Sleep(time.Second) // the group coordinator loads its groups only when the followers have fetched its first record
	return s
}

// elect makes next the group coordinator.
func (s *groupScenario) elect() {
	s.t.Helper()
	require.NoError(s.t, <-s.startElection())
	s.c.Must(brokersim.LedBy(metadata.OffsetsTopic, 0, s.next.ID()))
}

// startElection starts an election that makes next the group coordinator. The result says only that the election was
// committed, not that the brokers have applied it.
func (s *groupScenario) startElection() <-chan error {
	elected := make(chan error, 1)
	go func() {
		req := kmsg.NewPtrElectLeadersRequest()
		req.Topics = []kmsg.ElectLeadersRequestTopic{{Topic: metadata.OffsetsTopic, Partitions: []int32{0}}}
		elected <- s.adminRequest(req)
	}()
	return elected
}

// adminRequest sends a request to the third broker. Otherwise kgo might pick a broker whose metadata is held, which
// would respond only after the scenario has ended.
func (s *groupScenario) adminRequest(req kmsg.Request) error {
	_, err := s.seed(s.admin, s.third).RetriableRequest(context.Background(), req)
	return err
}

// seed returns the client's handle for broker b. It selects by address, because the client forgets the id of a fenced
// broker.
func (s *groupScenario) seed(cl *kgo.Client, b *brokersim.Broker) *kgo.Broker {
	return cl.SeedBrokers()[slices.Index(s.c.Addrs(), b.Addr())]
}

// holdMetadata keeps a broker from receiving metadata updates. The broker still sends heartbeats.
func (s *groupScenario) holdMetadata(b *brokersim.Broker) (release func()) {
	s.t.Helper()
	s.changeMetadata() // so that the broker has just begun a new metadata fetch
	polls := s.intercept(b, kmsg.Fetch, brokersim.HoldRequest)
	go s.changeMetadata() // completes the fetch in flight, which was not held
	time.Sleep(10 * time.Millisecond)
	return polls.Heal
}

// intercept applies do to the requests with this key that a broker sends to the coordinator nodes.
func (s *groupScenario) intercept(b *brokersim.Broker, key kmsg.Key, do brokersim.Action) *brokersim.Fault {
	return s.c.Net().Intercept([]brokersim.End{brokersim.B(b.ID())}, s.quorum(), key.Int16(), do)
}

// quorum returns the network endpoints of all coordinator nodes.
func (s *groupScenario) quorum() (nodes []brokersim.End) {
	for _, n := range s.c.Coordinator().Nodes() {
		nodes = append(nodes, brokersim.Q(n.ID()))
	}
	return nodes
}

// changeMetadata creates a topic, which completes every broker's pending metadata fetch and starts a new one. A broker
// whose metadata is held receives only part of the change.
func (s *groupScenario) changeMetadata() {
	req := kmsg.NewPtrCreateTopicsRequest()
	req.Topics = []kmsg.CreateTopicsRequestTopic{{Topic: fmt.Sprint("news-", s.topicCount.Add(1)), NumPartitions: 1, ReplicationFactor: 1}}
	_ = s.adminRequest(req)
	time.Sleep(10 * time.Millisecond)
}

// A rawClient acts as a group member or an administrator. The scenario chooses the broker for each of its requests.
type rawClient struct {
	s                  *groupScenario
	cl                 *kgo.Client
	id                 string
	instance           *string
	generation         int32
	session, rebalance time.Duration
	memberIDs          []string // only the group leader receives these
}

func (s *groupScenario) rawClient(opts ...kgo.Opt) *rawClient {
	v := kversion.Stable()
	v.SetMaxKeyVersion(kmsg.OffsetCommit.Int16(), 9)
	v.SetMaxKeyVersion(kmsg.OffsetFetch.Int16(), 9)
	return &rawClient{s: s, cl: clustertest.Client(s.t, s.c, append([]kgo.Opt{kgo.MaxVersions(v)}, opts...)...), generation: -1, session: time.Minute, rebalance: 500 * time.Millisecond}
}

// request sends a request once, without retries.
func (c *rawClient) request(to *brokersim.Broker, req kmsg.Request) (kmsg.Response, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	return c.s.seed(c.cl, to).Request(ctx, req)
}

// join waits until a generation is formed with this member in it.
func (c *rawClient) join(to *brokersim.Broker) error {
	req := kmsg.NewPtrJoinGroupRequest()
	req.Group, req.ProtocolType, req.InstanceID = "billing", "consumer", c.instance
	req.SessionTimeoutMillis, req.RebalanceTimeoutMillis = int32(c.session.Milliseconds()), int32(c.rebalance.Milliseconds())
	p := kmsg.NewJoinGroupRequestProtocol()
	p.Name = "range"
	req.Protocols = append(req.Protocols, p)
	for {
		req.MemberID = c.id
		response, err := c.request(to, req)
		if err != nil {
			return err
		}
		resp := response.(*kmsg.JoinGroupResponse)
		err = kerr.ErrorForCode(resp.ErrorCode)
		if resp.MemberID != "" {
			c.id = resp.MemberID
		}
		if errors.Is(err, kerr.MemberIDRequired) {
			continue
		}
		if err == nil {
			c.generation, c.memberIDs = resp.Generation, nil
			for _, m := range resp.Members {
				c.memberIDs = append(c.memberIDs, m.MemberID)
			}
		}
		return err
	}
}

// startJoin joins in the background, and returns a channel for the result.
func (c *rawClient) startJoin(to *brokersim.Broker) <-chan error {
	done := make(chan error, 1)
	go func() { done <- c.join(to) }()
	return done
}

// sync sends SyncGroup. If the member is the group leader, it gives every member a placeholder assignment.
func (c *rawClient) sync(to *brokersim.Broker) error {
	req := kmsg.NewPtrSyncGroupRequest()
	req.Group, req.MemberID, req.InstanceID, req.Generation = "billing", c.id, c.instance, c.generation
	req.ProtocolType, req.Protocol = kmsg.StringPtr("consumer"), kmsg.StringPtr("range")
	for _, id := range c.memberIDs {
		a := kmsg.NewSyncGroupRequestGroupAssignment()
		a.MemberID, a.MemberAssignment = id, []byte("something")
		req.GroupAssignment = append(req.GroupAssignment, a)
	}
	response, err := c.request(to, req)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(response.(*kmsg.SyncGroupResponse).ErrorCode)
}

func (c *rawClient) startSync(to *brokersim.Broker) <-chan error {
	done := make(chan error, 1)
	go func() { done <- c.sync(to) }()
	return done
}

// leave takes the member out of the group.
func (c *rawClient) leave(to *brokersim.Broker) error {
	req := kmsg.NewPtrLeaveGroupRequest()
	req.Group, req.MemberID = "billing", c.id
	m := kmsg.NewLeaveGroupRequestMember()
	m.MemberID, m.InstanceID = c.id, c.instance
	req.Members = append(req.Members, m)
	response, err := c.request(to, req)
	if err != nil {
		return err
	}
	resp := response.(*kmsg.LeaveGroupResponse)
	err = kerr.ErrorForCode(resp.ErrorCode)
	for _, m := range resp.Members {
		err = cmp.Or(err, kerr.ErrorForCode(m.ErrorCode))
	}
	return err
}

func (c *rawClient) startLeave(to *brokersim.Broker) <-chan error {
	done := make(chan error, 1)
	go func() { done <- c.leave(to) }()
	return done
}

func (c *rawClient) heartbeat(to *brokersim.Broker) error {
	req := kmsg.NewPtrHeartbeatRequest()
	req.Group, req.MemberID, req.InstanceID, req.Generation = "billing", c.id, c.instance, c.generation
	response, err := c.request(to, req)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(response.(*kmsg.HeartbeatResponse).ErrorCode)
}

// commit commits an offset of orders-0 with the given generation.
func (c *rawClient) commit(to *brokersim.Broker, generation int32, offset int64) error {
	req := kmsg.NewPtrOffsetCommitRequest()
	req.Group, req.MemberID, req.InstanceID, req.Generation = "billing", c.id, c.instance, generation
	t := kmsg.NewOffsetCommitRequestTopic()
	t.Topic = "orders"
	p := kmsg.NewOffsetCommitRequestTopicPartition()
	p.Offset = offset
	t.Partitions = append(t.Partitions, p)
	req.Topics = append(req.Topics, t)
	response, err := c.request(to, req)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(response.(*kmsg.OffsetCommitResponse).Topics[0].Partitions[0].ErrorCode)
}

func (c *rawClient) startCommit(to *brokersim.Broker, generation int32, offset int64) <-chan error {
	done := make(chan error, 1)
	go func() { done <- c.commit(to, generation, offset) }()
	return done
}

// committed asks a broker what the group has committed.
func (c *rawClient) committed(to *brokersim.Broker) (int64, error) {
	req := kmsg.NewPtrOffsetFetchRequest()
	g := kmsg.NewOffsetFetchRequestGroup()
	g.Group = "billing"
	g.Topics = []kmsg.OffsetFetchRequestGroupTopic{{Topic: "orders", Partitions: []int32{0}}}
	req.Groups = append(req.Groups, g)
	response, err := c.request(to, req)
	if err != nil {
		return 0, err
	}
	resp := response.(*kmsg.OffsetFetchResponse).Groups[0]
	if err := kerr.ErrorForCode(resp.ErrorCode); err != nil {
		return 0, err
	}
	return resp.Topics[0].Partitions[0].Offset, nil
}

// endsMembership reports whether an error tells a member that its membership or its generation has ended.
func endsMembership(err error) bool {
	return errors.Is(err, kerr.UnknownMemberID) || errors.Is(err, kerr.IllegalGeneration) || errors.Is(err, kerr.RebalanceInProgress) || errors.Is(err, kerr.FencedInstanceID)
}

// retry repeats a request after retriable and network errors, as clients do, for up to a minute.
func retry(ask func() error) (err error) {
	for begun := time.Now(); time.Since(begun) < time.Minute; time.Sleep(50 * time.Millisecond) {
		err = ask()
		if err == nil || !kerr.IsRetriable(err) && errors.As(err, new(*kerr.Error)) {
			return err
		}
	}
	return err
}

// joinAndCommit joins as the only member, syncs, and commits an offset.
func (c *rawClient) joinAndCommit(to *brokersim.Broker, offset int64) {
	c.s.t.Helper()
	require.NoError(c.s.t, retry(func() error { return c.join(to) }))
	require.NoError(c.s.t, c.sync(to))
	require.NoError(c.s.t, c.commit(to, c.generation, offset))
}

// addMember makes b join the group that a is in. Afterwards both have an assignment in the next generation.
func (s *groupScenario) addMember(to *brokersim.Broker, a, b *rawClient) {
	s.t.Helper()
	joined := b.startJoin(to)
	time.Sleep(10 * time.Millisecond)
	require.NoError(s.t, a.join(to))
	require.NoError(s.t, <-joined)
	s.syncBoth(to, a, b)
}

// syncBoth makes both members send SyncGroup, and waits for the responses.
func (s *groupScenario) syncBoth(to *brokersim.Broker, a, b *rawClient) {
	s.t.Helper()
	synced := b.startSync(to)
	require.NoError(s.t, a.sync(to))
	require.NoError(s.t, <-synced)
}

// awaitCommitted returns the committed offset that a broker reports, and retries until the broker is ready.
func (c *rawClient) awaitCommitted(to *brokersim.Broker) (offset int64) {
	c.s.t.Helper()
	require.NoError(c.s.t, retry(func() (err error) { offset, err = c.committed(to); return err }))
	return offset
}
