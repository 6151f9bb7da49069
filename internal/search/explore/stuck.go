package explore

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"reflect"
	"runtime"
	"runtime/pprof"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"
)

// This file finds out where the goroutines of a program wait. They inherit a label of the profiler from the first one, so
// that works without the overlay too.

const (
	module     = "github.com/brokersim/brokersim"
	ownPackage = module + "/internal/search/explore."

	processLabel = "brokersim.process"
)

// processNumbers numbers the processes of all runs, because goroutines of earlier runs may remain.
var processNumbers atomic.Int64

// label marks the calling goroutine, and those that it starts, as the process's.
func (p *Process) label() {
	pprof.SetGoroutineLabels(pprof.WithLabels(context.Background(), pprof.Labels(processLabel, fmt.Sprint(p.number))))
}

// looksStuck reports whether a failure at this time may come from a program that has stopped working: no program has worked
// for a while, or the story has waited long after the last fault. The caller holds r.mu.
func (r *Run) looksStuck() bool {
	return r.cluster != nil && !r.ending && r.inForce == 0 &&
		(time.Since(later(r.began, r.lastWork)) >= 30*time.Second || time.Since(later(r.began, r.faultEnded)) >= time.Minute)
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// noteWaits records where the goroutines of each running program wait.
func (r *Run) noteWaits() {
	var profile strings.Builder
	_ = pprof.Lookup("goroutine").WriteTo(&profile, 1) // a Builder does not fail
	for _, p := range r.allPrograms() {
		if process := p.running(); process != nil {
			waits := waitsIn(profile.String(), process.number)
			p.mu.Lock()
			p.waits = waits
			p.mu.Unlock()
		}
	}
}

// A Wait is a place where goroutines of a program wait.
type Wait struct {
	Text string // the number of goroutines and their state, and then the calls, each on a line of its own
	// Rank is higher for a likelier cause of a stall. It is 0 for goroutines that are idle in a library.
	Rank int
}

// A call is one frame of a stack.
type call struct{ function, place string }

func (c call) String() string { return path.Base(c.function) + "  " + path.Base(c.place) }

// waitsIn returns the waits of a process in a goroutine profile, the likeliest cause first.
func waitsIn(profile string, process int64) (waits []Wait) {
	label := fmt.Sprintf("%q:%q", processLabel, fmt.Sprint(process))
	for entry := range strings.SplitSeq(profile, "\n\n") {
		if strings.HasPrefix(entry, "goroutine profile:") {
			_, entry, _ = strings.Cut(entry, "\n")
		}
		header, rest, _ := strings.Cut(entry, "\n") // as in "2 @ 0x47c1ce 0x41b2f5"
		if labels, _, _ := strings.Cut(rest, "\n"); !strings.Contains(labels, label) {
			continue
		}
		count, addresses, _ := strings.Cut(header, " @ ")
		if w, ok := describeWait(count, callsAt(addresses)); ok {
			waits = append(waits, w)
		}
	}
	slices.SortFunc(waits, func(a, b Wait) int { return cmp.Or(b.Rank-a.Rank, cmp.Compare(a.Text, b.Text)) })
	return waits
}

func callsAt(addresses string) (calls []call) {
	var pcs []uintptr
	for word := range strings.FieldsSeq(addresses) {
		pc, _ := strconv.ParseUint(word, 0, 64)
		pcs = append(pcs, uintptr(pc))
	}
	for frames, more := runtime.CallersFrames(pcs), len(pcs) > 0; more; {
		var f runtime.Frame
		f, more = frames.Next()
		calls = append(calls, call{f.Function, fmt.Sprintf("%s:%d", f.File, f.Line)})
	}
	return calls
}

// waitStates names a goroutine's state after the function that it is in. The first ones rarely last long in a healthy program.
var waitStates = []struct {
	function, state string
	unusual         bool
}{
	{"runtime.(*exactBubble).interrupt", "polling", true},
	{"sync.(*Mutex).Lock", "locking a mutex", true},
	{"sync.(*RWMutex).", "locking a mutex", true},
	{"runtime.chansend", "sending to a channel", true},
	{ownPackage + "(*conn).Read", "reading from a connection", false},
	{ownPackage + "(*listener).Accept", "accepting connections", false},
	{"sync.(*WaitGroup).Wait", "waiting for a WaitGroup", false},
	{"sync.(*Cond).Wait", "waiting for a Cond", false},
	{"runtime.chanrecv", "receiving from a channel", false},
	{"runtime.selectgo", "in a select", false},
	{"time.Sleep", "sleeping", false},
}

// describeWait returns false for a goroutine of the simulation, which a call of the program has started.
func describeWait(count string, calls []call) (w Wait, ok bool) {
	state := "waiting"
	for _, s := range waitStates {
		if slices.ContainsFunc(calls, func(c call) bool { return strings.HasPrefix(c.function, s.function) }) {
			if state = s.state; s.unusual {
				w.Rank = 2
			}
			break
		}
	}
	calls = slices.DeleteFunc(calls, call.isMachinery)
	if slices.ContainsFunc(calls, call.isUsers) {
		w.Rank++
	}
	lines := []string{count + " goroutines " + state}
	if count == "1" {
		lines[0] = "1 goroutine " + state
	}
	const each = 3
	for i, c := range calls {
		switch {
		case i < each || i >= len(calls)-each || c.isUsers():
			lines = append(lines, "\t"+c.String())
		case lines[len(lines)-1] != "\t...":
			lines = append(lines, "\t...")
		}
	}
	w.Text = strings.Join(lines, "\n")
	return w, len(calls) > 0
}

// isMachinery reports whether the call belongs to Go's runtime or to the simulation.
func (c call) isMachinery() bool {
	return !strings.Contains(c.place, "_test.go:") && slices.ContainsFunc(
		[]string{"runtime.", "internal/", "sync.", "time.Sleep", module + ".", module + "/internal/", module + "/brokertest."},
		func(prefix string) bool { return strings.HasPrefix(c.function, prefix) })
}

// isUsers reports whether the call is neither in the standard library nor in a module that the go command has downloaded.
func (c call) isUsers() bool {
	library := runtime.FuncForPC(reflect.ValueOf(strings.ToUpper).Pointer())
	file, _ := library.FileLine(library.Entry())
	root := strings.TrimSuffix(file, "strings/strings.go") // empty under -trimpath, where only a module's path has a dot
	first, _, _ := strings.Cut(c.place, "/")
	standard := strings.HasPrefix(c.place, root) && !strings.Contains(first, ".")
	return !standard && !strings.Contains(c.place, "@v") && !strings.Contains(c.place, "/vendor/")
}
