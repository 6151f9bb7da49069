// Package console shares a terminal between a program that keeps writing and a person who types.
//
//	output, which scrolls
//	a panel, which is redrawn in place
//	> the line that is being typed
//
// It turns off only the terminal's echo and line editing, so Ctrl-C and Ctrl-Z stay signals, and only
// while the process is the foreground job.
package console

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"unicode/utf8"

	"golang.org/x/term"

	"github.com/brokersim/brokersim/internal/base/fold"
)

const prompt = "> "

// A Console is safe for concurrent use, with one reader of lines. It has one goroutine, which follows
// the job between foreground and background until Close.
type Console struct {
	keys   io.Reader
	screen io.Writer
	close  func()

	mu            sync.Mutex // held whenever the editor runs, except while it waits for a key
	editor        *term.Terminal
	drawn         bytes.Buffer // the editor's output, written to the screen in one piece to avoid flicker
	editing       bool         // whether the prompt and the panel are shown
	width, height int
	panel         string
	rows          int    // the number of rows between the output and the prompt
	partial       []byte // an incomplete last line of output
}

func newConsole(keys io.Reader, screen io.Writer) *Console {
	c := &Console{keys: keys, screen: screen, width: 80, height: 24}
	c.editor = term.NewTerminal(device{c}, prompt)
	return c
}

// Write appends to the output. It prints only complete lines, wrapped to the width of the terminal.
func (c *Console) Write(p []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.partial = append(c.partial, p...)
	if !bytes.ContainsRune(p, '\n') {
		return len(p), nil
	}
	end := bytes.LastIndexByte(c.partial, '\n') + 1
	text := fold.Text(string(c.partial[:end]), min(c.width, fold.Columns))
	c.partial = c.partial[end:]
	return len(p), c.drawLocked(text)
}

// Pin sets the text of the panel. Rows that do not fit the terminal are omitted.
func (c *Console) Pin(text string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.panel = text
	_ = c.drawLocked("") // if the screen has failed, the next Write reports it
}

// ReadLine waits for a line, which then moves into the output.
func (c *Console) ReadLine() (string, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	line, err := c.editor.ReadLine()
	if err != nil || !c.editing {
		return line, err
	}
	c.rows += utf8.RuneCountInString(prompt+line)/c.width + 1
	return line, c.drawLocked(prompt + line + "\n")
}

// Close leaves the terminal as it was found. Write goes on working, and Close may be called again.
func (c *Console) Close() { c.close() }

// drawLocked puts output where the panel was, and panel and prompt below it.
func (c *Console) drawLocked(output string) error {
	if !c.editing {
		_, err := io.WriteString(c.screen, output)
		return err
	}
	panel := c.panelLocked()
	fmt.Fprint(c.editor, erase(c.rows)+output+panel)
	c.rows = strings.Count(panel, "\n")
	_, err := c.drawn.WriteTo(c.screen)
	return err
}

// erase returns the escape sequence that moves the cursor up by rows and clears the screen from there down.
func erase(rows int) string { return strings.Repeat("\x1b[A", rows) + "\r\x1b[J" }

// panelLocked returns the panel, truncated so that a third of the screen remains for the output.
func (c *Console) panelLocked() string {
	if c.panel == "" {
		return ""
	}
	width := min(c.width, fold.Columns)
	rows := strings.Split(fold.Text(strings.TrimSuffix(c.panel, "\n"), width), "\n")
	if most := max(c.height*2/3, 1); len(rows) > most {
		rows = append(rows[:most-1], fold.Text(fmt.Sprintf("(%d more rows)", len(rows)-most+1), width))
	}
	return strings.Join(rows, "\n") + "\n"
}

// setEditing turns the prompt and the panel on or off. It does not erase what is already on the screen.
func (c *Console) setEditing(on bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.editing, c.rows = on, 0
	_ = c.drawLocked("")
}

func (c *Console) resize(width, height int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if width > 0 && height > 0 && (width != c.width || height != c.height) {
		c.width, c.height = width, height
		_ = c.editor.SetSize(width, height) // it writes to memory
		_ = c.drawLocked("")
	}
}

// A device is the terminal as the editor sees it. Its methods are called with the lock held.
type device struct{ c *Console }

func (d device) Write(p []byte) (int, error) {
	if d.c.editing {
		d.c.drawn.Write(p)
	}
	return len(p), nil
}

func (d device) Read(p []byte) (int, error) {
	if _, err := d.c.drawn.WriteTo(d.c.screen); err != nil {
		return 0, err
	}
	d.c.mu.Unlock()
	defer d.c.mu.Lock()
	n, err := d.c.keys.Read(p)
	const ctrlD = "\x04" // is dropped, because it would end the input permanently and leave a dead prompt
	return copy(p, bytes.ReplaceAll(p[:n], []byte(ctrlD), nil)), err
}

// IsTerminal reports whether a reader or writer is a terminal, or writes to one.
func IsTerminal(stream any) bool {
	if w, ok := stream.(interface{ Unwrap() io.Writer }); ok {
		return IsTerminal(w.Unwrap())
	}
	f, ok := stream.(*os.File)
	return ok && term.IsTerminal(int(f.Fd()))
}
