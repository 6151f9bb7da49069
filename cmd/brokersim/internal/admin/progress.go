package admin

import (
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"
)

// progressInterval is the time between two progress lines. It is longer than probeTimeout, so that an unreachable
// cluster causes only the error line.
const progressInterval = 3 * time.Second

const waitingForCluster = "waiting for the cluster"

// progress periodically prints what a slow subcommand is doing. Calling stop ends its goroutine.
type progress struct {
	message atomic.Pointer[func() string]
	stop    func()
}

func startProgress(errs io.Writer) *progress {
	var reporting sync.WaitGroup
	done := make(chan struct{})
	p := &progress{stop: sync.OnceFunc(func() {
		close(done)
		reporting.Wait()
	})}
	p.setMessage(waitingForCluster)
	reporting.Go(func() {
		for waited := progressInterval; ; waited += progressInterval {
			select {
			case <-time.After(progressInterval):
				if message := (*p.message.Load())(); message != "" {
					fmt.Fprintf(errs, "%s (%s)\n", EscapeText(message), waited)
				}
			case <-done:
				return
			}
		}
	})
	return p
}

// setMessageFunc sets the function that supplies each progress line. If it returns "", no line is printed.
func (p *progress) setMessageFunc(message func() string) { p.message.Store(&message) }

func (p *progress) setMessage(message string) { p.setMessageFunc(func() string { return message }) }
