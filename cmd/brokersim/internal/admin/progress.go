package admin

import (
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"
)

// beat is the time between two lines of progress. It is longer than firstAnswer, so that a cluster that
// is not there gets one line.
const beat = 3 * time.Second

const waitingForCluster = "waiting for the cluster"

// progress says what a verb that takes long is doing. Its goroutine ends with stop.
type progress struct {
	doing atomic.Pointer[func() string]
	stop  func()
}

func startProgress(errs io.Writer) *progress {
	var telling sync.WaitGroup
	done := make(chan struct{})
	p := &progress{stop: sync.OnceFunc(func() {
		close(done)
		telling.Wait()
	})}
	p.say(waitingForCluster)
	telling.Go(func() {
		for waited := beat; ; waited += beat {
			select {
			case <-time.After(beat):
				if doing := (*p.doing.Load())(); doing != "" {
					fmt.Fprintf(errs, "%s (%s)\n", Text(doing), waited)
				}
			case <-done:
				return
			}
		}
	})
	return p
}

// follow has doing called at each beat. If it returns "", nothing is said.
func (p *progress) follow(doing func() string) { p.doing.Store(&doing) }

func (p *progress) say(doing string) { p.follow(func() string { return doing }) }
