package peers

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const workers, backlog = 10, 1_000_000

// BenchmarkShareGroup compares a share group with a classic group. In one operation, ten members of a new group read
// 1,000,000 records of 100 bytes from ten partitions, in memory, over TCP, and accept or commit them. Joining is not timed.
// A classic member fetches 1 MiB at a time, a share group's member 500 records by default, and 2,000 in "share-2000".
func BenchmarkShareGroup(b *testing.B) {
	for _, kind := range []string{"classic", "share", "share-2000"} {
		var opts []kgo.Opt
		if kind == "share-2000" {
			opts = append(opts, kgo.ShareMaxRecords(2000))
		}
		b.Run("group="+kind, func(b *testing.B) {
			usedHeap.runEach(b, []system{brokersimSystem(3, "memory"), kfakeInMemory()}, workers, func(b *testing.B, c cluster) {
				s := c.(*kafkaAPICluster)
				fillEvenly(b, s)
				groups, cpu := 0, time.Duration(0)
				for b.Loop() {
					groups++
					cpu += drain(b, s, fmt.Sprint(kind, groups), kind != "classic", opts)
				}
				reportRate(b, backlog, cpu)
			})
		})
	}
}

// fillEvenly writes the backlog in batches of at most 16 KiB, which is the default of Java's producer.
func fillEvenly(b *testing.B, s *kafkaAPICluster) {
	client := s.client(b, kgo.RecordPartitioner(kgo.RoundRobinPartitioner()), kgo.ProducerBatchMaxBytes(16<<10), kgo.ProducerLinger(10*time.Millisecond))
	defer client.Close()
	require.NoError(b, kgoProducer{client}.send(payload(100), backlog))
	s.requireRecords(b, backlog)
}

// drain lets a new group read the backlog, and returns the CPU time that this took.
func drain(b *testing.B, s *kafkaAPICluster, group string, share bool, opts []kgo.Opt) time.Duration {
	b.StopTimer()
	defer b.StartTimer()
	members := joinPaused(b, s, group, share, opts)
	ctx, stop := context.WithTimeout(b.Context(), 5*time.Minute)
	defer stop()
	var read atomic.Int64
	var running sync.WaitGroup

	before := cpuTime(b)
	b.StartTimer()
	for _, member := range members {
		running.Go(func() {
			member.ResumeFetchTopics(topic)
			for ctx.Err() == nil { // each poll accepts the records of the one before
				if read.Add(int64(member.PollFetches(ctx).NumRecords())) >= backlog {
					stop()
				}
			}
			if share {
				member.MarkAcks(kgo.AckAccept)
				assert.NoError(b, member.FlushAcks(b.Context()))
			} else {
				assert.NoError(b, member.CommitUncommittedOffsets(b.Context()))
			}
		})
	}
	running.Wait()
	b.StopTimer()
	cpu := cpuTime(b) - before

	for _, member := range members {
		running.Go(member.Close)
	}
	running.Wait()
	require.EqualValues(b, backlog, read.Load())
	return cpu
}

// joinPaused returns the members of a group once each has one partition. They fetch nothing until they are resumed.
func joinPaused(b *testing.B, s *kafkaAPICluster, group string, share bool, opts []kgo.Opt) (members []*kgo.Client) {
	client := s.client(b)
	defer client.Close()
	admin, opt := kadm.NewClient(client), kgo.ConsumerGroup(group)
	if share {
		opt = kgo.ShareGroup(group)
		resp, err := (&kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
			ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: group,
			Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: "share.auto.offset.reset", Value: new("earliest")}},
		}}}).RequestWith(b.Context(), client)
		require.NoError(b, err)
		require.Zero(b, resp.Resources[0].ErrorCode)
	}
	opts = append(opts, opt, kgo.ConsumeTopics(topic), kgo.Balancers(kgo.RangeBalancer()), kgo.HeartbeatInterval(heartbeatInterval), kgo.FetchMaxWait(10*time.Millisecond))
	for range workers {
		member := s.client(b, opts...)
		member.PauseFetchTopics(topic)
		members = append(members, member)
	}
	require.EventuallyWithT(b, func(t *assert.CollectT) {
		require.Equal(t, workers, membersWithOnePartition(b.Context(), admin, group, share))
	}, time.Minute, 100*time.Millisecond)
	return members
}

// membersWithOnePartition counts such members. It returns 0 if the group cannot be described yet.
func membersWithOnePartition(ctx context.Context, admin *kadm.Client, group string, share bool) (n int) {
	if share {
		described, _ := admin.DescribeShareGroups(ctx, group)
		for _, m := range described[group].Members {
			if len(m.Assignment[topic]) == 1 {
				n++
			}
		}
		return n
	}
	described, _ := admin.DescribeGroups(ctx, group)
	for _, m := range described[group].Members {
		if a, ok := m.Assigned.AsConsumer(); ok && len(a.Topics) == 1 && len(a.Topics[0].Partitions) == 1 {
			n++
		}
	}
	return n
}
