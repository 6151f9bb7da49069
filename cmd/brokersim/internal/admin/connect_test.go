package admin

import (
	"io"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/brokertest"
)

func TestShellConfig_UndoesALockOut(t *testing.T) {
	brokertest.Virtual(t, func(t *testing.T) {
		c := startSmall(t)
		run := func(e Env, line string) error {
			root := &cobra.Command{Use: "brokersim"}
			root.AddCommand(Commands(e)...)
			root.SetOut(io.Discard)
			return Execute(t.Context(), root, strings.Fields(line))
		}
		shell, outside := Env{Cluster: c.Cluster}, Env{Dial: c.Dial}
		require.NoError(t, run(shell, "config set max.connections.per.ip=0 max.connections.per.ip.overrides=10.0.0.1:5"))
		lockedOut := []error{run(shell, "topic list"), run(outside, "topic list -b "+c.Addrs()[0])}
		require.NoError(t, run(shell, "config delete max.connections.per.ip"))
		require.NoError(t, run(shell, "topic list"))
		for _, err := range lockedOut {
			require.ErrorContains(t, err, "max.connections")
		}
	})
}
