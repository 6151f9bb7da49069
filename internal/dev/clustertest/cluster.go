package clustertest

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
)

// RestartAll ends every node, and then starts all of them again.
func RestartAll(t testing.TB, c *brokertest.C, endNode func(*brokersim.Node) error, endBroker func(*brokersim.Broker) error) {
	t.Helper()
	for _, n := range c.Coordinator().Nodes() {
		require.NoError(t, endNode(n))
	}
	for _, b := range c.Brokers() {
		require.NoError(t, endBroker(b))
	}
	for _, n := range c.Coordinator().Nodes() {
		require.NoError(t, n.Start())
	}
	for _, b := range c.Brokers() {
		require.NoError(t, b.Start())
	}
	c.Must(brokersim.ActiveCoordinator())
	c.Must(brokersim.HasLeader("orders", 0))
	c.Must(brokersim.FullISR())
}

// BrokerState returns a broker's state in a new snapshot.
func BrokerState(t testing.TB, c *brokertest.C, b *brokersim.Broker) brokersim.BrokerState {
	t.Helper()
	state, ok := c.Snapshot().Broker(b.ID())
	require.True(t, ok)
	return state
}

// RequireFailed waits until a broker has failed, and requires that the reason in both the snapshot and
// the dump contains all of these words.
func RequireFailed(t testing.TB, c *brokertest.C, b *brokersim.Broker, words ...string) {
	t.Helper()
	c.Must(func(s brokersim.Snapshot) (bool, string) {
		state, _ := s.Broker(b.ID())
		return state.Process == brokersim.Failed, fmt.Sprintf("broker %d to give up: it is %s", b.ID(), state.Process)
	})
	var dump strings.Builder
	c.Dump(&dump)
	for _, w := range words {
		require.Contains(t, BrokerState(t, c, b).Failure, w)
		require.Contains(t, dump.String(), w)
	}
}

// MetadataPropagated is a condition that holds when every running broker has applied the whole metadata log. Until then,
// one broker may return older metadata than another has already returned.
func MetadataPropagated(s brokersim.Snapshot) (bool, string) {
	behind := slices.ContainsFunc(s.Brokers, func(b brokersim.BrokerState) bool { return b.Process.Up() && b.Offset != s.Offset })
	return !behind, "every broker to apply the whole metadata log"
}
