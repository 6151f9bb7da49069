package examples

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/examples/zookeeper/watcher"
)

func TestZooKeeper_WatchesReportTheFailover(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		var out bytes.Buffer
		verdict, err := watcher.Run(t.Context(), &out, brokersim.InMemoryClients())
		require.NoError(t, err, out.String())
		require.True(t, verdict.OK(), out.String())
		require.Regexp(t, `(?s)\[1 2 3\].*is killed.*leads, epoch 1.*EventNodeChildrenChanged.*\[\d \d\].*EventNodeDataChanged.*"leader_epoch":1.*ISR grows.*\[1 2 3\]`, out.String())
	})
}
