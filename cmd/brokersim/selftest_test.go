package main

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSelfTest_KillsALeaderAndCleansUp(t *testing.T) {
	for _, brokers := range []int{1, 3} {
		f := startFixture(t, fmt.Sprint("--control -c min.insync.replicas=3 -n ", brokers))
		status, out, errs := runCommand(t.Context(), "selftest -b "+f.BootstrapServers+" --control "+f.Control, "")
		require.Zero(t, status, errs)
		require.Regexp(t, `^ok: wrote 200 records, killed their leader broker-\d `, out)
		require.Contains(t, f.call(200, "/v1/events", ""), `"broker.killed"`)
		state := f.call(200, "/v1/state", "")
		require.NotContains(t, state, `"process":"killed"`)
		require.NotContains(t, state, "selftest-")
		f.end(t)
	}
}

func TestSelfTest_FailsIfARecordIsRejected(t *testing.T) {
	f := startFixture(t, "--control -n 1")
	f.do("failnext 1 Produce INVALID_RECORD")
	status, out, errs := runCommand(t.Context(), "selftest -b "+f.BootstrapServers+" --control "+f.Control, "")
	require.Equal(t, 1, status, out)
	require.Contains(t, errs, "write record 0: INVALID_RECORD")
	require.NotContains(t, f.call(200, "/v1/state", ""), "selftest-")
	f.end(t)
}
