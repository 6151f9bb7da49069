package exact

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestParseInputs_FollowsTheWorkingDirectory(t *testing.T) {
	first, second := t.TempDir(), t.TempDir()
	log := "# test log\ngetenv ACKS\nopen my config\nchdir " + second + "\nstat lock\nopen " + first + "\n"
	require.Equal(t, []input{
		{"getenv", "ACKS"},
		{"open", filepath.Join(first, "my config")},
		{"chdir", second},
		{"stat", filepath.Join(second, "lock")},
		{"open", first},
	}, parseInputs(log, first))
}
