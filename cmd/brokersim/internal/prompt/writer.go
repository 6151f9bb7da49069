package prompt

import (
	"bytes"
	"fmt"
	"io"
	"sync"
)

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
