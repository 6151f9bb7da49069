package brokertest

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/sim/machine"
)

// environmentOption is an option that captures the cluster's environment, so that a test can forge events.
type environmentOption struct {
	brokersim.Option
	env **machine.Environment
}

func (o environmentOption) Attach(env *machine.Environment) { *o.env = env }

func TestNewChecked_ReportsTheClusterButNotItsClients(t *testing.T) {
	Virtual(t, func(t *testing.T) {
		var env *machine.Environment
		cluster, check, err := NewChecked(t.Context(), small(brokersim.InMemoryClients(), environmentOption{brokersim.Topic("orders", 1, 1), &env})...)
		require.NoError(t, err)
		defer cluster.Close()
		c := &C{Cluster: cluster, tb: t}
		commit(t, c, "billing", 1) // beyond the last record
		c.Must(brokersim.CommittedOffset("billing", "orders", 0, 1))
		require.Empty(t, check())

		for leader := range int32(2) {
			env.Events.Emit(event.Event{Kind: event.LeaderElected, Topic: "orders", Data: map[string]any{"leader": leader, "epoch": int32(9)}})
		}
		require.ErrorContains(t, errors.Join(check()...), "were both elected in epoch 9")
	})
}
