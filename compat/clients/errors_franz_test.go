package clients

import (
	"context"
	"errors"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// franz-go handles injected errors as it would handle real ones from a broker.
func TestInjectedErrorsReachFranz(t *testing.T) {
	gone := []kgo.Opt{kgo.ConsumeTopics(topic), kgo.ConsumeResetOffset(kgo.NoResetOffset()), kgo.ConsumeStartOffset(kgo.NewOffset().At(0))}
	member := []kgo.Opt{kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.HeartbeatInterval(interval)}
	run(t, []failure{
		{api: kmsg.Produce, err: kerr.MessageTooLarge, try: write},
		{api: kmsg.Produce, err: kerr.NotLeaderForPartition, try: write, retried: true},
		{api: kmsg.InitProducerID, err: kerr.CoordinatorLoadInProgress, try: write, retried: true},
		{api: kmsg.Metadata, err: kerr.LeaderNotAvailable, try: write, retried: true},
		{api: kmsg.Metadata, err: kerr.TopicAuthorizationFailed, try: write},
		{api: kmsg.Fetch, err: kerr.OffsetOutOfRange, try: read(gone...)},
		{api: kmsg.Fetch, err: kerr.NotLeaderForPartition, try: read(gone...), retried: true},
		{api: kmsg.Fetch, err: kerr.FetchSessionIDNotFound, try: read(gone...), retried: true},
		{api: kmsg.FindCoordinator, err: kerr.CoordinatorNotAvailable, try: read(member...), retried: true},
		{api: kmsg.JoinGroup, err: kerr.GroupAuthorizationFailed, try: read(member...)},
		{api: kmsg.SyncGroup, err: kerr.RebalanceInProgress, try: read(member...), retried: true},
		{api: kmsg.OffsetFetch, err: kerr.CoordinatorLoadInProgress, try: read(member...), retried: true},
		{api: kmsg.OffsetFetch, err: kerr.UnstableOffsetCommit, try: read(member...), retried: true},
		{api: kmsg.OffsetFetch, err: kerr.GroupAuthorizationFailed, try: administer(func(ctx context.Context, a *kadm.Client) error {
			_, err := a.FetchOffsets(ctx, group)
			return err
		})},
		{api: kmsg.OffsetCommit, err: kerr.OffsetMetadataTooLarge, try: administer(func(ctx context.Context, a *kadm.Client) error {
			return a.CommitAllOffsets(ctx, group, kadm.OffsetsFromRecords(kgo.Record{Topic: topic}))
		})},
		{api: kmsg.ListOffsets, err: kerr.TopicAuthorizationFailed, try: administer(func(ctx context.Context, a *kadm.Client) error {
			ends, err := a.ListEndOffsets(ctx, topic)
			return errors.Join(err, ends.Error())
		})},
		{api: kmsg.ListGroups, err: kerr.CoordinatorNotAvailable, retried: true, try: administer(func(ctx context.Context, a *kadm.Client) error {
			_, err := a.ListGroups(ctx)
			return err
		})},
		{api: kmsg.DescribeGroups, err: kerr.GroupAuthorizationFailed, try: administer(func(ctx context.Context, a *kadm.Client) error {
			groups, err := a.DescribeGroups(ctx, group)
			return errors.Join(err, groups.Error())
		})},
		{api: kmsg.DeleteGroups, err: kerr.NonEmptyGroup, try: administer(func(ctx context.Context, a *kadm.Client) error {
			_, err := a.DeleteGroup(ctx, group)
			return err
		})},
		{api: kmsg.OffsetDelete, err: kerr.GroupSubscribedToTopic, try: administer(func(ctx context.Context, a *kadm.Client) error {
			deleted, err := a.DeleteOffsets(ctx, group, kadm.TopicsSet{topic: {0: {}}})
			return errors.Join(err, deleted.Error())
		})},
		{api: kmsg.CreateTopics, err: kerr.PolicyViolation, try: administer(func(ctx context.Context, a *kadm.Client) error {
			_, err := a.CreateTopic(ctx, 1, 1, nil, "bills")
			return err
		})},
		{api: kmsg.DeleteTopics, err: kerr.TopicDeletionDisabled, try: administer(func(ctx context.Context, a *kadm.Client) error {
			_, err := a.DeleteTopic(ctx, topic)
			return err
		})},
		{api: kmsg.DeleteRecords, err: kerr.OffsetOutOfRange, try: administer(func(ctx context.Context, a *kadm.Client) error {
			deleted, err := a.DeleteRecords(ctx, kadm.OffsetsFromRecords(kgo.Record{Topic: topic}))
			return errors.Join(err, deleted.Error())
		})},
		{api: kmsg.DescribeConfigs, err: kerr.TopicAuthorizationFailed, try: administer(func(ctx context.Context, a *kadm.Client) error {
			configs, err := a.DescribeTopicConfigs(ctx, topic)
			_, one := configs.On(topic, func(c *kadm.ResourceConfig) error { return c.Err })
			return errors.Join(err, one)
		})},
		{api: kmsg.ElectLeaders, err: kerr.PreferredLeaderNotAvailable, try: administer(func(ctx context.Context, a *kadm.Client) error {
			elected, err := a.ElectLeaders(ctx, kadm.ElectPreferredReplica, kadm.TopicsSet{topic: {0: {}}})
			return errors.Join(err, elected[topic][0].Err)
		})},
	}, func(err error, want *kerr.Error) bool { return errors.Is(err, want) })
}

func franz(t *testing.T, addr string, opts ...kgo.Opt) *kgo.Client {
	cl, err := kgo.NewClient(append(opts, kgo.SeedBrokers(addr), kgo.DefaultProduceTopic(topic), kgo.MetadataMinAge(interval))...)
	require.NoError(t, err)
	t.Cleanup(cl.Close)
	return cl
}

// write produces a record.
func write(ctx context.Context, t *testing.T, addr string) error {
	return franz(t, addr).ProduceSync(ctx, kgo.StringRecord("a")).FirstErr()
}

// read returns a function that consumes a record.
func read(opts ...kgo.Opt) func(context.Context, *testing.T, string) error {
	return func(ctx context.Context, t *testing.T, addr string) error {
		require.NoError(t, write(ctx, t, addr))
		return franz(t, addr, opts...).PollFetches(ctx).Err()
	}
}

// administer adapts f, which needs an admin client, to failure.try.
func administer(f func(context.Context, *kadm.Client) error) func(context.Context, *testing.T, string) error {
	return func(ctx context.Context, t *testing.T, addr string) error {
		return f(ctx, kadm.NewClient(franz(t, addr)))
	}
}
