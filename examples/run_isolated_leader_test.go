package examples

import (
	"bytes"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/examples/isolated-leader/isolatedleader"
	"github.com/brokersim/brokersim/internal/dev/testmain"
)

// kgo seeds its random choice of the first broker with the clock, so each start time tests another choice.
func TestIsolatedLeader_OnlyWhatWasNeverAcknowledgedIsLost(t *testing.T) {
	for late := range time.Duration(testmain.Amount(8, 20)) {
		brokertest.Virtual(t, func(t *testing.T) {
			time.Sleep(late * time.Second)
			var out bytes.Buffer
			verdict, err := isolatedleader.Run(t.Context(), &out, brokersim.InMemoryClients())
			require.NoError(t, err, out.String())
			require.Equal(t, "verdict: acked=200 read=200 lost=0 duplicates=0", verdict.String(), out.String())
			for _, line := range []string{
				"the isolated leader accepted 20 orders and could acknowledge none: its log ends at 120, its high watermark stays at 100",
				"leads, epoch 1",
				"from 120 to 100",
				"of the 20 unacknowledged orders, 0 are in the log",
			} {
				require.Contains(t, out.String(), line)
			}
		})
	}
}
