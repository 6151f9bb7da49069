package examples

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/examples/internal/story"
)

// Every main.go is listed in All, every example has a main.go, and docs/README.md lists every example.
func TestEveryExampleIsListed(t *testing.T) {
	programs, err := filepath.Glob("*/main.go")
	require.NoError(t, err)
	index, err := os.ReadFile("../docs/README.md")
	require.NoError(t, err)
	var listed []string
	for _, e := range All {
		listed = append(listed, filepath.Join(e.Name, "main.go"))
		main, err := os.ReadFile(listed[len(listed)-1])
		require.NoError(t, err)
		require.Contains(t, string(main), `examples.Main("`+e.Name+`")`)
		require.Contains(t, string(index), "| `examples/"+e.Name+"` | "+e.Shows+" |")
	}
	require.ElementsMatch(t, programs, listed)
}

func TestMain_ExitStatusReflectsTheOutcome(t *testing.T) {
	const usage = "test: shows nothing\n  -page file\n"
	for name, c := range map[string]struct {
		args      []string
		outcome   story.Outcome
		err       error
		status    int
		out, errs string
	}{
		"kept":         {outcome: story.Verdict{Acked: 1, Read: 1}, out: "verdict: acked=1 read=1 lost=0 duplicates=0\n", errs: "brokersim glossary"},
		"broken":       {outcome: story.Verdict{Acked: 1, Lost: []string{"order-0000"}}, status: 1, out: "verdict: acked=1 read=0 lost=1 duplicates=0\n", errs: "violated a guarantee"},
		"failed":       {err: errors.New("no leader"), status: 1, errs: "test: no leader\n"},
		"no flag":      {args: []string{"step"}, status: 2, errs: `"step" is not a flag`},
		"help":         {args: []string{"-h"}, errs: usage},
		"unknown flag": {args: []string{"-x"}, status: 2, errs: "flag provided but not defined: -x\n" + usage},
	} {
		var out, errs bytes.Buffer
		e := Example{"test", "shows nothing", func(context.Context, io.Writer, ...brokersim.Option) (story.Outcome, error) { return c.outcome, c.err }}
		require.Equal(t, c.status, e.main(c.args, nil, &out, &errs), name)
		require.Equal(t, c.out, out.String(), name)
		require.Contains(t, errs.String(), c.errs, name)
	}
}
