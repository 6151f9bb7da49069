package admin

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
)

// longest limits a record, so that an input without line ends does not fill the memory.
const longest = 64 << 20

// A line is the text of one record, or the error that ends the input.
type line struct {
	number int
	text   []byte
	err    error
}

// input yields the values among the arguments, or else the standard input, until ctx ends. Nobody waits
// for the goroutine that reads, since nothing but input ends a Read of a terminal.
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
			text, err := io.ReadAll(io.LimitReader(c.cmd.InOrStdin(), longest+1))
			if len(text) > longest {
				err = fmt.Errorf("the input is longer than %d MiB; split it", longest>>20)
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

// readLines reads text as editors save it: with LF or CRLF, with a byte order mark and a last line end
// or without. Like kcat it skips empty lines.
func readLines(in io.Reader, yield func(line) bool) {
	s := bufio.NewScanner(in)
	s.Buffer(nil, longest)
	n := 1
	for ; s.Scan(); n++ {
		text := s.Bytes()
		if n == 1 {
			if err := foreign(text); err != nil {
				yield(line{err: fmt.Errorf("%w; save it as UTF-8 with LF, or send it as one record with --whole", err)})
				return
			}
			text = bytes.TrimPrefix(text, []byte("\ufeff"))
		}
		if len(text) > 0 && !yield(line{number: n, text: bytes.Clone(text)}) {
			return
		}
	}
	if err := s.Err(); errors.Is(err, bufio.ErrTooLong) {
		yield(line{err: fmt.Errorf("line %d is longer than %d MiB; split it", n, longest>>20)})
	} else if err != nil {
		yield(line{err: fmt.Errorf("read line %d: %w", n, err)})
	}
}

// foreign tells by the first line that cutting the input at LF would misread it.
func foreign(first []byte) error {
	switch {
	case bytes.HasPrefix(first, []byte("\xff\xfe")), bytes.HasPrefix(first, []byte("\xfe\xff")):
		return errors.New("the input is UTF-16")
	case bytes.ContainsRune(first, '\r'):
		return errors.New("the input ends its lines with CR alone")
	}
	return nil
}
