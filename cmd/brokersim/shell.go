package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/cmd/brokersim/internal/console"
	"github.com/brokersim/brokersim/cmd/brokersim/internal/control"
	"github.com/brokersim/brokersim/cmd/brokersim/internal/output"
	"github.com/brokersim/brokersim/cmd/brokersim/internal/textinput"
)

// shellGreeting tells the user who has started a cluster that the process accepts commands.
const shellGreeting = `you can type here: "help" lists the commands, such as "kill 1", "watch", "quit"`

// maxLine is the length in bytes at which an input line is truncated. The console has the same limit.
const maxLine = 4096

// A shell reads commands from the standard input of "brokersim up", typed or piped in, and executes them.
type shell struct {
	c         *brokersim.Cluster
	ctx       context.Context
	end       context.CancelCauseFunc // the cause is a *failure if a script has failed
	read      func() (line string, err error)
	out, errs io.Writer
	console   *console.Console  // nil without a terminal
	watching  chan watchRequest // receives the requests of "watch" and "unwatch"

	exitOnEOF, exitOnError bool // the flags of those names
}

// newShell returns a shell that lasts until ctx ends or the user enters "quit". The caller must call run.
func newShell(ctx context.Context, c *brokersim.Cluster, in io.Reader, out, errs io.Writer) *shell {
	r := textinput.NewReader(in, maxLine, textinput.EndsLine)
	d := &shell{c: c, read: func() (string, error) { return readLine(r) }, watching: make(chan watchRequest)}
	d.ctx, d.end = context.WithCancelCause(ctx)
	d.out, d.errs = output.Until(d.ctx, out), output.Until(d.ctx, errs) // "quit" must not wait for a reader either
	if d.console = console.Open(in, d.out); d.console != nil {
		d.read, d.out = d.console.ReadLine, d.console
		if console.IsTerminal(errs) {
			d.errs = d.console
		}
		d.console.Pin(shellGreeting)
	}
	return d
}

// run executes commands until the shell ends, and returns when all of them have finished.
func (d *shell) run() {
	var running sync.WaitGroup
	defer running.Wait()
	running.Go(func() {
		if d.executeInput(); d.exitOnEOF {
			d.quit()
		}
	})
	d.watch()
}

func (d *shell) quit() { d.end(nil) }

// failure returns the error that has ended the shell because of --exit-on-error, or nil.
func (d *shell) failure() error {
	if f, ok := errors.AsType[*failure](context.Cause(d.ctx)); ok {
		return f
	}
	return nil
}

// close ends the shell, and restores the terminal without waiting for commands that are still running.
func (d *shell) close() {
	d.quit()
	if d.console != nil {
		d.console.Pin("")
		d.console.Close()
	}
}

var errNoShell = errors.New(`this command works only on the standard input of "brokersim up"`)

func quit(p *commandParser) error {
	if p.shell == nil {
		return errNoShell
	}
	return withoutArgs(func(p *commandParser) { p.shell.quit() })(p)
}

// An inputLine is a line, or the error that ends the input.
type inputLine struct {
	text string
	err  error
}

// readInBackground sends each input line to the returned channel, until the input or ctx ends. The caller cannot
// wait for the goroutine, because only input unblocks a Read of a terminal. The goroutine therefore only reads
// and never touches the cluster. It ends with the process at the latest.
func readInBackground(ctx context.Context, next func() (string, error)) <-chan inputLine {
	read := make(chan inputLine)
	go func() {
		for line := (inputLine{}); line.err == nil; {
			line.text, line.err = next()
			select {
			case read <- line:
			case <-ctx.Done():
				return
			}
		}
	}()
	return read
}

// readLine returns the next line. It cuts off one that is too long, as the console does.
func readLine(r *textinput.Reader) (string, error) {
	line, err := r.Next()
	if errors.Is(err, textinput.ErrTooLong) {
		err = nil
	}
	return string(line), err
}

// maxWaitForCommand is how long the shell waits for a command before it starts the next one concurrently. The wait
// is limited because a "stop" may need a coordinator that only a later command starts. It is not zero because
// a normal "stop" may take a heartbeat or two, and a "start" that follows must not overtake it.
const maxWaitForCommand = time.Second

// executeInput executes the input lines in order, until the input or the shell ends. It returns when all commands
// have finished.
func (d *shell) executeInput() {
	var running sync.WaitGroup
	defer running.Wait()
	for typed := readInBackground(d.ctx, d.read); ; {
		select {
		case next := <-typed:
			if errors.Is(next.err, textinput.ErrEncoding) {
				d.report("the input", fmt.Errorf("no more commands will be read: %w", next.err))
			}
			if next.err != nil || d.ctx.Err() != nil {
				return
			}
			line := next.text
			done := make(chan struct{})
			running.Go(func() {
				defer close(done)
				if err := d.execute(line); err != nil && d.ctx.Err() == nil {
					d.report(fmt.Sprintf("%.60q", control.Command{Line: line}), err)
				}
			})
			if d.console == nil && d.holdsUpScript(line) {
				<-done
			}
			select {
			case <-done:
			case <-time.After(maxWaitForCommand):
			}
		case <-d.ctx.Done():
			return
		}
	}
}

// holdsUpScript reports whether the next line of a script must wait for this one, however long it takes. A "consume"
// depends on the "produce" before it. All these commands have their own timeout.
func (d *shell) holdsUpScript(line string) bool {
	name := strings.ToLower(firstWord(line))
	return name == "wait" || name == "sleep" || clientCommand(d.c, name) != nil
}

func firstWord(line string) string { return (&commandParser{words: strings.Fields(line)}).peek() }

// report prints an error, or with --exit-on-error ends the shell with it. source names what has failed.
func (d *shell) report(source string, err error) {
	if d.exitOnError {
		d.end(&failure{fmt.Errorf("%s failed: %w", source, err)})
	} else {
		printError(d.errs, err)
	}
}

// execute executes one line from standard input.
func (d *shell) execute(line string) error {
	if cmd := clientCommand(d.c, firstWord(line)); cmd != nil && len(line) >= maxLine {
		return fmt.Errorf(`a line must be shorter than %d bytes; run "brokersim %s" instead`, maxLine, cmd.Name())
	}
	out := &lineBufferedWriter{to: d.out}
	defer out.flush()
	return (&commandParser{ctx: d.ctx, c: d.c, out: out, shell: d}).executeLine(line)
}
