package coordinator

import (
	"context"
	"fmt"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/broker"
	"github.com/brokersim/brokersim/coordinator/state"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/base/gate"
	"github.com/brokersim/brokersim/internal/observe/observer"
	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition/batchtest"
	"github.com/brokersim/brokersim/wire"
)

// A realBroker is a broker from package broker, as opposed to a fakeBroker, together with a client.
type realBroker struct {
	*broker.Broker
	t      *testing.T
	client *wire.Client
	gate   *gate.Gate
	kill   func()
}

func (q *testQuorum) realBroker(id int32) *realBroker {
	name, g := event.BrokerNode(id), gate.New()
	h := q.net.Host(name)
	h.Attach(g)
	var listeners []broker.Listener
	for listener, port := range map[string]int32{metadata.InternalListener: 9090, metadata.ClientListener: 9092} {
		l, err := h.Listen(fmt.Sprintf("%s:%d", name, port), true)
		require.NoError(q.t, err)
		listeners = append(listeners, broker.Listener{Name: listener, Listener: l, Host: name, Port: port})
	}
	var coordinators []string
	for _, p := range q.peers() {
		coordinators = append(coordinators, p.RPC)
	}
	b, err := broker.Start(broker.Config{
		ID: id, ClusterID: "cluster", Listeners: listeners, Dial: h.DialContext, Coordinators: coordinators,
		FS: vfs.Gated(vfs.NewMem(uint64(id)), g), Gate: g, Observer: observer.Hooks{Events: q.events}, Config: q.config, Seed: uint64(id),
	})
	require.NoError(q.t, err)
	client := wire.NewClient(wire.ClientConfig{Dial: func(ctx context.Context) (net.Conn, error) {
		return q.net.Host("client").DialContext(ctx, "tcp", name+":9092")
	}})
	return &realBroker{b, q.t, client, g, func() {
		client.Close()
		g.Shut()
		h.Kill()
		b.Close()
	}}
}

// produce writes one record to orders-0 with acks=all and returns the partition's error, if any.
func (b *realBroker) produce() error {
	b.t.Helper()
	req := kmsg.NewPtrProduceRequest()
	req.Version, req.Acks, req.TimeoutMillis = 9, -1, 60_000
	req.Topics = []kmsg.ProduceRequestTopic{{Topic: "orders", Partitions: []kmsg.ProduceRequestTopicPartition{{Records: batchtest.NewBatch("a")}}}}
	resp, err := b.client.Do(b.t.Context(), req)
	require.NoError(b.t, err)
	return wire.Err(resp.(*kmsg.ProduceResponse).Topics[0].Partitions[0].ErrorCode)
}

// describe returns the value of a config and all its sources.
func (b *realBroker) describe(kind kmsg.ConfigResourceType, name, config string) (value string, sources []kmsg.ConfigSource) {
	b.t.Helper()
	req := kmsg.NewPtrDescribeConfigsRequest()
	req.Version, req.IncludeSynonyms = 4, true
	req.Resources = []kmsg.DescribeConfigsRequestResource{{ResourceType: kind, ResourceName: name, ConfigNames: []string{config}}}
	resp, err := b.client.Do(b.t.Context(), req)
	require.NoError(b.t, err)
	for _, c := range resp.(*kmsg.DescribeConfigsResponse).Resources[0].Configs {
		value = *c.Value
		for _, s := range c.ConfigSynonyms {
			sources = append(sources, s.Source)
		}
	}
	return value, sources
}

// twoBrokers starts brokers 1 and 2 and creates orders on both, led by broker 1.
func (q *testQuorum) twoBrokers() (one, two *realBroker) {
	q.t.Helper()
	q.startAll()
	one, two = q.realBroker(1), q.realBroker(2)
	q.eventually(func() bool {
		brokers := q.active().Image().Brokers()
		return len(brokers) == 2 && brokers[0].Active() && brokers[1].Active()
	})
	q.commit(state.CreateTopics{Topics: []state.NewTopic{{
		Name: "orders", ID: metadata.UUID{1}, Partitions: -1, ReplicationFactor: -1, Assignment: [][]int32{{1, 2}},
	}}})
	q.eventually(func() bool { return len(one.Replicas()) == 1 && one.produce() == nil })
	return one, two
}

