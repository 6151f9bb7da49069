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

// glance is the time between two looks at the terminal: no signal says that a running job has come
// to the foreground.
const glance = 100 * time.Millisecond

// A job is this process as the shell sees it. It may change the terminal only in the foreground.
type job struct {
	console *Console
	tty     *os.File
	fd      int
	found   *unix.Termios // the modes to restore; nil while they are in force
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
	j.look()
	var following sync.WaitGroup
	following.Go(func() { j.follow(signals, closing) })
	j.console.close = sync.OnceFunc(func() {
		close(closing)
		following.Wait()
	})
	return j.console
}

// follow sees to it that no signal ends or stops the process before the terminal is restored.
func (j *job) follow(signals chan os.Signal, closing <-chan struct{}) {
	defer signal.Stop(signals)
	defer j.release()
	for {
		select {
		case <-closing:
			return
		case <-time.After(glance):
			j.look()
		case s := <-signals:
			switch s {
			case unix.SIGTSTP:
				j.release()
				_ = unix.Kill(os.Getpid(), unix.SIGSTOP)
			case unix.SIGCONT: // after a SIGSTOP the shell has set its own modes
				j.release()
				j.look()
			case unix.SIGHUP, unix.SIGQUIT:
				j.release()
				signal.Stop(signals)
				_ = unix.Kill(os.Getpid(), s.(unix.Signal))
				return
			}
		}
	}
}

// look takes the terminal if the job has come to the foreground, and notes its size.
func (j *job) look() {
	if width, height, err := term.GetSize(j.fd); err == nil {
		j.console.resize(width, height)
	}
	if j.inBackground() {
		j.release()
		return
	}
	if j.found != nil {
		return
	}
	found, err := unix.IoctlGetTermios(j.fd, getModes)
	if err != nil {
		return
	}
	modes := *found
	modes.Lflag &^= unix.ECHO | unix.ICANON
	modes.Cc[unix.VMIN], modes.Cc[unix.VTIME] = 1, 0
	if unix.IoctlSetTermios(j.fd, setModes, &modes) == nil {
		j.found = found
		j.console.edit(true)
	}
}

func (j *job) release() {
	if j.found == nil {
		return
	}
	j.console.edit(false)
	if !j.inBackground() { // else the shell has the terminal, with modes of its own
		_ = unix.IoctlSetTermios(j.fd, setModes, j.found) // it fails if the terminal is gone
		fmt.Fprint(j.console.screen, erase(0))
	}
	j.found = nil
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
		time.Sleep(glance)
	}
}
