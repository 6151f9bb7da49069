package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/cmd/brokersim/internal/console"
	"github.com/brokersim/brokersim/cmd/brokersim/internal/output"
	"github.com/brokersim/brokersim/cmd/brokersim/internal/textinput"
)

// invitation tells whoever has started a cluster that it listens.
const invitation = `you can type here: "help" lists the lines, such as "kill 1", "watch", "quit"`

// maxLine is where a line is cut off, by the console, too.
const maxLine = 4096

// A desk is where a person or a program sits before "brokersim up": its standard input and output.
type desk struct {
	c         *brokersim.Cluster
	ctx       context.Context
	quit      context.CancelFunc
	read      func() (line string, err error)
	out, errs io.Writer
	console   *console.Console // nil without a terminal
	watching  chan watched     // what the line "watch" asks for
}

// newDesk returns a desk that lasts until ctx ends or somebody quits. The caller must run it.
func newDesk(ctx context.Context, c *brokersim.Cluster, in io.Reader, out, errs io.Writer) *desk {
	r := textinput.NewReader(in, maxLine, textinput.EndsLine)
	d := &desk{c: c, read: func() (string, error) { return readLine(r) }, watching: make(chan watched)}
	d.ctx, d.quit = context.WithCancel(ctx)
	d.out, d.errs = output.Until(d.ctx, out), output.Until(d.ctx, errs) // "quit" must not wait for a reader either
	if d.console = console.Open(in, d.out); d.console != nil {
		d.read, d.out = d.console.ReadLine, d.console
		if console.IsTerminal(errs) {
			d.errs = d.console
		}
		d.console.Pin(invitation)
	}
	return d
}

// run serves the desk to its end, and returns when all lines are done.
func (d *desk) run() {
	var obeying sync.WaitGroup
	defer obeying.Wait()
	obeying.Go(d.obey)
	d.watch()
}

// close ends the desk, and restores the terminal without waiting for any line.
func (d *desk) close() {
	d.quit()
	if d.console != nil {
		d.console.Pin("")
		d.console.Close()
	}
}

var errNoDesk = errors.New(`this line works only on the standard input of "brokersim up"`)

func quit(p *phrase) error {
	if p.desk == nil {
		return errNoDesk
	}
	return alone(func(p *phrase) { p.desk.quit() })(p)
}

// An inputLine is a line, or the error that ends the input.
type inputLine struct {
	text string
	err  error
}

// lines passes on one line after the other, until the input or ctx ends. Its goroutine has no owner that
// waits for it: nothing but input ends a Read of a terminal. So it only reads. It never touches the
// cluster, and ends at the latest with the process.
func lines(ctx context.Context, next func() (string, error)) <-chan inputLine {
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

// turn is how long a line has before the next one is carried out beside it. A broker that stops may
// wait for a coordinator that only a later line starts. One that has its coordinator may still need
// a heartbeat or two, and the "start" after it must not overtake it.
const turn = time.Second

// obey carries out one line after the other, until there are no more or the desk ends. It returns when
// all of them are done.
func (d *desk) obey() {
	var underWay sync.WaitGroup
	defer underWay.Wait()
	for typed := lines(d.ctx, d.read); ; {
		select {
		case next := <-typed:
			if errors.Is(next.err, textinput.ErrEncoding) {
				complain(d.errs, fmt.Errorf("no further line is read: %w", next.err))
			}
			if next.err != nil || d.ctx.Err() != nil {
				return
			}
			line := next.text
			done := make(chan struct{})
			underWay.Go(func() {
				defer close(done)
				if err := d.carryOut(line); err != nil && d.ctx.Err() == nil {
					complain(d.errs, err)
				}
			})
			if d.console == nil && d.command(line) != nil {
				<-done // a script's "consume" counts on its "produce", and a client gives up by itself
			}
			select {
			case <-done:
			case <-time.After(turn):
			}
		case <-d.ctx.Done():
			return
		}
	}
}
