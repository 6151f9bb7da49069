package examples

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/examples/no-coordinator/nocoordinator"
)

func TestNoCoordinator_OnlyDecisionsWait(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		var out bytes.Buffer
		verdict, err := nocoordinator.Run(t.Context(), &out, brokersim.InMemoryClients())
		require.NoError(t, err, out.String())
		require.Equal(t, "verdict: acked=150 read=150 lost=0 duplicates=0", verdict.String(), out.String())
		for _, line := range []string{"50 orders acknowledged", "100 orders acknowledged", "of 10 more orders, 0 are acknowledged", "is active, term"} {
			require.Contains(t, out.String(), line)
		}
	})
}
