package examples

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/examples/acks/acks"
)

func TestAcks_OnlyAcksAllLosesNothing(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		var out bytes.Buffer
		outcome, err := acks.Run(t.Context(), &out, brokersim.InMemoryClients())
		require.NoError(t, err, out.String())
		require.True(t, outcome.OK(), out.String())
		require.Regexp(t, `(?m)^  all +\d+ +\d+ +0\b`, out.String())
		require.Regexp(t, `(?m)^  1 +\d+ +\d+ +[1-9]`, out.String())
		require.Regexp(t, `(?m)^  0 +\d+ +\d+ +[1-9]`, out.String())
	})
}
