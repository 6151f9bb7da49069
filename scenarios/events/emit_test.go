package events

import (
	"errors"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/clients/franz"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

// emitEveryKind runs a few clusters that together emit every kind in contracts, and returns their events.
func emitEveryKind(t *testing.T) map[event.Kind][]event.Event {
	emitted := map[event.Kind][]event.Event{}
	run := func(scenario func(*testing.T, *brokertest.C), opts ...brokersim.Option) {
		brokertest.Virtual(t, func(t *testing.T) {
			c := brokertest.Start(t, append(opts, brokersim.Seed(1))...)
			scenario(t, c)
			for _, e := range clustertest.Events(t, c) {
				emitted[e.Kind] = append(emitted[e.Kind], e)
			}
		})
	}
	run(failNodes, clustertest.Orders())
	run(changeLogs, clustertest.Orders())
	run(compactAndDamage, brokersim.Topic("orders", 1, 1, "cleanup.policy=compact", "segment.ms=1000", "min.cleanable.dirty.ratio=0"))
	run(moveReplicas, brokersim.Brokers(4), brokersim.Topic("orders", 1, 1))
	run(changeGroup, brokersim.Topic("orders", 2, 3))
	run(resumeTransaction, brokersim.Topic("orders", 1, 3), brokersim.BrokerConfig(
		"transactional.id.expiration.ms=60000", "transaction.remove.expired.transaction.cleanup.interval.ms=10000"))
	run(denyAccess, clustertest.Orders(), brokersim.SASL("PLAIN"), brokersim.ACLs())
	return emitted
}

func failNodes(t *testing.T, c *brokertest.C) {
	cl, leader, followers := clustertest.Producer(t, c), c.Leader("orders", 0), c.Followers("orders", 0)
	clustertest.Produce(t, cl, "a")
	c.Net().Cut([]brokersim.End{brokersim.B(1)}, []brokersim.End{brokersim.B(2)}).Heal()
	require.NoError(t, followers[0].Stop())
	followers[1].Pause()
	c.Must(brokersim.Registered(followers[1].ID(), brokersim.Fenced))
	require.NoError(t, leader.Kill())
	c.Must(brokersim.NoLeader("orders", 0))
	followers[1].Resume()
	require.NoError(t, errors.Join(leader.Start(), followers[0].Start()))
	c.Must(brokersim.FullISR())

	broker, node := c.Followers("orders", 0)[0], c.Coordinator().Active()
	broker.Disk().Fail(syscall.EIO)
	node.Disk().Fail(syscall.EIO)
	clustertest.Produce(t, cl, "b")
	c.Eventually("both have failed", func() bool { return broker.Process() == brokersim.Failed && node.Process() == brokersim.Failed })
	c.Heal()
	require.NoError(t, errors.Join(broker.Start(), node.Start()))
}

// changeLogs lets a former leader truncate a record, and then fall behind the start of the log.
func changeLogs(t *testing.T, c *brokertest.C) {
	old := c.Leader("orders", 0)
	unreplicated := clustertest.Producer(t, c, kgo.RequiredAcks(kgo.LeaderAck()), kgo.DisableIdempotentWrite())
	clustertest.Produce(t, unreplicated, "a")
	old.Isolate()
	clustertest.Produce(t, unreplicated, "b")
	c.Must(brokersim.NewLeader("orders", 0, old.ID()))
	c.Heal()
	c.Must(brokersim.FullISR())

	behind := c.Followers("orders", 0)[0]
	require.NoError(t, behind.Stop())
	cl := clustertest.Producer(t, c)
	clustertest.Produce(t, cl, "c", "d", "e")
	var before kadm.Offsets
	before.AddOffset("orders", 0, 3, -1)
	deleted, err := kadm.NewClient(cl).DeleteRecords(t.Context(), before)
	require.NoError(t, errors.Join(err, deleted.Error()))
	require.NoError(t, behind.Start())
	c.Must(brokersim.FullISR())
}

func compactAndDamage(t *testing.T, c *brokertest.C) {
	cl := clustertest.Producer(t, c)
	for range 3 {
		require.NoError(t, cl.ProduceSync(t.Context(), kgo.KeyStringRecord("key", "value")).FirstErr())
		time.Sleep(time.Minute)
	}
	_, err := c.Leader("orders", 0).Rot("orders", 0, 0.5)
	require.NoError(t, err)
	consumer := clustertest.Client(t, c, kgo.ConsumeTopics("orders"))
	c.Eventually("the leader has read the damage", func() bool { return clustertest.Count(t, c, event.LogDamaged) > 0 })
	consumer.Close()
	_, err = kadm.NewClient(cl).DeleteTopic(t.Context(), "orders") // the final check could not read the log
	require.NoError(t, err)
}

func moveReplicas(t *testing.T, c *brokertest.C) {
	admin, from := kadm.NewClient(clustertest.Client(t, c)), c.Leader("orders", 0)
	to := c.Broker(from.ID()%4 + 1)
	_, err := admin.AlterTopicConfigs(t.Context(), []kadm.AlterConfig{{Name: "retention.ms", Value: new("60000")}}, "orders")
	require.NoError(t, err)

	c.Net().Cut([]brokersim.End{brokersim.B(from.ID())}, []brokersim.End{brokersim.B(to.ID())})
	for _, replicas := range [][]int32{{to.ID()}, nil} { // nil cancels the move
		moved, err := admin.AlterPartitionAssignments(t.Context(), kadm.AlterPartitionAssignmentsReq{"orders": {0: replicas}})
		require.NoError(t, errors.Join(err, moved.Error()))
	}
	c.Heal()
	require.NoError(t, from.Decommission())
}

// changeGroup sends the requests of members itself, because kgo's members need a build tag in virtual time.
func changeGroup(t *testing.T, c *brokertest.C) {
	c.Unruly("billing")
	cl := franz.Client(t, c.Client("ann"))
	join := func() string {
		req := kmsg.NewPtrJoinGroupRequest()
		req.Group, req.InstanceID, req.ProtocolType = "billing", new("ann"), "consumer"
		req.SessionTimeoutMillis, req.RebalanceTimeoutMillis = 10_000, 10_000
		subscription := kmsg.ConsumerMemberMetadata{Topics: []string{"orders"}}
		req.Protocols = []kmsg.JoinGroupRequestProtocol{{Name: "range", Metadata: subscription.AppendTo(nil)}}
		joined, err := req.RequestWith(t.Context(), cl)
		require.NoError(t, err)
		require.NoError(t, kerr.ErrorForCode(joined.ErrorCode))
		sync := kmsg.SyncGroupRequest{Group: "billing", Generation: joined.Generation, MemberID: joined.MemberID, InstanceID: req.InstanceID}
		_, err = sync.RequestWith(t.Context(), cl)
		require.NoError(t, err)
		return joined.MemberID
	}
	join()
	leave := kmsg.LeaveGroupRequest{Group: "billing", Members: []kmsg.LeaveGroupRequestMember{{MemberID: join(), InstanceID: new("ann")}}}
	_, err := leave.RequestWith(t.Context(), cl)
	require.NoError(t, err)
	join()
	c.Must(brokersim.GroupEmpty("billing"))

	epochs := map[string]int32{}
	for _, member := range []string{"ann", "ann", "bob", "ann", "ann"} {
		req := kmsg.NewPtrConsumerGroupHeartbeatRequest()
		req.Group, req.MemberID, req.MemberEpoch = "billing", member, epochs[member]
		if req.MemberEpoch == 0 {
			req.RebalanceTimeoutMillis, req.SubscribedTopicNames = 10_000, []string{"orders"}
			req.Topics = []kmsg.ConsumerGroupHeartbeatRequestTopic{}
		}
		resp, err := req.RequestWith(t.Context(), cl)
		require.NoError(t, err)
		require.NoError(t, kerr.ErrorForCode(resp.ErrorCode))
		epochs[member] = resp.MemberEpoch
		time.Sleep(2 * time.Second)
	}
	time.Sleep(time.Minute)
	_, err = kadm.NewClient(cl).DeleteGroup(t.Context(), "billing")
	require.NoError(t, err)
}

// resumeTransaction kills a transaction coordinator before it has written its markers, and lets the id expire.
func resumeTransaction(t *testing.T, c *brokertest.C) {
	begin := func() *kgo.Client {
		cl := clustertest.Producer(t, c, kgo.TransactionalID("till"))
		require.NoError(t, cl.BeginTransaction())
		clustertest.Produce(t, cl, "a")
		return cl
	}
	begin()
	cl, coordinator := begin(), c.TransactionCoordinator("till")
	leader := c.Leader("orders", 0)
	require.NotEqual(t, coordinator, leader, "the markers must cross the network")
	lost := c.Net().Intercept([]brokersim.End{brokersim.B(coordinator.ID())}, []brokersim.End{brokersim.B(leader.ID())},
		kmsg.WriteTxnMarkers.Int16(), brokersim.DropRequest)
	require.NoError(t, cl.EndTransaction(t.Context(), kgo.TryCommit))
	require.NoError(t, coordinator.Kill())
	lost.Heal()
	time.Sleep(2 * time.Minute)
}

func denyAccess(t *testing.T, c *brokertest.C) {
	require.NoError(t, c.SetPassword(t.Context(), "ann", "secret"))
	require.NoError(t, c.Grant(t.Context(), brokersim.Allow("ann", "read", "topic:orders")))
	cl := franz.Client(t, franz.Secure(c, nil, plain.Auth{User: "ann", Pass: "secret"}.AsMechanism()))
	require.Error(t, cl.ProduceSync(t.Context(), &kgo.Record{Topic: "orders"}).FirstErr())
}
