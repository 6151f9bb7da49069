package main

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// The files in deploy run only in containers, so a flag or a variable that up rejects would otherwise go unnoticed.
func TestDeployFiles_UseFlagsOfUp(t *testing.T) {
	find := func(file, pattern string) (found []string) {
		text, err := os.ReadFile("../../deploy/" + file)
		require.NoError(t, err)
		for _, m := range regexp.MustCompile(pattern).FindAllStringSubmatch(string(text), -1) {
			found = append(found, m[1])
		}
		require.NotEmpty(t, found, file)
		return found
	}
	for _, file := range []string{"kubernetes.yaml", "compose.yaml"} {
		cmd := upCommand()
		require.NoError(t, cmd.ParseFlags(find(file, `(?m)^ +- "?(--[^"\n]+)`)), file)
		var warnings strings.Builder
		require.NoError(t, setFlagsFromEnv(cmd.Flags(), find("Dockerfile", `(?m)^ENV (.+)`), &warnings))
		require.Empty(t, warnings.String())
	}
}

// With the image's configs, a partition of 25 MiB deletes records, whatever other configs the command line sets.
func TestDeployFiles_DefaultsBoundALog(t *testing.T) {
	f := startFixture(t, "--control -n 1 -t load:1:1 -c num.partitions=2 --properties ../../deploy/defaults.properties")
	status, _, errs := runCommand(t.Context(), "produce load -b "+f.BootstrapServers, strings.Repeat(strings.Repeat("x", 1<<19)+"\n", 50))
	require.Zero(t, status, errs)
	f.out.waitFor(t, "log.start-moved")
	f.end(t)
}

func TestLicenses_AreInTheBinary(t *testing.T) {
	status, out, errs := runCommand(t.Context(), "licenses", "")
	require.Zero(t, status, errs)
	for _, want := range []string{"Apache License", "The Go Authors", "github.com/hashicorp/raft v", "Mozilla Public License"} {
		require.True(t, strings.Contains(out, want), want)
	}
}
