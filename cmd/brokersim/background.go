//go:build unix

package main

import (
	"os/signal"
	"syscall"
)

// A background job that reads from the terminal is stopped with SIGTTIN. With that signal ignored, the read
// fails instead, so "brokersim up &" keeps running, although it cannot read shell commands.
func init() { signal.Ignore(syscall.SIGTTIN) }
