package reassign

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
	"github.com/brokersim/brokersim/internal/sim/machine"
)

// A fixture is a cluster of five brokers with the partition orders-0, and helpers for admin requests. Broker 5 is down
// at first, so a reassignment that adds it lasts until the test starts it.
type fixture struct {
	*brokertest.C
	t       *testing.T
	written []string
}

// run runs f in virtual time, once orders-0 has some records on these replicas.
func run(t *testing.T, replicas []int32, f func(*testing.T, *fixture), opts ...brokersim.Option) {
	t.Helper()
	brokertest.Virtual(t, func(t *testing.T) {
		r := &fixture{C: brokertest.Start(t, append(opts, brokersim.Brokers(5))...), t: t}
		r.kill(5)
		req := kmsg.NewPtrCreateTopicsRequest()
		req.Topics = []kmsg.CreateTopicsRequestTopic{{
			Topic: "orders", NumPartitions: -1, ReplicationFactor: -1,
			ReplicaAssignment: []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Replicas: replicas}},
		}}
		require.Zero(t, r.ask(req).(*kmsg.CreateTopicsResponse).Topics[0].ErrorCode)
		r.write()
		f(t, r)
	})
}

// ask sends a request to the broker with the highest id of those that run.
func (f *fixture) ask(req kmsg.Request) kmsg.Response {
	f.t.Helper()
	var addr string
	for _, b := range f.Brokers() {
		if b.Process() == brokersim.Running {
			addr = b.Addr()
		}
	}
	cl, err := kgo.NewClient(kgo.SeedBrokers(addr), kgo.Dialer(f.Dial))
	require.NoError(f.t, err)
	defer cl.Close()
	resp, err := cl.SeedBrokers()[0].Request(f.t.Context(), req)
	require.NoError(f.t, err)
	return resp
}

func (f *fixture) reassign(topic string, to []int32) error {
	req := kmsg.NewPtrAlterPartitionAssignmentsRequest()
	req.Topics = []kmsg.AlterPartitionAssignmentsRequestTopic{{
		Topic: topic, Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{{Replicas: to}},
	}}
	resp := f.ask(req).(*kmsg.AlterPartitionAssignmentsResponse)
	require.Zero(f.t, resp.ErrorCode)
	return kerr.ErrorForCode(resp.Topics[0].Partitions[0].ErrorCode)
}

func (f *fixture) move(to ...int32) { require.NoError(f.t, f.reassign("orders", to)) }
func (f *fixture) cancel()          { f.move() }

// listed returns the reassignments in progress, each as its replicas, adding replicas and removing replicas.
func (f *fixture) listed() (moves []string) {
	resp := f.ask(kmsg.NewPtrListPartitionReassignmentsRequest()).(*kmsg.ListPartitionReassignmentsResponse)
	require.Zero(f.t, resp.ErrorCode)
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			moves = append(moves, fmt.Sprintf("%v +%v -%v", p.Replicas, p.AddingReplicas, p.RemovingReplicas))
		}
	}
	return moves
}

func (f *fixture) configure(name, value string) {
	req := kmsg.NewPtrIncrementalAlterConfigsRequest()
	req.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: "orders",
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: name, Value: &value}},
	}}
	require.Zero(f.t, f.ask(req).(*kmsg.IncrementalAlterConfigsResponse).Resources[0].ErrorCode)
}

func (f *fixture) kill(ids ...int32) {
	for _, id := range ids {
		require.NoError(f.t, f.Broker(id).Kill())
		f.Must(brokersim.Registered(id, brokersim.Fenced))
	}
}

func (f *fixture) start(ids ...int32) {
	for _, id := range ids {
		require.NoError(f.t, f.Broker(id).Start())
		f.Must(brokersim.Registered(id, brokersim.Unfenced))
	}
}

// write produces three more records and waits for their acks.
func (f *fixture) write() {
	values := clustertest.Values(strconv.Itoa(len(f.written)), 3)
	clustertest.Produce(f.t, clustertest.Producer(f.t, f.C), values...)
	f.written = append(f.written, values...)
}

// on holds when the first partition of a topic has exactly these replicas.
func on(topic string, replicas ...int32) brokersim.Cond {
	return func(s brokersim.Snapshot) (bool, string) {
		p, _ := s.Partition(topic, 0)
		return slices.Equal(p.Assigned, replicas), fmt.Sprintf("%s-0 on %v, not %v", topic, replicas, p.Assigned)
	}
}

// requireSettledOn waits until orders-0 has exactly these replicas. It checks that the partition accepts writes and has
// every record, and that every other running broker deletes its log of it.
func (f *fixture) requireSettledOn(replicas ...int32) {
	f.t.Helper()
	f.Must(on("orders", replicas...))
	require.Empty(f.t, f.listed())
	f.write()
	require.Equal(f.t, f.written, clustertest.Consume(f.t, f.C, len(f.written)))
	require.Empty(f.t, clustertest.UncleanElections(f.t, f.C))
	for _, b := range f.Brokers() {
		if b.Process().Up() && !slices.Contains(replicas, b.ID()) {
			f.Must(func(brokersim.Snapshot) (bool, string) {
				return f.files(b.ID(), ".", "orders-0") == 0, b.Name() + " to delete its log"
			})
		}
	}
}

// files counts the names in a broker's directory that contain part.
func (f *fixture) files(broker int32, dir, part string) int {
	names, err := machine.Of(f.Broker(broker)).Disk.List(dir)
	require.NoError(f.t, err)
	return len(slices.DeleteFunc(names, func(name string) bool { return !strings.Contains(name, part) }))
}
