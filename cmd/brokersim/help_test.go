package main

import (
	"bytes"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/pflag"
	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/base/fold"
)

// helpOf returns the help that a command line prints, and checks that its lines are not too long.
func helpOf(t *testing.T, args string) string {
	t.Helper()
	var out, errs bytes.Buffer
	require.Zero(t, execute(t.Context(), strings.Fields(args), strings.NewReader(""), &out, &errs), errs.String())
	require.Empty(t, errs.String())
	for line := range strings.Lines(out.String()) {
		require.LessOrEqual(t, len(line)-1, fold.Columns, line)
	}
	return out.String()
}

func TestHelp_FitsAScreenAndBeginsWithExamples(t *testing.T) {
	help := helpOf(t, "--help")
	require.LessOrEqual(t, strings.Count(help, "\n"), 50)
	require.Regexp(t, `^.*\n\nExamples:\n  brokersim `, help)
	require.Equal(t, help, helpOf(t, ""))
	require.Equal(t, help, helpOf(t, "help"))
	require.Contains(t, helpOf(t, "kill --help"), "brokersim kill NODE")
}

func TestHelp_HasEveryCommandInOneGroup(t *testing.T) {
	_, groups, _ := strings.Cut(helpOf(t, "--help"), rootExamples)
	var listed, all []string
	for _, m := range regexp.MustCompile(`(?m)^  ([a-z-]+) |^(?:  [a-z]+|Other commands): +(.+)`).FindAllStringSubmatch(groups, -1) {
		listed = append(listed, strings.Split(m[1]+m[2], ", ")...)
	}
	root := rootCommand()
	root.InitDefaultHelpCmd()
	root.InitDefaultCompletionCmd()
	for _, cmd := range root.Commands() {
		all = append(all, cmd.Name())
	}
	require.ElementsMatch(t, all, listed)
}

func TestHelpOfUp_HasEveryFlagInOneGroup(t *testing.T) {
	var listed, all []string
	for _, m := range regexp.MustCompile(`(?m)^  (?:-\w, |    )--([a-z-]+)`).FindAllStringSubmatch(helpOf(t, "up --help"), -1) {
		listed = append(listed, m[1])
	}
	upCommand().Flags().VisitAll(func(f *pflag.Flag) { all = append(all, f.Name) })
	require.ElementsMatch(t, all, listed, "upFlagGroups must name each flag once")
	require.Equal(t, "topic", listed[0])
}
