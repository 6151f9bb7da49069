package main

import (
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestGlossary_PrintsOnlyTheEntryOfTheWholeTerm(t *testing.T) {
	titles := regexp.MustCompile(`(?m)^\S[^,(\n]*[^ ,(\n]`)
	for asked, want := range map[string]string{
		"share group": "share group", "Share-Groups": "share group", "group": "group", "consumer group": "group", "group coordinator": "group coordinator",
		"acls": "ACL", "half message": "half message", "virtual time": "virtual time", "watermark": "high watermark", "acks": "acks", "read-committed": "read_committed",
	} {
		status, out, errs := runCommand(t.Context(), "glossary "+asked, "")
		require.Zero(t, status, errs)
		require.Equal(t, []string{want}, titles.FindAllString(out, -1), asked)
		require.NotContains(t, out, "demo )")
	}
	status, out, errs := runCommand(t.Context(), "glossary share session", "")
	require.Equal(t, 2, status)
	require.Empty(t, out)
	require.Contains(t, errs, `no entry for "share session"`)
}
