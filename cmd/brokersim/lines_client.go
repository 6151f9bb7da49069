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

// commands returns the verbs of a client, such as "topic", for the desk's cluster. The control door
// has no desk, and none of them.
func (d *desk) commands() []*cobra.Command {
	if d == nil {
		return nil
	}
	return admin.Commands(admin.Env{Cluster: d.c})
}

// command returns the one that a line begins with, or nil.
func (d *desk) command(line string) *cobra.Command {
	first := (&phrase{words: strings.Fields(strings.ToLower(line))}).peek()
	for _, cmd := range d.commands() {
		if cmd.Name() == first || cmd.HasAlias(first) {
			return cmd
		}
	}
	return nil
}

// carryOut does what a line from standard input says.
func (d *desk) carryOut(line string) error {
	out, errs := &wholeLines{to: d.out}, &wholeLines{to: d.errs}
	defer out.flush()
	defer errs.flush()
	cmd := d.command(line)
	if cmd != nil && len(line) >= maxLine {
		return fmt.Errorf(`a line must be shorter than %d bytes; run "brokersim %s" instead`, maxLine, cmd.Name())
	}
	words, err := splitWords(line)
	if err != nil {
		return err
	}
	if cmd == nil {
		return (&phrase{c: d.c, out: out, desk: d, words: words}).carryOut()
	}
	root := &cobra.Command{SilenceErrors: true, SilenceUsage: true}
	root.AddCommand(cmd)
	root.SetIn(strings.NewReader(""))
	root.SetOut(out)
	root.SetErr(errs)
	return admin.Execute(d.ctx, root, words)
}

// wholeLines passes on nothing but whole lines, so that no event lands within a row of a table.
type wholeLines struct {
	to io.Writer

	mu      sync.Mutex
	partial []byte
}

func (w *wholeLines) Write(p []byte) (n int, err error) {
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

// flush ends a line that was begun. Nobody may be writing.
func (w *wholeLines) flush() {
	if len(w.partial) > 0 {
		fmt.Fprintln(w)
	}
}
