package console

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// The test runs itself as the foreground job of a terminal of its own.
func TestTheTerminalIsRestored(t *testing.T) {
	if os.Getenv("CONSOLE_JOB") != "" {
		c := Open(os.Stdin, os.Stdout)
		defer c.Close()
		c.ReadLine()
		return
	}
	for name, key := range map[string]string{"Close": "\r", "SIGQUIT": "\x1c"} {
		keys, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
		if err != nil {
			t.Skip(err)
		}
		defer keys.Close()
		require.NoError(t, unix.IoctlSetPointerInt(int(keys.Fd()), unix.TIOCSPTLCK, 0))
		n, err := unix.IoctlGetUint32(int(keys.Fd()), unix.TIOCGPTN)
		require.NoError(t, err)
		tty, err := os.OpenFile(fmt.Sprint("/dev/pts/", n), os.O_RDWR|unix.O_NOCTTY, 0)
		require.NoError(t, err)
		defer tty.Close()
		modes := func() *unix.Termios {
			m, err := unix.IoctlGetTermios(int(tty.Fd()), getModes)
			require.NoError(t, err)
			return m
		}
		before := modes()

		job := exec.CommandContext(t.Context(), os.Args[0], "-test.run="+t.Name(), "-test.timeout=1m")
		job.Env = append(os.Environ(), "CONSOLE_JOB=1", "TERM=xterm")
		job.Stdin, job.Stdout, job.SysProcAttr = tty, tty, &syscall.SysProcAttr{Setsid: true, Setctty: true}
		require.NoError(t, job.Start())
		_, err = bufio.NewReader(keys).ReadString('>')
		require.NoError(t, err)
		require.NotEqual(t, before, modes(), name)
		fmt.Fprint(keys, key)
		require.Equal(t, name == "Close", job.Wait() == nil, name)
		require.Equal(t, before, modes(), name)
	}
}
