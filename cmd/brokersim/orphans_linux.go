package main

import (
	"errors"
	"os"
	"os/signal"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// inheritsOrphans reports whether the kernel makes this process the parent of its orphaned descendants. It does so for
// PID 1, as in a container, and for a subreaper.
func inheritsOrphans() bool {
	var subreaper int32
	_, _, _ = syscall.Syscall(unix.SYS_PRCTL, unix.PR_GET_CHILD_SUBREAPER, uintptr(unsafe.Pointer(&subreaper)), 0)
	return os.Getpid() == 1 || subreaper != 0
}

// runAsInit runs the command line in a child, and reaps orphans until that child ends. One process could not do both,
// because waiting for any child would take the exit statuses from package os/exec. ran is false if this process inherits
// no orphans or cannot start the child.
func runAsInit() (status int, ran bool) {
	self, err := os.Executable()
	if err != nil || !inheritsOrphans() {
		return 0, false
	}
	ending := make(chan os.Signal, 1)
	signal.Notify(ending, syscall.SIGINT, syscall.SIGTERM, syscall.SIGQUIT)
	if !signal.Ignored(syscall.SIGHUP) {
		signal.Notify(ending, syscall.SIGHUP)
	}
	defer close(ending)
	defer signal.Stop(ending)
	child, err := os.StartProcess(self, os.Args, &os.ProcAttr{
		Files: []*os.File{os.Stdin, os.Stdout, os.Stderr},
		Sys:   &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL},
	})
	if err != nil {
		return 0, false
	}
	go func() {
		for s := range ending {
			_ = child.Signal(s)
		}
	}()
	for {
		var ended syscall.WaitStatus
		switch pid, err := syscall.Wait4(-1, &ended, 0, nil); {
		case err != nil && !errors.Is(err, syscall.EINTR):
			return 2, true
		case pid == child.Pid && ended.Signaled():
			return 128 + int(ended.Signal()), true
		case pid == child.Pid:
			return ended.ExitStatus(), true
		}
	}
}
