package examples

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/examples/unclean/unclean"
)

func TestUnclean_OnlyAnUncleanElectionLoses(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		var out bytes.Buffer
		outcome, err := unclean.Run(t.Context(), &out, brokersim.InMemoryClients())
		require.NoError(t, err, out.String())
		require.Equal(t, unclean.Losses{Clean: 0, Unclean: 50}, outcome, out.String())
		require.True(t, outcome.OK())
		for _, line := range []string{"no eligible leader", "UNCLEAN: acknowledged records may be lost", "log truncated from 50 to "} {
			require.Contains(t, out.String(), line)
		}
	})
}
