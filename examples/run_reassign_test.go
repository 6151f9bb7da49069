package examples

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/examples/reassign/reassign"
)

func TestReassign_TheOldReplicaLeavesAfterTheAddedOneHasJoined(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		var out bytes.Buffer
		verdict, err := reassign.Run(t.Context(), &out, brokersim.InMemoryClients())
		require.NoError(t, err, out.String())
		require.Equal(t, "verdict: acked=200 read=200 lost=0 duplicates=0", verdict.String(), out.String())
		for _, line := range []string{
			"broker 4  no replica",
			"broker 1  log ends at 100, leaving",
			"broker 4  log ends at 0, arriving",
			"leader 4, replicas [4 2 3]",
			"broker 1  no replica",
			"broker 4  log ends at 200",
		} {
			require.Contains(t, out.String(), line)
		}
	})
}
