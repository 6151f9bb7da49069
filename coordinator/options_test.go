package coordinator

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/coordinator/state"
	"github.com/brokersim/brokersim/metadata"
)

// restart ends all nodes and starts some of them again, with another min.insync.replicas.
func (q *testQuorum) restart(minISR string, ids ...int32) {
	q.t.Helper()
	for id := range q.nodes {
		q.kill(id)
	}
	config, err := metadata.NewBrokerConfig(map[string]string{"min.insync.replicas": minISR, "broker.session.timeout.ms": "1000000000"})
	require.NoError(q.t, err)
	q.config = config
	q.start(ids...)
	q.active()
}

// commit commits a command through the active node.
func (q *testQuorum) commit(c state.Command) state.Result {
	q.t.Helper()
	n := q.active()
	result, err := n.propose(n.active.Load().ctx, c)
	require.NoError(q.t, err)
	return result
}

// Every start has different options. Each entry is decided with the options of the start that wrote it. That holds on
// a node that was down meanwhile, on one that replays the whole log, and on one that starts from a snapshot.
func TestEachStartHasItsOptions(t *testing.T) {
	for name, every := range map[string]uint64{"the whole log": 0, "snapshots": 4} {
		t.Run(name, func(t *testing.T) {
			withQuorum(t, 3, func(t *testing.T, r *testQuorum) {
				r.snapshotEvery, r.founding = every, r.config
				r.restart("2", 1, 2, 3)
				epochs := map[int32]int64{}
				for id := int32(1); id <= 3; id++ {
					epochs[id] = r.commit(state.RegisterBroker{Broker: metadata.Broker{ID: id, Incarnation: metadata.UUID{byte(id)}}, PreviousEpoch: -1}).BrokerEpoch
					r.commit(state.UnfenceBroker{ID: id, Epoch: epochs[id]})
				}
				r.commit(state.CreateTopics{Topics: []state.NewTopic{{
					Name: "orders", ID: metadata.UUID{1}, Partitions: -1, ReplicationFactor: -1, Assignment: [][]int32{{1, 2, 3}},
				}}})
				orders := func() metadata.Partition { return r.active().Image().TopicByName("orders").Partitions[0] }
				r.commit(state.FenceBroker{ID: 3, Epoch: epochs[3]})
				r.commit(state.FenceBroker{ID: 2, Epoch: epochs[2]})
				require.Equal(t, []int32{2}, orders().ELR, "nothing is committed while broker 1 is alone")

				r.restart("1", 1, 2)
				require.Empty(t, orders().ELR, "from now on broker 1 commits alone")
				for range 10 {
					r.commit(state.AllocateProducerIDs{Broker: 1, BrokerEpoch: epochs[1], Count: 1})
				}
				time.Sleep(5 * time.Second) // time for a snapshot
				snapshots, err := r.active().store.Snapshots().List()
				require.NoError(t, err)
				require.Equal(t, every > 0, len(snapshots) > 0)
				r.commit(state.FenceBroker{ID: 1, Epoch: epochs[1]})
				r.commit(state.UnfenceBroker{ID: 2, Epoch: epochs[2]})
				require.Equal(t, metadata.NoLeader, orders().Leader, "broker 2 lacks what broker 1 has committed")

				for _, minISR := range []string{"3", "2", "2", "1"} {
					r.restart(minISR, 3, 2, 1)
					r.requireConverged()
					require.Equal(t, []int32{1}, orders().ELR)
					require.Equal(t, minISR, r.active().Image().Configs(metadata.OptionsResource)["min.insync.replicas"])
				}
				r.commit(state.UnfenceBroker{ID: 1, Epoch: epochs[1]})
				require.EqualValues(t, 1, orders().Leader)
				r.requireConverged()
			})
		})
	}
}
