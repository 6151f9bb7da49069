//go:build unix

package main

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// fakeGo puts a go command into PATH that reports an unsupported version, and runs this shell script for go test.
func fakeGo(t *testing.T, script string) {
	dir := t.TempDir()
	script = "#!/bin/sh\n" + `if [ "$1" = env ]; then echo '{"GOVERSION": "go1.99.0"}'; exit; fi` + "\n" + script
	require.NoError(t, os.WriteFile(filepath.Join(dir, "go"), []byte(script), 0o755))
	t.Setenv("PATH", dir+string(filepath.ListSeparator)+os.Getenv("PATH"))
}

const fallbackLine = "brokersim: exact replay is off, so go test runs with -tags synctests: it needs Go 1.26 or 1.27, and this is go1.99.0; " +
	"unless your go.mod needs a later Go, run: GOTOOLCHAIN=go1.27.3 brokersim test ./...\n"

func TestTest_PassesEverythingThrough(t *testing.T) {
	fakeGo(t, `echo "$@"; cat; echo trouble >&2; exit 7`)
	child := newChildProcess(t, "test -run A|B --Count=2 ./... -tags x -args -h -flags")
	var errs bytes.Buffer
	child.Stdin, child.Stderr = strings.NewReader("input"), &errs
	out, _ := child.Output()
	require.Equal(t, "test -tags=x,synctests -run A|B --Count=2 ./... -args -h -flags\ninput", string(out))
	require.Equal(t, fallbackLine+"trouble\n", errs.String())
	require.Equal(t, 7, child.ProcessState.ExitCode())
}

func TestTest_SignalReachesGo(t *testing.T) {
	fakeGo(t, `echo started; exec cat`)
	child := newChildProcess(t, "test")
	child.Stderr = nil
	_, err := child.StdinPipe()
	require.NoError(t, err)
	startPiped(t, child, "started")
	require.NoError(t, child.Process.Signal(syscall.SIGTERM))
	require.ErrorAs(t, child.Wait(), new(*exec.ExitError))
	require.Equal(t, syscall.SIGTERM, child.ProcessState.Sys().(syscall.WaitStatus).Signal())
}

func TestTest_FlagsAndErrors(t *testing.T) {
	check := func(args string, status int, wantOut, wantErrs string) {
		t.Helper()
		var out, errs bytes.Buffer
		require.Equal(t, status, execute(t.Context(), strings.Fields(args), strings.NewReader(""), &out, &errs), errs.String())
		require.Regexp(t, wantOut, out.String())
		require.Contains(t, errs.String(), wantErrs)
	}
	check("test -h", 0, "BROKERSIM_SEED", "")
	check("test -flags -C /nowhere", 2, "^$", "brokersim: go env failed: go: chdir /nowhere")

	fakeGo(t, "exit 1")
	check("test -flags", 0, "^-tags=synctests\n$", fallbackLine)

	t.Setenv("PATH", t.TempDir())
	check("test -flags", 2, "^$", "brokersim: the go command is not in PATH")
}
