package examples

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/examples/orders/orders"
)

func TestOrders_EveryOrderIsProcessedDespiteCrashes(t *testing.T) {
	var out bytes.Buffer
	verdict, err := orders.Run(t.Context(), &out)
	require.NoError(t, err, out.String())
	require.Regexp(t, `^verdict: orders=1600 processed=1600 twice=[1-9]\d* lost=0$`, verdict.String(), out.String())
	require.True(t, verdict.OK())
	for _, line := range []string{
		"bob is gone; orders cooked and not committed: ",
		", which is the group coordinator",
		"is fenced",
		"loaded 1 group, ",
		"which keeps track of the group's members; in Kafka, a broker does that",
		"is active",
	} {
		require.Contains(t, out.String(), line)
	}
	require.Regexp(t, `: ann is a member\n`, out.String())
	require.Regexp(t, `: bob is removed: it exceeded its session timeout\n`, out.String())
	require.Regexp(t, `generation \d+: ann \[[0-2]\], bob \[[0-2]\], cay \[[0-2]\]; 300 orders placed`, out.String())
	require.Regexp(t, `generation \d+: ann \[[012 ]+\], cay \[[012 ]+\]; 1600 orders placed`, out.String())
}
