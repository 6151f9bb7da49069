package clients

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// sarama handles injected errors as it would handle real ones from a broker. ListGroups is omitted because sarama
// ignores its error code.
func TestInjectedErrorsReachSarama(t *testing.T) {
	first := map[string]map[int32]int64{topic: {0: sarama.OffsetOldest}}
	run(t, []failure{
		{api: kmsg.Produce, err: kerr.MessageTooLarge, try: saramaWrite},
		{api: kmsg.Produce, err: kerr.NotLeaderForPartition, try: saramaWrite, retried: true},
		{api: kmsg.InitProducerID, err: kerr.ClusterAuthorizationFailed, try: saramaWrite},
		{api: kmsg.Metadata, err: kerr.LeaderNotAvailable, try: saramaWrite, retried: true},
		{api: kmsg.Fetch, err: kerr.OffsetOutOfRange, try: saramaRead},
		{api: kmsg.Fetch, err: kerr.NotLeaderForPartition, try: saramaRead, retried: true},
		{api: kmsg.JoinGroup, err: kerr.GroupAuthorizationFailed, try: saramaJoin},
		{api: kmsg.JoinGroup, err: kerr.NotCoordinator, try: saramaJoin, retried: true},
		{api: kmsg.SyncGroup, err: kerr.RebalanceInProgress, try: saramaJoin, retried: true},
		{api: kmsg.FindCoordinator, err: kerr.CoordinatorNotAvailable, try: saramaJoin, retried: true},
		{api: kmsg.OffsetFetch, err: kerr.CoordinatorLoadInProgress, try: saramaJoin, retried: true},
		{api: kmsg.OffsetFetch, err: kerr.GroupAuthorizationFailed, try: saramaAdmin(func(a sarama.ClusterAdmin) error {
			offsets, err := a.ListConsumerGroupOffsets(group, map[string][]int32{topic: {0}})
			return errors.Join(err, offsets.Err)
		})},
		{api: kmsg.OffsetCommit, err: kerr.OffsetMetadataTooLarge, try: saramaAdmin(func(a sarama.ClusterAdmin) error {
			resp, err := a.AlterConsumerGroupOffsets(group, map[string]map[int32]sarama.OffsetAndMetadata{topic: {0: {}}}, nil)
			return errors.Join(err, resp.Errors[topic][0])
		})},
		{api: kmsg.ListOffsets, err: kerr.TopicAuthorizationFailed, try: saramaAdmin(func(a sarama.ClusterAdmin) error {
			offsets, err := a.ListOffsets(first, nil)
			return errors.Join(err, offsets[topic][0].Err)
		})},
		{api: kmsg.DescribeGroups, err: kerr.GroupAuthorizationFailed, try: saramaAdmin(func(a sarama.ClusterAdmin) error {
			groups, err := a.DescribeConsumerGroups([]string{group})
			return errors.Join(err, groups[0].Err)
		})},
		{api: kmsg.DeleteGroups, err: kerr.NonEmptyGroup, try: saramaAdmin(func(a sarama.ClusterAdmin) error { return a.DeleteConsumerGroup(group) })},
		{api: kmsg.OffsetDelete, err: kerr.GroupSubscribedToTopic, try: saramaAdmin(func(a sarama.ClusterAdmin) error { return a.DeleteConsumerGroupOffset(group, topic, 0) })},
		{api: kmsg.LeaveGroup, err: kerr.UnknownMemberID, try: saramaAdmin(func(a sarama.ClusterAdmin) error {
			left, err := a.RemoveMemberFromConsumerGroup(group, []string{"till"})
			return errors.Join(err, left.Members[0].Err)
		})},
		{api: kmsg.CreateTopics, err: kerr.PolicyViolation, try: saramaAdmin(func(a sarama.ClusterAdmin) error {
			return a.CreateTopic("bills", &sarama.TopicDetail{NumPartitions: 1, ReplicationFactor: 1}, false)
		})},
		{api: kmsg.DeleteTopics, err: kerr.TopicDeletionDisabled, try: saramaAdmin(func(a sarama.ClusterAdmin) error { return a.DeleteTopic(topic) })},
		{api: kmsg.DeleteRecords, err: kerr.OffsetOutOfRange, try: saramaAdmin(func(a sarama.ClusterAdmin) error { return a.DeleteRecords(topic, map[int32]int64{0: 0}) })},
		{api: kmsg.DescribeConfigs, err: kerr.TopicAuthorizationFailed, try: saramaAdmin(func(a sarama.ClusterAdmin) error {
			_, err := a.DescribeConfig(sarama.ConfigResource{Type: sarama.TopicResource, Name: topic}) //nolint:staticcheck // programs still call it
			return err
		})},
		{api: kmsg.ElectLeaders, err: kerr.PreferredLeaderNotAvailable, try: saramaAdmin(func(a sarama.ClusterAdmin) error {
			elected, err := a.ElectLeaders(sarama.PreferredElection, map[string][]int32{topic: {0}})
			return errors.Join(err, elected[topic][0].ErrorCode)
		})},
	}, func(err error, want *kerr.Error) bool { return errors.Is(err, sarama.KError(want.Code)) })
}

