package main

import (
	"bytes"
	"fmt"
	"io"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"github.com/brokersim/brokersim/cmd/brokersim/internal/admin"
)

// clientCommands returns the subcommands that act as Kafka clients, such as "topic", bound to the shell's cluster.
// It returns nil for a nil shell, because the control API does not offer these subcommands.
func (d *shell) clientCommands() []*cobra.Command {
	if d == nil {
		return nil
	}
	return admin.Commands(admin.Env{Cluster: d.c})
}

// clientCommand returns the client subcommand that line begins with, or nil.
func (d *shell) clientCommand(line string) *cobra.Command {
	first := (&commandParser{words: strings.Fields(strings.ToLower(line))}).peek()
	for _, cmd := range d.clientCommands() {
		if cmd.Name() == first || cmd.HasAlias(first) {
			return cmd
		}
	}
	return nil
}

// execute executes one line from standard input.
func (d *shell) execute(line string) error {
	out, errs := &lineBufferedWriter{to: d.out}, &lineBufferedWriter{to: d.errs}
	defer out.flush()
	defer errs.flush()
	cmd := d.clientCommand(line)
	if cmd != nil && len(line) >= maxLine {
		return fmt.Errorf(`a line must be shorter than %d bytes; run "brokersim %s" instead`, maxLine, cmd.Name())
	}
	words, err := splitWords(line)
	if err != nil {
		return err
	}
	if cmd == nil {
		return (&commandParser{c: d.c, out: out, shell: d, words: words}).execute()
	}
	root := &cobra.Command{SilenceErrors: true, SilenceUsage: true}
	root.AddCommand(cmd)
	root.SetIn(strings.NewReader(""))
	root.SetOut(out)
	root.SetErr(errs)
	return admin.Execute(d.ctx, root, words)
}

// A lineBufferedWriter writes only complete lines, so that no event is printed in the middle of a table row.
type lineBufferedWriter struct {
	to io.Writer

	mu      sync.Mutex
	partial []byte
}

func (w *lineBufferedWriter) Write(p []byte) (n int, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	end := bytes.LastIndexByte(p, '\n') + 1
	if end > 0 {
		_, err = w.to.Write(append(w.partial, p[:end]...))
		w.partial = nil
	}
	w.partial = append(w.partial, p[end:]...)
	return len(p), err
}

// flush terminates and writes an incomplete last line. It must not be called concurrently with Write.
func (w *lineBufferedWriter) flush() {
	if len(w.partial) > 0 {
		fmt.Fprintln(w)
	}
}
