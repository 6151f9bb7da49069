//go:build unix

package main

import (
	"fmt"
	"os/exec"
	"syscall"

	"github.com/brokersim/brokersim/internal/overlay"
)

// replaceProcess turns this process into the go command, which therefore gets its signals and open files. It returns
// only if that fails.
func replaceProcess(c overlay.Command) error {
	cmd := exec.Command(c.Go, c.Args...)
	cmd.Env = append(cmd.Environ(), c.Env...)
	return fmt.Errorf("cannot run %s: %w", c.Go, syscall.Exec(cmd.Path, cmd.Args, cmd.Environ())) // Environ removes duplicates
}
