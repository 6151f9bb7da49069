package brokertest

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/brokersim/brokersim/internal/search/explore"
)

// A watchdog ends the wait for a run whose virtual time stands still, and explains why. It runs outside the run's bubble.
type watchdog struct {
	deadline time.Time // zero if the test has none

	mu       sync.Mutex
	run      *explore.Run
	root     int // id of the bubble's first goroutine, which outlives the story's
	story    int // id of the story's goroutine
	journals []*journal
}

// watchdogInterval is the real time between two checks of a run's progress.
var watchdogInterval = time.Second

// maxStandstill is after how many checks without progress a run counts as hanging, even though one of its goroutines
// computes or waits for real I/O.
const maxStandstill = 20

func (w *watchdog) watch(run *explore.Run) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.run, w.root = run, ownGoroutine()
}

func (w *watchdog) noteStory() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.story = ownGoroutine()
}

// add adds the journal of a cluster. It does nothing if w is nil.
func (w *watchdog) add(j *journal) {
	if w != nil {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.journals = append(w.journals, j)
	}
}

// forget drops the references to a run that has ended.
func (w *watchdog) forget() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.run, w.journals = nil, nil
}

// requireCluster fails a story that has returned without starting its cluster.
func (w *watchdog) requireCluster(run *explore.Run) {
	if len(w.hang(0).journals) == 0 {
		run.Fatalf("the story did not call Start on its Run, so no fault can reach its cluster")
	}
}

// hang returns the data for a diagnosis. It samples the stacks for about that long, unless the duration is 0.
func (w *watchdog) hang(sample time.Duration) hang {
	w.mu.Lock()
	h := hang{test: w.root, journals: slices.Clone(w.journals)}
	w.mu.Unlock()
	if sample > 0 {
		h.dumps = sampleStacks(sample)
	}
	return h
}

// where says where the story waits, and in which state its cluster is. It is called inside the bubble.
func (w *watchdog) where() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	text := ". The story is at:" + allStacks()[w.story].where()
	for _, j := range w.journals {
		text += "\nstate: " + j.state()
	}
	return text
}

func allStacks() stackDump {
	buf := make([]byte, 8<<20)
	return parseStacks(string(buf[:runtime.Stack(buf, true)]))
}

// outcome returns the run's progress and what has happened so far, if the run exists.
func (w *watchdog) outcome() (progress int64, o explore.Outcome) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.run == nil {
		return 0, o
	}
	return w.run.Progress(), w.run.Outcome()
}

// await returns the result of the run. If the run hangs, it returns what has happened so far, and a diagnosis.
func (w *watchdog) await(ended <-chan explore.Outcome) (result explore.Outcome, diagnosis string) {
	ticker := time.NewTicker(watchdogInterval)
	defer ticker.Stop()
	for last, still := int64(-1), 0; ; {
		select {
		case result = <-ended:
			return result, ""
		case <-ticker.C:
		}
		var progress int64
		if progress, result = w.outcome(); progress == last {
			still++
		} else {
			last, still = progress, 0
		}
		switch late := !w.deadline.IsZero() && time.Now().After(w.deadline); {
		case late:
			return result, w.explain("the run has not ended, and the test's deadline is near")
		case still == 0:
		case still == maxStandstill:
			return result, w.explain(fmt.Sprintf("the run has made no progress for %v", maxStandstill*watchdogInterval))
		default:
			if h := w.hang(watchdogInterval / 4); h.waitsForMutex() {
				if now, _ := w.outcome(); now == last {
					return result, h.explain("the run hangs")
				}
			}
		}
	}
}

// explain adds the likely cause to a problem of the run.
func (w *watchdog) explain(problem string) string {
	w.mu.Lock()
	run := w.run
	w.mu.Unlock()
	if run != nil {
		if loop := run.BusyLoop(); loop != "" {
			return problem + ". Likely cause: " + loop
		}
	}
	return w.hang(watchdogInterval / 4).explain(problem)
}

// waitsForMutex reports whether the story's bubble has stopped for good: in every dump, one of its goroutines waits for
// a mutex, and all the others are durably blocked or wait for a mutex too.
func (h hang) waitsForMutex() bool {
	bubble := h.bubbleOf(h.dumps[0][h.test])
	for _, dump := range h.dumps {
		waiting := false
		for _, g := range dump {
			mutex := strings.Contains(g.state, "Mutex")
			if g.bubble == bubble && !g.durable && !mutex && !g.drivesClock() {
				return false
			}
			waiting = waiting || g.bubble == bubble && mutex
		}
		if !waiting {
			return false
		}
	}
	return bubble != 0
}

func (h hang) explain(problem string) string {
	return fmt.Sprintf("%s. Likely cause: %s", problem, strings.Join(h.causes(), "\nor: "))
}
