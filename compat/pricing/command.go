package pricing

import (
	"bufio"
	"context"
	"fmt"
	"os/exec"
	"slices"
	"strings"
)

// Command returns a Program that runs a process, with the brokers' addresses as its last argument. Before it ends a
// transaction, the process must print "commit?" and read "true" or "false".
func Command(name string, args ...string) Program {
	return func(ctx context.Context, addrs []string, commit func() bool) error {
		cmd := exec.CommandContext(ctx, name, append(slices.Clip(args), strings.Join(addrs, ","))...)
		var stderr strings.Builder
		cmd.Stderr = &stderr
		stdin, err := cmd.StdinPipe()
		if err != nil {
			return err
		}
		stdout, err := cmd.StdoutPipe()
		if err != nil {
			return err
		}
		if err := cmd.Start(); err != nil {
			return err
		}
		for lines := bufio.NewScanner(stdout); lines.Scan(); {
			if lines.Text() == "commit?" {
				fmt.Fprintln(stdin, commit())
			}
		}
		_ = cmd.Wait() // any end is a failure
		return fmt.Errorf("%s: %v\n%s", name, cmd.ProcessState, &stderr)
	}
}
