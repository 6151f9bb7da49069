// Package textinput reads the text that users pipe into the command, as editors and shells save it:
// in UTF-8, UTF-16 or UTF-32, with or without a byte order mark, with any line ending.
//
// It never waits for input beyond the end of a line, so it also serves a pipe that stays open. Input that
// is neither UTF-16 nor UTF-32 keeps its bytes, even if they are not valid UTF-8.
package textinput

import (
	"bufio"
	"bytes"
	"errors"
	"io"
)

// ErrTooLong is returned with the beginning of a line that exceeds the limit. The next call of
// [Reader.Next] skips the rest of that line.
var ErrTooLong = errors.New("the line is too long")

// A LoneCR says what a CR means when no LF follows it.
type LoneCR bool

const (
	// EndsLine is for commands, which never contain a CR.
	EndsLine LoneCR = true
	// MayBeData is for records. A CR ends a line only if there is no LF in the input, or within the limit
	// of its first line.
	MayBeData LoneCR = false
)

// A Reader returns the lines of a text.
type Reader struct {
	source io.Reader
	text   *bufio.Reader // decodes source; nil before the first read
	limit  int

	crEnds   bool // a CR ends a line, as an LF does
	number   int  // of the line that was returned last
	skipping bool // the rest of a line that was too long is still unread
}

// NewReader returns a reader of lines of up to limit bytes. It does not read yet.
func NewReader(source io.Reader, limit int, cr LoneCR) *Reader {
	return &Reader{source: source, limit: limit, crEnds: cr == EndsLine}
}

// Number returns the number of the line that the last call of Next has read, or has failed to read.
func (r *Reader) Number() int { return r.number }

// Next returns the next line that is not empty, without its line ending, or io.EOF. The caller owns the line.
func (r *Reader) Next() ([]byte, error) {
	if r.text == nil {
		r.text = decode(r.source)
	}
	for {
		line, err := r.read()
		if r.skipping {
			if r.skipping = errors.Is(err, ErrTooLong); err != nil && !r.skipping {
				return nil, err
			}
			continue
		}
		if r.number == 0 && !r.crEnds && endsLinesWithCR(line, err) {
			r.crEnds = true
			r.reread(line, err)
			continue
		}
		r.number++
		r.skipping = errors.Is(err, ErrTooLong)
		if err != nil && !r.skipping && !errors.Is(err, io.EOF) {
			return nil, err
		}
		// Files that were concatenated have a byte order mark each.
		for bytes.HasPrefix(line, utf8BOM) {
			line = line[len(utf8BOM):]
		}
		line = bytes.TrimRight(line, "\r")
		switch {
		case r.skipping:
			return line, err
		case len(line) > 0:
			return line, nil
		case err != nil:
			return nil, err
		}
	}
}

var utf8BOM = []byte("\ufeff")

// endsLinesWithCR reports whether the first read has found a CR, but no LF.
func endsLinesWithCR(first []byte, err error) bool {
	return (errors.Is(err, io.EOF) || errors.Is(err, ErrTooLong)) && bytes.IndexByte(first, '\r') >= 0
}

// reread puts back what read has returned.
func (r *Reader) reread(text []byte, err error) {
	var again io.Reader = bytes.NewReader(text)
	if !errors.Is(err, io.EOF) {
		again = io.MultiReader(again, r.text)
	}
	r.text = bufio.NewReader(again)
}

// read returns the text before the next line ending, and consumes that ending. With an error, it returns the
// text that it has consumed.
func (r *Reader) read() (line []byte, _ error) {
	for {
		if _, err := r.text.Peek(1); err != nil {
			r.text = bufio.NewReader(errorReader{err}) // a terminal reports the end of the input only once
			return line, err
		}
		buffered, _ := r.text.Peek(r.text.Buffered())
		end := bytes.IndexByte(buffered, '\n')
		if r.crEnds {
			end = bytes.IndexAny(buffered, "\r\n")
		}
		part := buffered
		if end >= 0 {
			part = buffered[:end]
		}
		line = append(line, part...)
		_, _ = r.text.Discard(len(part)) // buffered bytes cannot fail
		if len(line) > r.limit {
			return line, ErrTooLong
		}
		if end >= 0 {
			_, _ = r.text.Discard(1)
			return line, nil
		}
	}
}

// An errorReader returns the same error from every Read.
type errorReader struct{ err error }

func (r errorReader) Read([]byte) (int, error) { return 0, r.err }
