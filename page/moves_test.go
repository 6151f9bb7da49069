package page

import (
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
)

// The recorded lines lead to the same state as a snapshot.
func TestFold_TracksReassignmentsAndAddedAndRemovedBrokers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := New("test")
		c, err := brokersim.New(t.Context(), r.Option(), brokersim.InMemoryClients(), brokersim.Brokers(2), brokersim.Coordinators(1), brokersim.Topic("orders", 1, 2))
		require.NoError(t, err)
		defer c.Close()
		var folded state
		after := func(err error) {
			t.Helper()
			require.NoError(t, err)
			folded, _, _ = recorded{c, t, r}.shown()
			seen := stateOf(c.Snapshot())
			require.Equal(t, seen["brokers"], folded["brokers"])
			for _, list := range []string{"on", "isr", "adding", "removing"} {
				require.ElementsMatch(t, seen.at("parts", "orders-0", list), folded.at("parts", "orders-0", list), list)
			}
		}
		added, err := c.AddBroker()
		after(err)
		after(added.Kill())
		after(c.Reassign("orders", 0, 3, 2))
		require.Equal(t, ids([]int32{3}), folded.at("parts", "orders-0", "adding"))
		after(c.Reassign("orders", 0))
		after(added.Start())
		after(c.Broker(1).Decommission())
		require.Nil(t, folded.at("parts", "orders-0", "logs", "1"))

		// A broker that is down emits no ReplicaRemoved, but decommissioning must still remove its logs from the state.
		_, err = c.AddBroker()
		after(err)
		after(c.Broker(2).Kill())
		require.NotNil(t, folded.at("parts", "orders-0", "logs", "2"))
		after(c.Broker(2).Decommission())
		require.Nil(t, folded.at("parts", "orders-0", "logs", "2"))
	})
}

// stateOf returns the brokers and the replicas of a snapshot.
func stateOf(s brokersim.Snapshot) state {
	t := emptyState()
	for _, b := range s.Brokers {
		t["brokers"].(tree)[key(b.ID)] = tree{"process": string(b.Process), "as": string(b.Registration)}
	}
	for _, p := range s.Partitions {
		logs := tree{}
		for _, r := range p.Replicas {
			logs[key(r.Broker)] = tree{"end": r.LEO}
		}
		t["parts"].(tree)[partition(p.Topic, p.Partition)] = tree{
			"on": ids(p.Assigned), "isr": ids(p.ISR), "adding": ids(p.Adding), "removing": ids(p.Removing), "logs": logs,
		}
	}
	return t
}
