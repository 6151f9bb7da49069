package datadir

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/metadata"
)

// withVirtualCluster runs f on the cluster in a directory, in virtual time. Virtual time starts at the same instant for
// each cluster, so a transaction that the previous cluster left open has not timed out.
func withVirtualCluster(t *testing.T, dir string, f func(*testing.T, *brokertest.C), opts ...brokersim.Option) {
	t.Helper()
	brokertest.Virtual(t, func(t *testing.T) {
		f(t, brokertest.Start(t, append(opts, brokersim.DataDir(dir), brokersim.Coordinators(1),
			brokersim.BrokerConfig("min.insync.replicas=2", "offsets.topic.num.partitions=1", "transaction.state.log.num.partitions=1"))...))
	})
}

// leaveTransactions writes to the topic sales a transaction that is committed, one that is aborted, and
// one that stays open. They commit the offsets 1, 2 and 3 for the group audit.
func leaveTransactions(t *testing.T, c *brokertest.C) {
	c.CreateTopic("sales", 1, 3)
	cl := clustertest.Client(t, c, kgo.DefaultProduceTopic("sales"), kgo.TransactionalID("till"), kgo.TransactionTimeout(10*time.Minute))
	c.Must(clustertest.MetadataPropagated)
	topics, err := kadm.NewClient(cl).ListTopics(t.Context(), "sales")
	require.NoError(t, err)
	for i, value := range []string{"committed", "aborted", "open"} {
		require.NoError(t, cl.BeginTransaction())
		clustertest.Produce(t, cl, value)
		id, epoch, err := cl.ProducerID(t.Context())
		require.NoError(t, err)
		add := &kmsg.AddOffsetsToTxnRequest{TransactionalID: "till", ProducerID: id, ProducerEpoch: epoch, Group: "audit"}
		added, err := add.RequestWith(t.Context(), cl)
		require.NoError(t, err)
		require.Zero(t, added.ErrorCode)
		commit := &kmsg.TxnOffsetCommitRequest{TransactionalID: "till", ProducerID: id, ProducerEpoch: epoch, Group: "audit", Generation: -1,
			Topics: []kmsg.TxnOffsetCommitRequestTopic{{
				Topic: "sales", TopicID: topics["sales"].ID, Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Offset: int64(i + 1), LeaderEpoch: -1}},
			}}}
		resp, err := commit.RequestWith(t.Context(), cl)
		require.NoError(t, err)
		require.Zero(t, resp.Topics[0].Partitions[0].ErrorCode)
		if value != "open" {
			require.NoError(t, cl.EndTransaction(t.Context(), value == "committed"))
		}
	}
}

// findTransactions checks the transactions that leaveTransactions wrote, and commits the open one.
func findTransactions(t *testing.T, c *brokertest.C) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	c.Must(brokersim.All(brokersim.TransactionsServed(), brokersim.Committed("sales", 0, 5), brokersim.GroupServed("audit")))
	require.EqualValues(t, 4, c.Partition("sales", 0).LastStable)
	group, _ := c.Snapshot().Group("audit")
	require.Equal(t, map[brokersim.TopicPartition]int64{{Topic: "sales"}: 1}, group.Offsets)

	cl := clustertest.Client(t, c, kgo.ConsumeTopics("sales"), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	reads := func(want string) {
		t.Helper()
		records := cl.PollFetches(ctx).Records()
		require.Len(t, records, 1)
		require.Equal(t, want, string(records[0].Value))
	}
	reads("committed")
	stable, err := (&kmsg.OffsetFetchRequest{Group: "audit", RequireStable: true}).RequestWith(ctx, cl)
	require.NoError(t, err)
	require.Equal(t, kerr.UnstableOffsetCommit.Code, stable.Groups[0].Topics[0].Partitions[0].ErrorCode)

	open, _ := c.Snapshot().Transaction("till")
	ended, err := (&kmsg.EndTxnRequest{TransactionalID: "till", ProducerID: open.ProducerID, ProducerEpoch: open.Epoch, Commit: true}).RequestWith(ctx, cl)
	require.NoError(t, err)
	require.Zero(t, ended.ErrorCode)
	reads("open")
	c.Must(brokersim.All(brokersim.TransactionEnded("till"), brokersim.CommittedOffset("audit", "sales", 0, 3)))
}

// testdata/format-4.zip is what leaveTransactions left with transaction.version=1. Broker 3 was killed,
// the others were closed.
func TestFormat4DirectoryOpens(t *testing.T) {
	withVirtualCluster(t, clustertest.Unpack(t, "format-4.zip"), func(t *testing.T, c *brokertest.C) {
		findTransactions(t, c)
		req := &kmsg.ApiVersionsRequest{ClientSoftwareName: "test", ClientSoftwareVersion: "1"}
		resp, err := req.RequestWith(t.Context(), clustertest.Client(t, c))
		require.NoError(t, err)
		require.Contains(t, resp.FinalizedFeatures, kmsg.ApiVersionsResponseFinalizedFeature{Name: "transaction.version", MinVersionLevel: 1, MaxVersionLevel: 1})
	})
}

// In testdata/format-3.zip a client has created __transaction_state with three partitions, deleted it,
// created it with one and added another. Of these steps the second and the last are refused today.
func TestFormat3DirectoryOpens(t *testing.T) {
	withVirtualCluster(t, clustertest.Unpack(t, "format-3.zip"), func(t *testing.T, c *brokertest.C) {
		require.Equal(t, clustertest.Values("before", 5), clustertest.Consume(t, c, 5))
		require.Len(t, c.Snapshot().Partitions, 1+2)
		require.Equal(t, "compact", config(t, kadm.NewClient(clustertest.Client(t, c)), metadata.TransactionsTopic, "cleanup.policy"))
		leaveTransactions(t, c)
		findTransactions(t, c)
	})
}

// A directory of format 1 predates transactions. They work there too, and survive when all nodes are killed.
func TestTransactionsOutliveAKilledCluster(t *testing.T) {
	dir := unpackFormat1(t)
	withVirtualCluster(t, dir, func(t *testing.T, c *brokertest.C) {
		leaveTransactions(t, c)
		require.NoError(t, c.Coordinator().Nodes()[0].Kill())
		for _, b := range c.Brokers() {
			require.NoError(t, b.Kill())
		}
	})
	withVirtualCluster(t, dir, findTransactions)
}
