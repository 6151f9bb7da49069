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
func (r *fixture) ask(req kmsg.Request) kmsg.Response {
	r.t.Helper()
	var addr string
	for _, b := range r.Brokers() {
		if b.Process() == brokersim.Running {
			addr = b.Addr()
		}
	}
	cl, err := kgo.NewClient(kgo.SeedBrokers(addr), kgo.Dialer(r.Dial))
	require.NoError(r.t, err)
	defer cl.Close()
	resp, err := cl.SeedBrokers()[0].Request(r.t.Context(), req)
	require.NoError(r.t, err)
	return resp
}

func (r *fixture) reassign(topic string, to []int32) error {
	req := kmsg.NewPtrAlterPartitionAssignmentsRequest()
	req.Topics = []kmsg.AlterPartitionAssignmentsRequestTopic{{
		Topic: topic, Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{{Replicas: to}},
	}}
	resp := r.ask(req).(*kmsg.AlterPartitionAssignmentsResponse)
	require.Zero(r.t, resp.ErrorCode)
	return kerr.ErrorForCode(resp.Topics[0].Partitions[0].ErrorCode)
}

func (r *fixture) move(to ...int32) { require.NoError(r.t, r.reassign("orders", to)) }
func (r *fixture) cancel()          { r.move() }

// listed returns the reassignments in progress, each as its replicas, adding replicas and removing replicas.
func (r *fixture) listed() (moves []string) {
	resp := r.ask(kmsg.NewPtrListPartitionReassignmentsRequest()).(*kmsg.ListPartitionReassignmentsResponse)
	require.Zero(r.t, resp.ErrorCode)
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			moves = append(moves, fmt.Sprintf("%v +%v -%v", p.Replicas, p.AddingReplicas, p.RemovingReplicas))
		}
	}
	return moves
}

func (r *fixture) configure(name, value string) {
	req := kmsg.NewPtrIncrementalAlterConfigsRequest()
	req.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: "orders",
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: name, Value: &value}},
	}}
	require.Zero(r.t, r.ask(req).(*kmsg.IncrementalAlterConfigsResponse).Resources[0].ErrorCode)
}

func (r *fixture) kill(ids ...int32) {
	for _, id := range ids {
		require.NoError(r.t, r.Broker(id).Kill())
		r.Must(brokersim.Registered(id, brokersim.Fenced))
	}
}

func (r *fixture) start(ids ...int32) {
	for _, id := range ids {
		require.NoError(r.t, r.Broker(id).Start())
		r.Must(brokersim.Registered(id, brokersim.Unfenced))
	}
}

// write produces three more records and waits for their acks.
func (r *fixture) write() {
	values := clustertest.Values(strconv.Itoa(len(r.written)), 3)
	clustertest.Produce(r.t, clustertest.Producer(r.t, r.C), values...)
	r.written = append(r.written, values...)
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
func (r *fixture) requireSettledOn(replicas ...int32) {
	r.t.Helper()
	r.Must(on("orders", replicas...))
	require.Empty(r.t, r.listed())
	r.write()
	require.Equal(r.t, r.written, clustertest.Consume(r.t, r.C, len(r.written)))
	require.Empty(r.t, clustertest.UncleanElections(r.t, r.C))
	for _, b := range r.Brokers() {
		if b.Process().Up() && !slices.Contains(replicas, b.ID()) {
			r.Must(func(brokersim.Snapshot) (bool, string) {
				return r.files(b.ID(), ".", "orders-0") == 0, b.Name() + " to delete its log"
			})
		}
	}
}

// files counts the names in a broker's directory that contain part.
func (r *fixture) files(broker int32, dir, part string) int {
	names, err := machine.Of(r.Broker(broker)).Disk.List(dir)
	require.NoError(r.t, err)
	return len(slices.DeleteFunc(names, func(name string) bool { return !strings.Contains(name, part) }))
}
