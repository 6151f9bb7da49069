package examples

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/examples/restart-from-disk/restartfromdisk"
)

func TestRestartFromDisk_GuaranteedOrdersSurviveARestart(t *testing.T) {
	var out bytes.Buffer
	verdict, err := restartfromdisk.Run(t.Context(), &out)
	require.NoError(t, err, out.String())
	var acked int
	_, err = fmt.Sscanf(verdict.String(), "verdict: acked=%d", &acked)
	require.NoError(t, err, out.String())
	require.True(t, verdict.OK(), out.String())
	require.GreaterOrEqual(t, acked, 300, "two runs of 200 orders, except for the last ones, which were not acknowledged")
	require.Regexp(t, `(?m)^  every process killed +(\d+) +(\d+) +0 `, out.String())
	require.Regexp(t, `(?m)^  power loss, flush.messages=1 +(\d+) +(\d+) +0 `, out.String())
	require.Regexp(t, `(?m)^  power loss, no flush +(\d+) +0 +[1-9]\d* +allowed`, out.String())
	require.Equal(t, fmt.Sprintf("verdict: acked=%d read=%[1]d lost=0", acked), verdict.String(), out.String())
}
