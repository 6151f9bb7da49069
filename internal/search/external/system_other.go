//go:build !unix

package external

import (
	"errors"
	"syscall"
	"time"
)

// checkSystem returns an error if this operating system lacks what the search needs. The search then ends, so it calls
// none of the other functions in this file.
func checkSystem() error {
	return errors.New("explore cannot run on this system, because it needs signals to crash, pause and terminate a program with its children; " +
		"on Windows, run it in WSL or in a Linux container")
}

func ownSession() *syscall.SysProcAttr       { return nil }
func signalAll(int, string, signal)          {}
func costOf(string) cost                     { return cost{} }
func ownCPU() (self, children time.Duration) { return 0, 0 }
func availableMemory() int64                 { return 0 }
