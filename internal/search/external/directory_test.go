package external

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestPlaceholders_LeaveTheVariablesOfOtherLanguages(t *testing.T) {
	const foreign = "${port} %{port} #{port} {{port}} {{{port}}} ${{port}}"
	fill := strings.NewReplacer(replacements("{port}", "80")...)
	require.Equal(t, foreign+` {"port":80} {80,81}`, fill.Replace(foreign+` {"port":{port}} {{port},81}`))
}

func TestLinkWarning_NamesTheFirstFiles(t *testing.T) {
	require.Regexp(t, "changes your original: model.bin$", linkWarning([]string{"model.bin"}))
	require.Regexp(t, ": a, b, .*, j and 2 more$", linkWarning(strings.Split("abcdefghijkl", "")))
}
