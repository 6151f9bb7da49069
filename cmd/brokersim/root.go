package main

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/brokersim/brokersim/cmd/brokersim/internal/admin"
	"github.com/brokersim/brokersim/cmd/internal/shell"
)

const rootExamples = `  brokersim demo failover                  # shows a leader that is killed under load
  brokersim up -t orders:3:2 --control     # starts three brokers on localhost:9092 to 9094
  brokersim produce orders "one pizza"     # in a second terminal
  brokersim kill leader orders-0 for 5s
  brokersim consume orders -e
  brokersim explore --in orders --out topic:invoices -- python billing.py`

// rootCommand returns the command "brokersim" with all its subcommands.
func rootCommand() *cobra.Command {
	root := &cobra.Command{
		Use:   "brokersim",
		Short: "A whole Kafka-compatible cluster inside one process, in which you can inject faults",
	}
	start := []*cobra.Command{upCommand(), demoCommand(), lessonsCommand(), exploreCommand(), testCommand(), glossaryCommand()}
	clients := admin.Commands(admin.Env{})
	checks := []*cobra.Command{admin.Ready(), admin.SelfTest()}
	root.AddCommand(slices.Concat(start, clients, admin.ShellCommands(), checks)...)
	root.AddCommand(versionCommand(), licensesCommand())

	helpOfSubcommand := root.HelpFunc()
	root.SetHelpFunc(func(cmd *cobra.Command, args []string) {
		if cmd != root {
			helpOfSubcommand(cmd, args)
			return
		}
		w := cmd.OutOrStdout()
		fmt.Fprintf(w, "%s\n\nExamples:\n%s\n", root.Short, rootExamples)
		printCommands(w, "Start here:", start)
		printCommands(w, "Use a running cluster:", clients)
		fmt.Fprintln(w, "\nInject and end faults in a cluster that was started with \"up --control\" or \"up --page\":")
		for _, g := range shell.Groups {
			fmt.Fprintf(w, "  %-11s %s\n", g.Title+":", strings.Join(g.Names, ", "))
		}
		printCommands(w, "Check such a cluster:", checks)
		fmt.Fprintln(w, "\nOther commands: version, licenses, completion, help")
		fmt.Fprintln(w, `"brokersim COMMAND --help" explains a command and its flags.`)
	})
	return root
}

func printCommands(w io.Writer, title string, commands []*cobra.Command) {
	fmt.Fprintf(w, "\n%s\n", title)
	for _, cmd := range commands {
		fmt.Fprintf(w, "  %-11s %s\n", cmd.Name(), cmd.Short)
	}
}
