package examples

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/examples/work-queue/workqueue"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

func TestWorkQueue_EveryJobIsDoneOrADeadLetter(t *testing.T) {
	clustertest.NeedVirtualClients(t)
	brokertest.Virtual(t, func(t *testing.T) {
		var out bytes.Buffer
		outcome, err := workqueue.Run(t.Context(), &out, brokersim.InMemoryClients())
		require.NoError(t, err, out.String())
		require.Regexp(t, `^verdict: jobs=124 done=123 twice=[1-9] dead-letters=1 lost=0$`, outcome.String(), out.String())
		require.True(t, outcome.OK())
		require.NotContains(t, out.String(), "the lock has expired", "the slow job keeps its lock")
		for _, line := range []string{"offset 61 is available again", "in delivery 3 of 3", "offset 103 is written to the dead-letter topic"} {
			require.Contains(t, out.String(), line)
		}
		require.Regexp(t, `has ended \(member (ann|bob|cay|dan)\)`, out.String())
	})
}
