//go:build unix

package main

import (
	"os/exec"
	"syscall"
)

// replaceProcess turns this process into the command, which therefore gets its signals and open files. It returns only
// if that fails.
func replaceProcess(cmd *exec.Cmd) error { return syscall.Exec(cmd.Path, cmd.Args, cmd.Environ()) }
