package admin

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/brokersim/brokersim/cmd/brokersim/internal/textinput"
)

// maxRecordBytes limits the size of a record, so that an input without line endings does not exhaust memory.
const maxRecordBytes = 64 << 20

// A line is the text of one record, or the error that ends the input.
type line struct {
	number int
	text   []byte
	err    error
}

// input yields the values given as arguments, or else the lines of standard input, until ctx ends. It does not wait
// for the reading goroutine, because only input unblocks a Read of a terminal.
func (c *call) input(ctx context.Context, whole bool) func(yield func(line) bool) {
	read := make(chan line, 16)
	pass := func(l line) bool {
		select {
		case read <- l:
			return true
		case <-ctx.Done():
			return false
		}
	}
	go func() {
		defer close(read)
		switch {
		case len(c.args) > 1:
			for i, value := range c.args[1:] {
				pass(line{number: i + 1, text: []byte(value)})
			}
		case whole:
			text, err := io.ReadAll(io.LimitReader(c.cmd.InOrStdin(), maxRecordBytes+1))
			if len(text) > maxRecordBytes {
				err = fmt.Errorf("the input is longer than %d MiB; split it", maxRecordBytes>>20)
			}
			pass(line{1, text, err})
		default:
			readLines(c.cmd.InOrStdin(), pass)
		}
	}()
	return func(yield func(line) bool) {
		for {
			select {
			case l, ok := <-read:
				if !ok || !yield(l) {
					return
				}
			case <-ctx.Done():
				return
			}
		}
	}
}

// readLines yields the lines of the input. Like kcat it skips empty lines.
func readLines(in io.Reader, yield func(line) bool) {
	r := textinput.NewReader(in, maxRecordBytes, textinput.MayBeData)
	for {
		text, err := r.Next()
		switch {
		case errors.Is(err, io.EOF):
			return
		case errors.Is(err, textinput.ErrTooLong):
			text, err = nil, fmt.Errorf("line %d is longer than %d MiB; split it", r.Number(), maxRecordBytes>>20)
		case errors.Is(err, textinput.ErrEncoding):
			err = fmt.Errorf("line %d: %w, or send it as one record with --whole", r.Number(), err)
		case err != nil:
			err = fmt.Errorf("read line %d: %w", r.Number(), err)
		}
		if !yield(line{r.Number(), text, err}) || err != nil {
			return
		}
	}
}
