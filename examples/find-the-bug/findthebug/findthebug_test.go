package findthebug

import (
	"bytes"
	"os"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/dev/clustertest"
)

const unprocessed = `group billing: unprocessed: .* of orders-0: billing committed offset \d+ at \S+, and was killed at`

func TestTheDemoFindsTheBug(t *testing.T) {
	clustertest.NeedVirtualClients(t)
	brokertest.Virtual(t, func(t *testing.T) {
		var out bytes.Buffer
		outcome, err := Run(t.Context(), &out)
		require.NoError(t, err, &out)
		require.True(t, outcome.OK(), &out)
		require.Regexp(t, `(?s)the test passes.*crash billing for 50ms.*`+unprocessed+`.*the schedule passes`, out.String())
	})
}

// With -bug the ordinary test passes, and the two others fail.
func TestTheTestsFindTheBug(t *testing.T) {
	clustertest.NeedVirtualClients(t)
	child, temp := exec.Command(os.Args[0], "-bug", "-test.v", "-test.run=^Test(WithoutFaults|Billing|CrashAfterCommit)$"), t.TempDir()
	child.Env = append(os.Environ(), "TMPDIR="+temp, "TMP="+temp)
	output, _ := child.CombinedOutput()
	require.Regexp(t, `(?s)--- PASS: TestWithoutFaults.*unprocessed.*brokertest.Replay\(t, billing,.*--- FAIL: TestBilling.*`+
		unprocessed+`.*--- FAIL: TestCrashAfterCommit`, string(output))
}
