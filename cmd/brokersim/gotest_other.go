//go:build !unix

package main

import (
	"fmt"
	"os"
	"os/exec"

	"github.com/brokersim/brokersim/internal/overlay"
)

// replaceProcess runs the go command and exits with its status. The console sends Ctrl-C to both processes.
// replaceProcess returns only if the command cannot be started.
func replaceProcess(c overlay.Command) error {
	cmd := exec.Command(c.Go, c.Args...)
	cmd.Env = append(cmd.Environ(), c.Env...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, os.Stdout, os.Stderr
	if err := cmd.Run(); cmd.ProcessState == nil {
		return fmt.Errorf("cannot run %s: %w", c.Go, err)
	}
	os.Exit(cmd.ProcessState.ExitCode())
	return nil
}
