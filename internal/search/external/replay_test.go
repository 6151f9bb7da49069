package external

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestParseSchedule_ACommentLastsToTheEndOfItsLine(t *testing.T) {
	for _, text := range []string{
		"seed 2; when app sends Produce #1: reset app;",
		"# found on Monday; it loses a record\nseed 2; when app sends Produce #1: reset app",
		"seed 2\r\n // not now; at 1s: crash app for 1s\r\nwhen app sends Produce #1: reset app",
		"seed 2; # not now; at 1s: crash app for 1s\rwhen app sends Produce #1: reset app",
		"\ufeff# one; two\rseed 2\rwhen app sends Produce #1: reset app\n",
	} {
		s, err := parseSchedule(text)
		require.NoError(t, err, "%q", text)
		require.Equal(t, "seed 2\nwhen app sends Produce #1: reset app", s.String(), "%q", text)
	}
}

func TestParseSchedule_NamesTheLineAsAnEditorCountsIt(t *testing.T) {
	_, err := parseSchedule("seed 2; at 1s: reset app\r\nat 2s: reset app; at 3: reset app")
	require.ErrorContains(t, err, `line 2 of the schedule, "at 3: reset app"`)
}
