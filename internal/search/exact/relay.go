package exact

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
)

// The flags with which the go command asks a test binary for its inputs and its coverage.
const (
	inputLogFlag = "test.testlogfile"
	coverDirFlag = "test.gocoverdir"
)

// Relay makes a command of Again count as a part of this test. The files and environment variables that the child reads then
// decide whether the go command reuses a cached result, and the code that it runs counts for -cover. The child writes
// its reports to dir. Call collect after it has ended.
func Relay(child *exec.Cmd, dir string) (collect func() error) {
	// The child logs its inputs even if the go command has not asked for them, so that -count=1 does not change the run.
	inputLog := filepath.Join(dir, "inputs.txt")
	setEmptyFlag(child, inputLogFlag, inputLog)
	coverDir := flagValue(coverDirFlag)
	if coverDir != "" {
		setEmptyFlag(child, coverDirFlag, dir) // In a shared directory, each child would read the counters of all others.
	}
	return func() error {
		succeeded := child.ProcessState != nil && child.ProcessState.Success() // Otherwise its files may be incomplete.
		if !succeeded || !relayInputs(inputLog, child.Dir) {
			preventCaching()
		}
		if !succeeded || coverDir == "" {
			return nil
		}
		if err := copyCounters(dir, coverDir); err != nil {
			return fmt.Errorf("cannot save the coverage of a run: %w", err)
		}
		return nil
	}
}

func flagValue(name string) string { return flag.Lookup(name).Value.String() }

// setEmptyFlag gives a value to a flag that replayArgs has cleared.
func setEmptyFlag(child *exec.Cmd, name, value string) {
	for i, arg := range slices.Backward(child.Args) {
		if arg == "-"+name+"=" {
			child.Args[i] += value
			return
		}
	}
}

// An input is an environment variable or a file that a test has read.
type input struct {
	operation string // "getenv", "open", "stat" or "chdir"
	name      string // a file's name is absolute
}

// parseInputs parses the log of a test binary that has started in dir.
func parseInputs(log, dir string) (inputs []input) {
	for line := range strings.Lines(log) {
		operation, name, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " ")
		if operation == "#" {
			continue
		}
		if operation != "getenv" && !filepath.IsAbs(name) {
			name = filepath.Join(dir, name)
		}
		if operation == "chdir" {
			dir = name
		}
		inputs = append(inputs, input{operation, name})
	}
	return inputs
}

// inputHooks has a method that the overlay adds to testing.T. The overlay of an older command lacks it.
type inputHooks interface {
	ExactFileInput(path string, opened bool)
}

// relayed holds each input that this process has logged for a child, because all runs of a search read much the same.
var relayed sync.Map

// relayInputs adds the inputs in a child's log to those of this process, and reports whether it could.
func relayInputs(logFile, childDir string) bool {
	hooks, ok := any((*testing.T)(nil)).(inputHooks)
	log, err := os.ReadFile(logFile)
	if !ok || err != nil || len(log) == 0 {
		return false
	}
	for _, in := range parseInputs(string(log), childDir) {
		switch _, known := relayed.LoadOrStore(in, true); {
		case known:
		case in.operation == "getenv":
			_ = os.Getenv(in.name) // Package os logs the call.
		default:
			hooks.ExactFileInput(in.name, in.operation == "open")
		}
	}
	return true
}

// preventCaching removes this process's log of inputs, without which the go command caches no result.
func preventCaching() {
	if log := flagValue(inputLogFlag); log != "" {
		_ = os.Remove(log) // Another run may have removed it.
	}
}

// copyCounters copies a child's coverage counters to the directory whose counters this process adds up when it ends.
func copyCounters(from, to string) error {
	entries, err := os.ReadDir(from)
	if err != nil {
		return err
	}
	for _, entry := range entries {
		if !strings.HasPrefix(entry.Name(), "covcounters.") {
			continue
		}
		counters, err := os.ReadFile(filepath.Join(from, entry.Name()))
		if err != nil {
			return err
		}
		if err := os.WriteFile(filepath.Join(to, entry.Name()), counters, 0o644); err != nil {
			return err
		}
	}
	return nil
}
