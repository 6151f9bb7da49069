package explore

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path"
	"reflect"
	"regexp"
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

// A stall says where the goroutines of a program wait, and what follows from that.
type stall struct {
	waits   []Wait
	likely  int    // see ProgramReport
	blocked bool   // likewise
	stopped string // see stoppedType
}

func goroutineProfile() string {
	var profile strings.Builder
	_ = pprof.Lookup("goroutine").WriteTo(&profile, 1) // a Builder does not fail
	return profile.String()
}

// noteWaits records where the goroutines of each running program wait.
func (r *Run) noteWaits() {
	ended, running := stacksIn(goroutineProfile()), map[*program][]stack{}
	programs := r.allPrograms()
	for _, p := range programs {
		if process := p.running(); process != nil {
			running[p] = ended[process.number]
			delete(ended, process.number)
			process.logWait(running[p])
		}
	}
	caughtUp := r.config.CaughtUp != nil && r.config.CaughtUp()
	for _, p := range programs {
		s := stallOf(running[p], caughtUp)
		if p.command != nil {
			s.stopped = stoppedType(running[p], slices.Concat(slices.Collect(maps.Values(ended))...))
		}
		p.mu.Lock()
		p.stall = s
		p.mu.Unlock()
	}
}

// stallOf describes the stacks of one process. If the groups have caught up, the process is probably just idle.
func stallOf(stacks []stack, caughtUp bool) (s stall) {
	for _, one := range stacks {
		s.waits = append(s.waits, one.describe())
	}
	slices.SortFunc(s.waits, func(a, b Wait) int { return cmp.Or(b.Rank-a.Rank, cmp.Compare(a.Text, b.Text)) })
	if len(s.waits) == 0 {
		return s
	}
	least := min(1, s.waits[0].Rank)
	if caughtUp {
		least = unusualRank
	}
	for s.likely < len(s.waits) && s.waits[s.likely].Rank >= least {
		s.likely++
	}
	mayConnect := func(one stack) bool { return !one.calls[0].isUsers() || one.state == sleeping }
	s.blocked = s.waits[0].Rank >= unusualRank || !slices.ContainsFunc(stacks, mayConnect)
	return s
}

// stoppedType returns a type in whose method a process waits, although only processes that have ended have started goroutines in its
// methods. The process then probably uses their value, such as the connection pool of kafka-go's DefaultTransport. It returns ""
// if there is no such type.
func stoppedType(own, ended []stack) (found string) {
	served := map[string]bool{}
	for _, s := range ended {
		served[s.servedType()] = true
	}
	delete(served, "")
	for _, s := range own {
		delete(served, s.servedType())
	}
	for _, s := range own {
		if s.state == accepting || s.state == readingConn { // an idle server or connection needs no other goroutine
			continue
		}
		for _, c := range s.calls {
			if name := c.receiver(); served[name] {
				found = max(found, name) // the order of the stacks depends on their addresses
			}
		}
	}
	return found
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

// receiver returns the type of a method with a pointer receiver, as in "kafka-go.connPool", or "" for another function.
func (c call) receiver() string {
	pkg, rest, isMethod := strings.Cut(path.Base(c.function), ".(*")
	if !isMethod {
		return ""
	}
	name, _, _ := strings.Cut(rest, ")")
	return pkg + "." + name
}

// A stack is a place where some goroutines wait.
type stack struct {
	count    string
	state    string
	unusual  bool
	triggers bool   // the goroutine has reached the trigger of a fault
	calls    []call // without the machinery, the innermost first; at least one
}

// servedType returns the type whose method the goroutines were started to run, or "" if there is none.
func (s stack) servedType() string {
	for _, c := range slices.Backward(s.calls) {
		if c.receiver() != "" || c.isUsers() {
			return c.receiver()
		}
	}
	return ""
}

var labelPattern = regexp.MustCompile(`"` + regexp.QuoteMeta(processLabel) + `":"(\d+)"`)

// stacksIn returns the stacks in a goroutine profile, by the number of their process.
func stacksIn(profile string) map[int64][]stack {
	stacks := map[int64][]stack{}
	for entry := range strings.SplitSeq(profile, "\n\n") {
		if strings.HasPrefix(entry, "goroutine profile:") {
			_, entry, _ = strings.Cut(entry, "\n")
		}
		header, rest, _ := strings.Cut(entry, "\n") // as in "2 @ 0x47c1ce 0x41b2f5"
		labels, _, _ := strings.Cut(rest, "\n")
		label := labelPattern.FindStringSubmatch(labels)
		if label == nil {
			continue
		}
		count, addresses, _ := strings.Cut(header, " @ ")
		if s, ok := newStack(count, callsAt(addresses)); ok {
			process, _ := strconv.ParseInt(label[1], 10, 64)
			stacks[process] = append(stacks[process], s)
		}
	}
	return stacks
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

const (
	sleeping    = "sleeping"
	accepting   = "accepting connections"
	readingConn = "reading from a connection"
)

// waitStates names a goroutine's state after the function that it is in. The first ones rarely last long in a healthy program.
var waitStates = []struct {
	function, state string
	unusual         bool
}{
	{"runtime.(*exactBubble).interrupt", "polling", true},
	{"sync.(*Mutex).Lock", "locking a mutex", true},
	{"sync.(*RWMutex).", "locking a mutex", true},
	{"runtime.chansend", "sending to a channel", true},
	{ownPackage + "(*conn).Read", readingConn, false},
	{ownPackage + "(*listener).Accept", accepting, false},
	{ownPackage + "pollUntil", "waiting for a file", false},
	{"sync.(*WaitGroup).Wait", "waiting for a WaitGroup", false},
	{"sync.(*Cond).Wait", "waiting for a Cond", false},
	{"runtime.chanrecv", "receiving from a channel", false},
	{"runtime.selectgo", "in a select", false},
	{"time.Sleep", sleeping, false},
}

// newStack returns false for a goroutine of the simulation, which a call of the program has started.
func newStack(count string, calls []call) (s stack, ok bool) {
	s = stack{count: count, state: "waiting"}
	for _, known := range waitStates {
		if slices.ContainsFunc(calls, func(c call) bool { return strings.HasPrefix(c.function, known.function) }) {
			s.state, s.unusual = known.state, known.unusual
			break
		}
	}
	s.triggers = slices.ContainsFunc(calls, func(c call) bool { return c.function == ownPackage+"(*Run).inject" })
	s.calls = slices.DeleteFunc(calls, call.isMachinery)
	return s, len(s.calls) > 0
}

// unusualRank is the lowest rank of a Wait in an unusual state.
const unusualRank = 2

func (s stack) describe() (w Wait) {
	if s.unusual {
		w.Rank = unusualRank
	}
	if slices.ContainsFunc(s.calls, call.isUsers) {
		w.Rank++
	}
	lines := []string{s.count + " goroutines " + s.state}
	if s.count == "1" {
		lines[0] = "1 goroutine " + s.state
	}
	const each = 3
	for i, c := range s.calls {
		switch {
		case i < each || i >= len(s.calls)-each || c.isUsers():
			lines = append(lines, "\t"+c.String())
		case lines[len(lines)-1] != "\t...":
			lines = append(lines, "\t...")
		}
	}
	w.Text = strings.Join(lines, "\n")
	return w
}

// isMachinery reports whether the call belongs to Go's runtime or to the simulation.
func (c call) isMachinery() bool {
	return !strings.Contains(c.place, "_test.go:") && slices.ContainsFunc(
		[]string{"runtime.", "internal/", "sync.", "time.Sleep", "net.(*", module + ".", module + "/internal/", module + "/brokertest."},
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
