//go:build !unix

package mirror

import "syscall"

// The search does not run on these systems, so the package only has to compile.

const nonBlocking = 0

func stampOf(string) stamp { return stamp{} }

func ownSession() *syscall.SysProcAttr { return nil }
