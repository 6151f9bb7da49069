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
	"slices"
	"strings"

	"github.com/brokersim/brokersim/cmd/brokersim/internal/admin"
	"github.com/brokersim/brokersim/cmd/brokersim/internal/output"
)

func main() {
	if slices.Contains(os.Args[1:], "explore") { // its faults leave orphans
		if status, ran := runAsInit(); ran {
			os.Exit(status)
		}
	}
	os.Exit(run(os.Args[1:], os.Stdin, os.Stdout, os.Stderr))
}

// run executes one command line, until it is done or a signal ends it.
func run(args []string, in io.Reader, out, errs io.Writer) int {
	ctx, stop := untilSignal()
	defer stop()
	return execute(ctx, args, in, output.Until(ctx, out), output.Until(ctx, errs))
}

func execute(ctx context.Context, args []string, in io.Reader, out, errs io.Writer) int {
	root := rootCommand()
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
	admin.PrintError(errs, err)
	if errors.As(err, new(*failure)) || errors.As(err, new(admin.Failure)) {
		return 1
	}
	return 2
}

// printWarning prints a warning as one line.
func printWarning(errs io.Writer, format string, args ...any) {
	admin.PrintError(errs, fmt.Errorf("warning: "+format, args...))
}

// A failure is an error that occurred after the cluster had started. The other
// errors of up say that the cluster could not be started as asked.
type failure struct{ error }

func (f *failure) Unwrap() error { return f.error }