func saramaConfig() *sarama.Config {
	cfg := sarama.NewConfig()
	cfg.Version = sarama.V2_8_0_0
	cfg.Metadata.Retry.Backoff, cfg.Producer.Retry.Backoff, cfg.Consumer.Retry.Backoff = interval, interval, interval
	cfg.Consumer.Group.Rebalance.Retry.Backoff = interval
	cfg.Consumer.Offsets.Initial, cfg.Consumer.Return.Errors = sarama.OffsetOldest, true
	cfg.Producer.Return.Successes, cfg.Producer.Idempotent, cfg.Producer.RequiredAcks, cfg.Net.MaxOpenRequests = true, true, sarama.WaitForAll, 1
	return cfg
}

// saramaWrite produces a record.
func saramaWrite(_ context.Context, _ *testing.T, addr string) error {
	p, err := sarama.NewSyncProducer([]string{addr}, saramaConfig())
	if err != nil {
		return err
	}
	defer p.Close()
	_, _, err = p.SendMessage(&sarama.ProducerMessage{Topic: topic, Value: sarama.StringEncoder("a")})
	return err
}

// saramaRead consumes a record without a group.
func saramaRead(ctx context.Context, t *testing.T, addr string) error {
	require.NoError(t, saramaWrite(ctx, t, addr))
	c, err := sarama.NewConsumer([]string{addr}, saramaConfig())
	require.NoError(t, err)
	defer c.Close()
	p, err := c.ConsumePartition(topic, 0, sarama.OffsetOldest)
	require.NoError(t, err)
	defer p.AsyncClose()
	select {
	case <-p.Messages():
		return nil
	case err := <-p.Errors():
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// saramaJoin consumes a record as the member of a group.
func saramaJoin(ctx context.Context, t *testing.T, addr string) error {
	require.NoError(t, saramaWrite(ctx, t, addr))
	g, err := sarama.NewConsumerGroup([]string{addr}, group, saramaConfig())
	require.NoError(t, err)
	defer g.Close()
	ctx, done := context.WithTimeout(ctx, 20*time.Second)
	defer done()
	err = g.Consume(ctx, []string{topic}, saramaHandler{memberConfig{onRecord: func(string) { done() }}})
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return ctx.Err()
	}
	return err
}

// saramaAdmin adapts f, which needs an admin client, to failure.try.
func saramaAdmin(f func(sarama.ClusterAdmin) error) func(context.Context, *testing.T, string) error {
	return func(_ context.Context, t *testing.T, addr string) error {
		a, err := sarama.NewClusterAdmin([]string{addr}, saramaConfig())
		require.NoError(t, err)
		defer a.Close()
		return f(a)
	}
}
