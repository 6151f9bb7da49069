package explore

import (
	"bytes"
	"strings"
	"sync"
	"unicode"
)

// maxLineLength is how many bytes a run keeps of each line that a program prints.
const maxLineLength = 1000

// An output splits what one process prints into lines, and adds them to the output of its program.
type output struct {
	program *program

	mu      sync.Mutex
	partial []byte
	last    string
}

func (o *output) write(b []byte) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for line := range bytes.Lines(b) {
		o.partial = append(o.partial, line[:min(len(line), maxLineLength-len(o.partial))]...)
		if line[len(line)-1] == '\n' {
			o.flushLocked()
		}
	}
}

// lastLine ends an unfinished line, and returns the newest one that was not empty.
func (o *output) lastLine() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.flushLocked()
	return o.last
}

func (o *output) flushLocked() {
	if line := printable(strings.TrimRight(string(o.partial), " \t\r\n")); line != "" {
		o.last = line
		o.program.output.add(o.program.run.stamp(line))
	}
	o.partial = o.partial[:0]
}

// printable removes colours from a line, and replaces the other characters that would control a terminal.
func printable(line string) string {
	var plain strings.Builder
	for {
		before, after, found := strings.Cut(line, "\x1b[")
		plain.WriteString(before)
		if !found {
			break
		}
		if line, found = strings.CutPrefix(strings.TrimLeft(after, "0123456789;"), "m"); !found {
			line = "\ufffd[" + after
		}
	}
	return strings.Map(func(r rune) rune {
		if r == '\t' || unicode.IsGraphic(r) {
			return r
		}
		return unicode.ReplacementChar
	}, plain.String())
}
