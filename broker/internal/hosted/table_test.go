package hosted

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition"
	"github.com/brokersim/brokersim/replication"
)

// All follows the order of the calls of Add, whatever the topic ids are, and allocates nothing.
func TestTable_AllKeepsOrderOfAddition(t *testing.T) {
	log, _, err := partition.Open(vfs.NewMem(0), "orders-0", partition.Config{})
	require.NoError(t, err)
	defer log.Close()
	rapid.Check(t, func(t *rapid.T) {
		var table Table
		var model []*Replica
		drop := func(h *Replica) {
			table.Remove(h)
			model = slices.DeleteFunc(model, func(m *Replica) bool { return m == h })
		}
		for range rapid.IntRange(0, 100).Draw(t, "steps") {
			id := metadata.TopicIDPartition{Topic: metadata.UUID{rapid.ByteRange(1, 8).Draw(t, "topic")}, Partition: rapid.Int32Range(0, 3).Draw(t, "partition")}
			if h := table.Get(id); h != nil {
				drop(h)
			} else {
				h = &Replica{Replica: replication.NewReplica(replication.ReplicaConfig{ID: id, Log: log})}
				table.Add(h)
				model = append(model, h)
			}
			require.True(t, slices.Equal(model, slices.Collect(table.All())))
		}
		require.Zero(t, testing.AllocsPerRun(1, func() {
			for h := range table.All() {
				h.Round++
			}
		}))

		for h := range table.All() { // the broker removes replicas during an iteration
			require.Same(t, model[0], h)
			drop(h)
		}
		require.Empty(t, model)
		require.LessOrEqual(t, len(table.slots()), 1, "the slots of removed replicas are freed")
	})
}
