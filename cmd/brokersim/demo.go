package main

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/brokersim/brokersim/cmd/brokersim/internal/output"
	"github.com/brokersim/brokersim/cmd/internal/shell"
	"github.com/brokersim/brokersim/examples"
	"github.com/brokersim/brokersim/internal/base/fold"
	"github.com/brokersim/brokersim/internal/base/nearest"
)

func demoCommand() *cobra.Command {
	var show examples.Show
	cmd := &cobra.Command{
		Use:   "demo [NAME]",
		Short: "List the examples, or run one",
		Long: `Run an example on a cluster of its own. --step and --slow delay only the output. The cluster
keeps its speed, so the times and verdicts stay valid however long you pause.

` + demos(),
		Example: `  brokersim demo failover
  brokersim demo unclean --step --slow
  brokersim demo acks --page acks.html`,
		RunE: func(cmd *cobra.Command, args []string) error {
			show.In, show.Out, show.Aside = cmd.InOrStdin(), cmd.OutOrStdout(), cmd.ErrOrStderr()
			if len(args) == 0 {
				fmt.Fprintf(show.Out, "%s\n\nRun one: brokersim demo %s [--step] [--slow]\n", demos(), examples.All[0].Name)
				return nil
			}
			if f := cmd.Flag("page"); f.Changed && (f.Value.String() == "" || strings.HasPrefix(f.Value.String(), "--")) {
				return errors.New("--page needs the name of a file, as in --page example.html")
			}
			e, err := example(strings.Join(args, " "))
			if err != nil {
				return err
			}
			if err := output.IgnoreClosedPipe(show.Play(cmd.Context(), e)); err != nil && cmd.Context().Err() == nil {
				return &failure{fmt.Errorf("%s: %w", e.Name, err)}
			}
			return nil
		},
	}
	cmd.Flags().AddGoFlagSet(show.Flags())
	return cmd
}

func demos() string {
	var rows []string
	for _, e := range examples.All {
		rows = append(rows, fmt.Sprintf("%-17s  %s", e.Name, e.Shows))
	}
	return fold.Text(strings.Join(rows, "\n"), fold.Columns)
}

func example(name string) (examples.Example, error) {
	var names []string
	for _, e := range examples.All {
		if strings.EqualFold(e.Name, shell.ResolveControllerAlias(strings.Join(strings.Fields(name), "-"))) {
			return e, nil
		}
		names = append(names, e.Name)
	}
	return examples.Example{}, fmt.Errorf(`there is no demo %.40q; "brokersim demo" lists them%s`, name, nearest.Hint(name, names))
}
