package explore

import (
	"os"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

const subreaperVariable = "EXEC_AS_SUBREAPER"

// With that variable, this binary becomes the command that it names. A subreaper inherits orphans like PID 1, and
// needs no privileges.
func init() {
	const setChildSubreaper = 36
	if path := os.Getenv(subreaperVariable); path != "" {
		check(os.Unsetenv(subreaperVariable))
		if _, _, errno := syscall.Syscall(syscall.SYS_PRCTL, setChildSubreaper, 1, 0); errno != 0 {
			check(errno)
		}
		check(syscall.Exec(path, os.Args, os.Environ()))
	}
}

// The program waits until its orphan is gone, and a zombie would stay until the start timeout.
func TestASearchThatInheritsOrphans_ReapsThem(t *testing.T) {
	t.Parallel()
	const script = `orphan=$(sleep 600 >/dev/null & echo $!); kill $orphan; while test -e /proc/$orphan; do :; done; exit 3`
	s := newSearch(t, "--start-timeout", "20s", "--", "sh", "-c", script)
	s.Path, s.Env = self, append(s.Env, subreaperVariable+"="+binary)
	require.Contains(t, s.report(t, "error").Summary, "exit status 3")
}
