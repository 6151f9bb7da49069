package pricing

import (
	"bufio"
	"context"
	"fmt"
	"os/exec"
	"slices"
	"strings"
)

// Command returns a program that is a process, with the brokers' addresses as its last argument. It
// asks by printing "commit?", and reads "true" or "false".
func Command(name string, args ...string) Program {
	return func(ctx context.Context, addrs []string, commit func() bool) error {
		cmd := exec.CommandContext(ctx, name, append(slices.Clip(args), strings.Join(addrs, ","))...)
		var said strings.Builder
		cmd.Stderr = &said
		answers, err := cmd.StdinPipe()
		if err != nil {
			return err
		}
		questions, err := cmd.StdoutPipe()
		if err != nil {
			return err
		}
		if err := cmd.Start(); err != nil {
			return err
		}
		for lines := bufio.NewScanner(questions); lines.Scan(); {
			if lines.Text() == "commit?" {
				fmt.Fprintln(answers, commit())
			}
		}
		_ = cmd.Wait() // any end is a failure
		return fmt.Errorf("%s: %v\n%s", name, cmd.ProcessState, &said)
	}
}
