package groups

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/clients/franz"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

// A staleLeader is an isolated broker that still believes that it leads orders-0, with three records in epoch 0. The
// new leader has six, and the group has committed all of them, with epoch 1.
type staleLeader struct {
	c     *brokertest.C
	old   *brokersim.Broker
	group string
}

func withStaleLeader(t *testing.T, test func(*testing.T, staleLeader)) {
	clustertest.NeedVirtualClients(t)
	brokertest.Virtual(t, func(t *testing.T) {
		c := brokertest.Start(t, brokersim.Topic("orders", 1, 3), brokersim.BrokerConfig("offsets.topic.num.partitions=3"))
		s := staleLeader{c: c, old: c.Leader("orders", 0)}
		commit := func(cl *kgo.Client, offset int64, epoch int32) {
			var offsets kadm.Offsets
			offsets.Add(kadm.Offset{Topic: "orders", At: offset, LeaderEpoch: epoch})
			require.NoError(t, kadm.NewClient(cl).CommitAllOffsets(t.Context(), s.group, offsets))
		}
		shop := franz.Client(t, c)
		franz.Write(t, shop, "orders", "a", "b", "c")
		for i := 0; i == 0 || c.GroupCoordinator(s.group).ID() == s.old.ID(); i++ {
			s.group = fmt.Sprint("billing-", i)
			commit(shop, 3, 0)
		}
		c.Must(clustertest.MetadataPropagated)
		s.old.Isolate()
		c.Must(brokersim.NewLeader("orders", 0, s.old.ID()))
		shop = clustertest.ClientWithout(t, c, s.old)
		franz.Write(t, shop, "orders", "d", "e", "f")
		commit(shop, 6, 1)
		test(t, s)
	})
}

// Kafka gives the same responses: a broker does not step down when it loses the controller, and it compares the
// epochs of a request only with its own.
func TestStaleLeader_RespondsFromItsOwnLog(t *testing.T) {
	withStaleLeader(t, func(t *testing.T, s staleLeader) {
		time.Sleep(time.Minute)
		old := franz.Client(t, s.c, kgo.SeedBrokers(s.old.Addr())).SeedBrokers()[0]

		meta, err := kmsg.NewPtrMetadataRequest().RequestWith(t.Context(), old)
		require.NoError(t, err)
		var orders kmsg.MetadataResponseTopic
		for _, topic := range meta.Topics {
			if *topic.Topic == "orders" {
				orders = topic
			}
		}
		require.Equal(t, []int32{s.old.ID(), 0}, []int32{orders.Partitions[0].Leader, orders.Partitions[0].LeaderEpoch})

		validate := kmsg.NewPtrOffsetForLeaderEpochRequest()
		validate.Topics = []kmsg.OffsetForLeaderEpochRequestTopic{{Topic: "orders", Partitions: []kmsg.OffsetForLeaderEpochRequestTopicPartition{{LeaderEpoch: 1}}}}
		validated, err := validate.RequestWith(t.Context(), old)
		require.NoError(t, err)
		end := validated.Topics[0].Partitions[0]
		require.Equal(t, []int64{0, -1, -1}, []int64{int64(end.ErrorCode), int64(end.LeaderEpoch), end.EndOffset})

		for epoch, want := range []error{kerr.OffsetOutOfRange, kerr.UnknownLeaderEpoch} {
			p := kmsg.NewFetchRequestTopicPartition()
			p.FetchOffset, p.CurrentLeaderEpoch, p.PartitionMaxBytes = 6, int32(epoch), 1<<20
			fetch := kmsg.NewPtrFetchRequest()
			fetch.Topics = []kmsg.FetchRequestTopic{{Topic: "orders", TopicID: orders.TopicID, Partitions: []kmsg.FetchRequestTopicPartition{p}}}
			fetched, err := fetch.RequestWith(t.Context(), old)
			require.NoError(t, err)
			require.Equal(t, want, kerr.ErrorForCode(fetched.Topics[0].Partitions[0].ErrorCode))
		}
	})
}

// pollMisled starts a member whose metadata comes from the stale leader, and returns its first poll.
func (s staleLeader) pollMisled(t *testing.T, opts ...kgo.Opt) kgo.Fetches {
	link := s.c.Client("ann")
	var others []brokersim.End
	for _, b := range s.c.Brokers() {
		if b.ID() != s.old.ID() {
			others = append(others, brokersim.B(b.ID()))
		}
	}
	s.c.Net().Intercept([]brokersim.End{link.End()}, others, kmsg.Metadata.Int16(), brokersim.DropRequest)
	cl := franz.Client(t, link, append(opts, kgo.SeedBrokers(s.old.Addr()), kgo.ConsumerGroup(s.group), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit())...)
	defer cl.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	return cl.PollFetches(ctx)
}

func TestStaleLeader_FranzGoRestartsFromTheBeginning(t *testing.T) {
	withStaleLeader(t, func(t *testing.T, s staleLeader) {
		fetches := s.pollMisled(t)
		require.NoError(t, fetches.Err())
		require.Equal(t, []string{"a", "b", "c"}, franz.Values(fetches.Records()))
	})
}

func TestStaleLeader_NoResetOffsetPreventsDuplicates(t *testing.T) {
	withStaleLeader(t, func(t *testing.T, s staleLeader) {
		protected := kgo.ConsumeResetOffset(kgo.NoResetOffset().AtStart())
		fetches := s.pollMisled(t, protected)
		require.ErrorIs(t, fetches.Err(), kerr.OffsetOutOfRange)
		require.Empty(t, fetches.Records())

		s.c.Heal()
		s.c.Must(brokersim.All(brokersim.FullISR(), clustertest.MetadataPropagated))
		restarted := franz.Client(t, s.c, protected, kgo.ConsumerGroup(s.group), kgo.ConsumeTopics("orders"))
		franz.Write(t, restarted, "orders", "g")
		require.Equal(t, []string{"g"}, franz.Values(franz.Read(t, restarted, 1)))

		newGroup := franz.Client(t, s.c, protected, kgo.ConsumerGroup("new"), kgo.ConsumeTopics("orders"))
		require.Equal(t, []string{"a"}, franz.Values(franz.Read(t, newGroup, 1)))
	})
}
