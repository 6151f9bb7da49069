package main

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestUp_ChangesADataDirectoryOnlyWithGrowAndPrune(t *testing.T) {
	common := "--control --data-dir " + t.TempDir() + " --mechanisms PLAIN --user ann:first "
	startFixture(t, common+"-n 1 -t orders:1:1 --user bob:second").end(t)

	status, _, errs := runCommand(t.Context(), "up --port 0 "+common+"-n 2", "")
	require.Equal(t, 2, status)
	require.Contains(t, errs, "use --grow to add brokers")

	f := startFixture(t, common+"-n 2 -t orders:2:1 --grow")
	require.Len(t, f.Brokers, 2)
	require.Regexp(t, `warning: these users .*: "bob"; use --prune to delete them`, f.errs.String())
	f.end(t)

	f = startFixture(t, common+"-n 1 -t orders:1:1 --grow --prune")
	require.Contains(t, f.errs.String(), "warning: --brokers 1: the stored cluster keeps the brokers [1 2]")
	require.Contains(t, f.errs.String(), `warning: --topic "orders:1:1": the stored topic has 2 partitions`)
	f.out.waitFor(t, "user bob no longer has a password")
	f.end(t)
}

func TestUp_CreatesOnlyTheMissingTopicsOfKafkasVariable(t *testing.T) {
	common := "--control -n 1 --coordinators 1 --kafka-env --data-dir " + t.TempDir()
	startFixture(t, common+" -t orders:2:1").end(t)

	t.Setenv("KAFKA_CREATE_TOPICS", "orders:1:1,audit:3:1")
	f := startFixture(t, common)
	f.do("wait leader orders-1")
	f.do("wait leader audit-2")
	require.NotContains(t, f.errs.String(), "KAFKA_CREATE_TOPICS")
	f.end(t)
}
