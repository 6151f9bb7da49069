package admin

import (
	"context"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/cmd/internal/shell"
)

// ForShell returns the subcommands that act as Kafka clients, for the shell of a cluster.
func ForShell(c *brokersim.Cluster) (all []shell.Subcommand) {
	for i, cmd := range Commands(Env{Cluster: c}) {
		all = append(all, shell.Subcommand{
			Name: cmd.Name(), Aliases: cmd.Aliases, Summary: strings.ToLower(cmd.Short[:1]) + cmd.Short[1:],
			Run: func(ctx context.Context, words []string, out, errs io.Writer) error {
				root := &cobra.Command{}
				root.AddCommand(Commands(Env{Cluster: c})[i]) // a new one, because it stores the values of its flags
				root.SetIn(strings.NewReader(""))
				root.SetOut(out)
				root.SetErr(errs)
				return Execute(ctx, root, words)
			},
		})
	}
	return all
}
