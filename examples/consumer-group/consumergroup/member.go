package consumergroup

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"syscall"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/examples/internal/story"
)

// instances holds the group.instance.id of each static member, by name.
var instances = map[string]string{"dan": "till-4"}

// A member is one process of the group. It processes no records, because only partition ownership matters here.
type member struct {
	name   string
	client *kgo.Client
	link   *brokersim.Link
	wg     sync.WaitGroup

	gaveUp atomic.Bool // the client gave up on a dead broker, and rejoins although the group was not rebalancing
}

// OnGroupManageError is a hook that kgo calls when a member's client gives up its partitions. That may
// happen after a broker dies: kgo asks random brokers for the new group coordinator, but only a few times.
// Only a refused connection sets gaveUp; an error in a broker's response does not justify a rebalance.
func (m *member) OnGroupManageError(err error) {
	if errors.Is(err, syscall.ECONNREFUSED) {
		m.gaveUp.Store(true)
	}
}

func newMember(c *brokersim.Cluster, name string, watch *stopwatch) (*member, error) {
	opts := []kgo.Opt{
		kgo.SessionTimeout(session),
		kgo.Balancers(kgo.StickyBalancer()), // one generation for each change; members that stay keep what they can
	}
	if instance, ok := instances[name]; ok {
		opts = append(opts, kgo.InstanceID(instance))
	}
	return startMember(c, name, watch, opts...)
}

func startMember(c *brokersim.Cluster, name string, watch *stopwatch, opts ...kgo.Opt) (*member, error) {
	m := &member{name: name, link: c.Client(name)}
	revoked := func(ctx context.Context, _ *kgo.Client, taken map[string][]int32) {
		story.ReportRevoked(c, group, name, taken[story.Topic])
		watch.revoked(ctx, taken[story.Topic])
	}
	opts = append(opts,
		kgo.ClientID(name),
		kgo.Dialer(m.link.Dial),
		kgo.ConsumerGroup(group),
		kgo.ConsumeTopics(story.Topic),
		kgo.HeartbeatInterval(heartbeat),
		kgo.DisableAutoCommit(),
		kgo.WithHooks(m),
		kgo.OnPartitionsRevoked(revoked),
		kgo.OnPartitionsLost(revoked),
		kgo.OnPartitionsAssigned(func(_ context.Context, _ *kgo.Client, given map[string][]int32) {
			story.ReportAssigned(c, group, name, given[story.Topic])
			watch.assigned(given[story.Topic])
		}),
	)
	client, err := story.NewClient(c, opts...)
	if err != nil {
		return nil, err
	}
	m.client = client
	m.wg.Go(func() {
		for !m.client.PollFetches(context.Background()).IsClientClosed() {
		}
	})
	return m, nil
}

// Close shuts the process down cleanly. A dynamic member leaves its group; a static
// member sends no LeaveGroup, because it is expected to return.
func (m *member) Close() {
	m.client.Close()
	m.wg.Wait()
}

// Crash kills the member's connections before it closes the client, so the cluster receives nothing more from it.
func (m *member) Crash() {
	m.link.Kill()
	m.Close()
}

// A zombie is a copy of a member's id and generation at some moment, used to commit after they are outdated.
type zombie struct {
	who          string
	id, instance string
	generation   int32
}

func (m *member) zombie(who string) zombie {
	id, generation := m.client.GroupMetadata()
	return zombie{who, id, instances[m.name], generation}
}

// commit tries to commit an offset as the member that the zombie was.
func (z zombie) commit(ctx context.Context, c *brokersim.Cluster) error {
	client, err := story.NewClient(c, kgo.MaxVersions(kversion.V3_7_0())) // later versions name topics by id
	if err != nil {
		return err
	}
	defer client.Close()
	partition := kmsg.NewOffsetCommitRequestTopicPartition()
	partition.Offset = 1
	topic := kmsg.NewOffsetCommitRequestTopic()
	topic.Topic, topic.Partitions = story.Topic, append(topic.Partitions, partition)
	req := kmsg.NewPtrOffsetCommitRequest()
	req.Group, req.MemberID, req.Generation, req.Topics = group, z.id, z.generation, append(req.Topics, topic)
	if z.instance != "" {
		req.InstanceID = &z.instance
	}
	resp, err := req.RequestWith(ctx, client)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(resp.Topics[0].Partitions[0].ErrorCode)
}
