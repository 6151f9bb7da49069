// Package output lets the command end and clean up whatever happens to its standard output and error: the
// reader of a pipe may stop reading, or go away.
package output

import (
	"bytes"
	"context"
	"errors"
	"io"
	"runtime"
	"syscall"
	"time"
)

// gracePeriod is how long all writes together may still block after the context has ended.
const gracePeriod = time.Second

// ErrAbandoned is returned for a write that the reader did not take in time after the context had ended.
var ErrAbandoned = errors.New("the output is not being read")

// A Writer is safe for concurrent use.
type Writer struct {
	ctx  context.Context
	to   io.Writer
	lock chan struct{} // a one-slot lock, since it is held during a write
	left time.Duration // the remaining grace period
}

// Until returns a writer that blocks as to does until ctx ends, and for one second at most afterwards.
func Until(ctx context.Context, to io.Writer) *Writer {
	return &Writer{ctx: ctx, to: to, lock: make(chan struct{}, 1), left: gracePeriod}
}

// Write writes from a goroutine, because nothing interrupts a write to a full pipe or a stopped terminal. If Write
// gives up, that one goroutine lasts until the reader reads or the process ends, and all later writes fail.
func (w *Writer) Write(p []byte) (int, error) {
	w.lock <- struct{}{}
	defer func() { <-w.lock }()
	if w.left <= 0 {
		return 0, ErrAbandoned
	}
	var n int
	var err error
	done, text := make(chan struct{}), bytes.Clone(p)
	go func() {
		defer close(done)
		n, err = w.to.Write(text)
	}()
	select {
	case <-done:
		return n, err
	case <-w.ctx.Done():
	}
	began := time.Now()
	select {
	case <-done:
		w.left -= time.Since(began)
		return n, err
	case <-time.After(w.left):
		w.left = 0
		return 0, ErrAbandoned
	}
}

// Unwrap returns the underlying writer, so that a caller can check whether it is a terminal.
func (w *Writer) Unwrap() io.Writer { return w.to }

// IgnoreClosedPipe returns the error of a write, or nil if it only means that the reader wants no more, as after "| head".
func IgnoreClosedPipe(err error) error {
	const errorBrokenPipe, errorNoData = syscall.Errno(109), syscall.Errno(232) // Windows' numbers
	onWindows := runtime.GOOS == "windows" && (errors.Is(err, errorBrokenPipe) || errors.Is(err, errorNoData))
	if onWindows || errors.Is(err, syscall.EPIPE) || errors.Is(err, ErrAbandoned) {
		return nil
	}
	return err
}
