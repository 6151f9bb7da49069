// Brokersim runs a whole cluster in one process for clients outside it.
//
//	brokersim up                       three coordinator (Kafka's controller) nodes, three brokers on 127.0.0.1:9092..9094
//	brokersim up -n 5 -t orders:3:2    five brokers and a topic
//	brokersim up --data-dir ./data     a cluster whose data survives the process
//	brokersim topic list               one of the subcommands for a running cluster; see docs/cli.md
//	brokersim explore --in T -- CMD    the fault search for any program; see docs/explore.md
//	brokersim test ./...               go test with exact replay; see docs/exact-replay.md
//
// While a cluster is up, shell commands such as "kill 2" on standard input inject faults.
//
// Exit status: 0 on success, 1 if the cluster or a subcommand failed, 2 if the
// command line is wrong or the cluster could not be started as requested.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/brokersim/brokersim/cmd/brokersim/internal/admin"
	"github.com/brokersim/brokersim/cmd/brokersim/internal/output"
	"github.com/brokersim/brokersim/internal/base/fold"
)

func main() {
	os.Exit(run(os.Args[1:], os.Stdin, os.Stdout, os.Stderr))
}

// run executes one command line, until it is done or a signal ends it.
func run(args []string, in io.Reader, out, errs io.Writer) int {
	ctx, stop := untilSignal()
	defer stop()
	return execute(ctx, args, in, output.Until(ctx, out), output.Until(ctx, errs))
}

func execute(ctx context.Context, args []string, in io.Reader, out, errs io.Writer) int {
	root := &cobra.Command{
		Use:   "brokersim",
		Short: "A whole Kafka-compatible cluster inside one process",
	}
	add := func(title string, commands ...*cobra.Command) {
		root.AddGroup(&cobra.Group{ID: title, Title: title})
		for _, cmd := range commands {
			cmd.GroupID = title
			root.AddCommand(cmd)
		}
	}
	var faults []*cobra.Command
	for _, v := range clusterCommands() {
		faults = append(faults, asSubcommand(v))
	}
	add("Start here:", upCommand(), demoCommand(), exploreCommand(), testCommand(), glossaryCommand(), versionCommand(), licensesCommand())
	add("Use a running cluster:", admin.Commands(admin.Env{})...)
	add(`Inject and remove faults in a cluster that was started with "up --control" or "up --page":`, append(faults, admin.Ready(), admin.SelfTest())...)
	root.SetIn(in)
	root.SetOut(out)
	root.SetErr(errs)
	if len(args) > 0 && strings.EqualFold(args[0], "--version") {
		args = append([]string{"version"}, args[1:]...)
	}
	err := admin.Execute(ctx, root, args)
	if err == nil {
		return 0
	}
	printError(errs, err)
	if errors.As(err, new(*failure)) || errors.As(err, new(admin.Failure)) {
		return 1
	}
	return 2
}

// asSubcommand wraps a shell command of "brokersim up" as a subcommand that can be run from another terminal.
func asSubcommand(v shellCommand) *cobra.Command {
	cmd := admin.ShellCommand(v.usage(), strings.ToUpper(v.summary[:1])+v.summary[1:])
	cmd.Long = cmd.Short
	for _, l := range legend {
		if strings.Contains(v.params, l[0]) {
			cmd.Long += "\n\n" + fold.Text(l[0]+": "+l[1], fold.Columns)
		}
	}
	return cmd
}

// printError prints an error as one line.
func printError(errs io.Writer, err error) {
	message := strings.TrimPrefix(err.Error(), "brokersim: ") // the library's errors have this prefix, too
	fmt.Fprintf(errs, "brokersim: %s\n", admin.EscapeText(strings.ReplaceAll(message, "\n", "; ")))
}

// printWarning prints a warning as one line.
func printWarning(errs io.Writer, format string, args ...any) {
	printError(errs, fmt.Errorf("warning: "+format, args...))
}

// A failure is an error that occurred after the cluster had started. The other
// errors of up say that the cluster could not be started as asked.
type failure struct{ error }

func (f *failure) Unwrap() error { return f.error }
