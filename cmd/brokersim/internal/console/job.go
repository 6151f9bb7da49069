//go:build linux || darwin

package console

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"sync"
	"time"

	"golang.org/x/sys/unix"
	"golang.org/x/term"
)

// pollInterval is how often the terminal's state is checked. Polling is needed because no signal reports that a running
// job has moved to the foreground.
const pollInterval = 100 * time.Millisecond

// A job is this process under Unix job control. It may change the terminal's modes only while in the foreground.
type job struct {
	console    *Console
	tty        *os.File
	fd         int
	savedModes *unix.Termios // the original modes, to be restored; nil while the terminal has them
}

// Open returns a console, or nil unless in and out are the process's terminal and it can move its
// cursor. The caller must ignore SIGTTIN, and Close the console on SIGINT and SIGTERM.
func Open(in io.Reader, out io.Writer) *Console {
	if !IsTerminal(in) || !IsTerminal(out) || os.Getenv("TERM") == "dumb" {
		return nil
	}
	tty := in.(*os.File)
	j := &job{tty: tty, fd: int(tty.Fd())}
	if _, err := unix.IoctlGetInt(j.fd, unix.TIOCGPGRP); err != nil {
		return nil
	}
	j.console = newConsole(j, out)
	signals, closing := make(chan os.Signal, 8), make(chan struct{})
	for _, s := range []os.Signal{unix.SIGINT, unix.SIGTERM, unix.SIGHUP, unix.SIGQUIT, unix.SIGTSTP, unix.SIGCONT} {
		if !signal.Ignored(s) {
			signal.Notify(signals, s)
		}
	}
	j.syncWithTerminal()
	var handling sync.WaitGroup
	handling.Go(func() { j.handleSignals(signals, closing) })
	j.console.close = sync.OnceFunc(func() {
		close(closing)
		handling.Wait()
	})
	return j.console
}

// handleSignals restores the terminal before a signal ends or stops the process. It also polls the terminal's state.
func (j *job) handleSignals(signals chan os.Signal, closing <-chan struct{}) {
	defer signal.Stop(signals)
	defer j.restoreTerminal()
	for {
		select {
		case <-closing:
			return
		case <-time.After(pollInterval):
			j.syncWithTerminal()
		case s := <-signals:
			switch s {
			case unix.SIGTSTP:
				j.restoreTerminal()
				_ = unix.Kill(os.Getpid(), unix.SIGSTOP)
			case unix.SIGCONT: // after a SIGSTOP the shell has set its own modes
				j.restoreTerminal()
				j.syncWithTerminal()
			case unix.SIGHUP, unix.SIGQUIT:
				j.restoreTerminal()
				signal.Stop(signals)
				_ = unix.Kill(os.Getpid(), s.(unix.Signal))
				return
			}
		}
	}
}

// syncWithTerminal records the terminal's size, and turns line editing on in the foreground and off in the background.
func (j *job) syncWithTerminal() {
	if width, height, err := term.GetSize(j.fd); err == nil {
		j.console.resize(width, height)
	}
	if j.inBackground() {
		j.restoreTerminal()
		return
	}
	if j.savedModes != nil {
		return
	}
	savedModes, err := unix.IoctlGetTermios(j.fd, getModes)
	if err != nil {
		return
	}
	modes := *savedModes
	modes.Lflag &^= unix.ECHO | unix.ICANON
	modes.Cc[unix.VMIN], modes.Cc[unix.VTIME] = 1, 0
	if unix.IoctlSetTermios(j.fd, setModes, &modes) == nil {
		j.savedModes = savedModes
		j.console.setEditing(true)
	}
}

func (j *job) restoreTerminal() {
	if j.savedModes == nil {
		return
	}
	j.console.setEditing(false)
	if !j.inBackground() { // else the shell has the terminal, with modes of its own
		_ = unix.IoctlSetTermios(j.fd, setModes, j.savedModes) // it fails if the terminal is gone
		fmt.Fprint(j.console.screen, erase(0))
	}
	j.savedModes = nil
}

func (j *job) inBackground() bool {
	group, err := unix.IoctlGetInt(j.fd, unix.TIOCGPGRP)
	return err == nil && group != unix.Getpgrp()
}

// Read waits for keys. In the background reading fails, so there it waits for the foreground.
func (j *job) Read(p []byte) (int, error) {
	for {
		n, err := j.tty.Read(p)
		if !errors.Is(err, unix.EIO) || !term.IsTerminal(j.fd) {
			return n, err
		}
		time.Sleep(pollInterval)
	}
}