// alter changes configs, and returns when b has applied the change.
func (q *testQuorum) alter(b *realBroker, resource metadata.ConfigResource, changes ...metadata.ConfigChange) {
	q.t.Helper()
	result := q.commit(state.AlterConfigs{Resources: []metadata.ResourceChange{{ConfigResource: resource, Changes: changes}}})
	require.NoError(q.t, result.Altered[0].Err)
	q.eventually(func() bool { return b.Image().Offset() >= q.active().Image().Offset() })
	synctest.Wait() // partition leaders apply their new configs on another goroutine
}

// Configs that are set at run time take effect in the brokers' logs, partition leaders and DescribeConfigs responses.
func TestBrokersFollowConfigs(t *testing.T) {
	withQuorum(t, 1, func(t *testing.T, r *testQuorum) {
		one, two := r.twoBrokers()
		defer one.kill()
		two.kill()
		r.eventually(func() bool { return len(one.Image().TopicByName("orders").Partitions[0].ISR) == 1 })
		require.NoError(t, one.produce())

		r.alter(one, metadata.AllBrokers, metadata.ConfigChange{Name: "min.insync.replicas", Value: "2"})
		require.ErrorIs(t, one.produce(), metadata.ErrNotEnoughReplicas)
		r.alter(one, metadata.ConfigResource{Type: metadata.TopicScope, Name: "orders"}, metadata.ConfigChange{Name: "min.insync.replicas", Value: "1"})
		require.NoError(t, one.produce())

		const topics, brokers = kmsg.ConfigResourceTypeTopic, kmsg.ConfigResourceTypeBroker
		r.alter(one, metadata.AllBrokers, metadata.ConfigChange{Name: "message.max.bytes", Value: "10"})
		require.ErrorIs(t, one.produce(), metadata.ErrMessageTooLarge)
		r.alter(one, metadata.BrokerResource(1), metadata.ConfigChange{Name: "message.max.bytes", Value: "1000"})
		require.NoError(t, one.produce())
		value, sources := one.describe(topics, "orders", "max.message.bytes")
		require.Equal(t, "1000", value)
		require.Equal(t, []kmsg.ConfigSource{2, 3, 5}, sources)
		value, sources = one.describe(brokers, "", "message.max.bytes")
		require.Equal(t, "10", value)
		require.Equal(t, []kmsg.ConfigSource{3}, sources)

		r.alter(one, metadata.BrokerResource(1), metadata.ConfigChange{Name: "message.max.bytes", Op: metadata.DeleteConfig})
		require.ErrorIs(t, one.produce(), metadata.ErrMessageTooLarge, "deleting gives back what is set for all brokers")
		r.alter(one, metadata.AllBrokers, metadata.ConfigChange{Name: "message.max.bytes", Op: metadata.DeleteConfig})
		require.NoError(t, one.produce())
		value, sources = one.describe(brokers, "1", "message.max.bytes")
		require.Equal(t, "1048588", value)
		require.Equal(t, []kmsg.ConfigSource{5}, sources)
	})
}

// A record that waits for a second replica is committed as soon as one is enough.
func TestASmallerMinISRCommitsWhatWaits(t *testing.T) {
	withQuorum(t, 1, func(t *testing.T, r *testQuorum) {
		one, two := r.twoBrokers()
		defer one.kill()
		defer two.kill()
		two.gate.Pause()
		defer two.gate.Resume()
		began, done := time.Now(), make(chan error, 1)
		go func() { done <- one.produce() }()
		r.eventually(func() bool { return len(one.Image().TopicByName("orders").Partitions[0].ISR) == 1 })
		require.Equal(t, []int32{2}, one.Image().TopicByName("orders").Partitions[0].ELR)
		time.Sleep(10 * time.Second)
		require.Empty(t, done)
		r.alter(one, metadata.AllBrokers, metadata.ConfigChange{Name: "min.insync.replicas", Value: "1"})
		require.NoError(t, <-done)
		require.Less(t, time.Since(began), 20*time.Second)
		require.Empty(t, one.Image().TopicByName("orders").Partitions[0].ELR)
	}, "min.insync.replicas", "2")
}
