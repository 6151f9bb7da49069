package simulation

import (
	"bytes"
	"errors"
	"io"
	"runtime"
	"slices"
	"strings"
	"sync"

	"fmt"

	"github.com/brokersim/brokersim/brokertest"
)

// A recordingTB is the testing.TB that the cluster is given. It records a failure but does not
// fail the real test, which may expect the failure (in a mutation test).
type recordingTB struct {
	brokertest.TB
	errorf func(format string, args ...any)

	mu       sync.Mutex
	failed   bool
	output   bytes.Buffer
	cleanups []func()
}

func (s *recordingTB) Failed() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.failed
}

func (s *recordingTB) Cleanup(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.cleanups = append(s.cleanups, f)
}

func (s *recordingTB) Output() io.Writer { return io.Discard }

func (s *recordingTB) Logf(format string, args ...any) {
	s.mu.Lock()
	defer s.mu.Unlock()
	fmt.Fprintf(&s.output, format+"\n", args...)
}

// Fatalf notes a failure and ends the calling goroutine, as a test's does.
func (s *recordingTB) Fatalf(format string, args ...any) {
	s.mu.Lock()
	s.failed = true
	s.mu.Unlock()
	s.errorf("%w", errors.New(strings.TrimSpace(fmt.Sprintf(format, args...))))
	runtime.Goexit()
}

// isolate runs f in its own goroutine, so that f may call Fatalf, and returns when f has ended.
func (s *recordingTB) isolate(f func()) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		f()
	}()
	<-done
}

// runCleanups runs the cleanup functions, the newest first.
func (s *recordingTB) runCleanups() {
	s.mu.Lock()
	cleanups := slices.Clone(s.cleanups)
	s.mu.Unlock()
	for _, f := range slices.Backward(cleanups) {
		s.isolate(f)
	}
}
