package explore

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"reflect"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"syscall"

	"github.com/brokersim/brokersim/internal/search/exact"
)

// A Command is a program whose own main function runs as an isolated process; see brokertest.Run.Exec.
type Command struct {
	Main    func()
	Args    []string // without the program's name
	Env     []string // as in "KEY=value"
	Globals []any    // pointers to the variables of which each process gets its own copy
}

// bootstrapVariable is set in the environment of each command.
const bootstrapVariable = "KAFKA_BOOTSTRAP_SERVERS=localhost:" + kafkaPort

const needsOverlay = `Exec needs the runtime of "brokersim test": run this test with that command in place of "go test". ` +
	"If you did, update the command, or read the reason that it has printed"

// Exec starts a command as a program, and returns a channel that is closed when it has finished.
func (r *Run) Exec(name string, c Command) (done <-chan struct{}) {
	r.Helper()
	defer exact.Leave()()
	switch {
	case !r.config.Processes:
		r.failUsage(needsOverlay)
		r.FailNow()
	case !r.config.Alone:
		r.mu.Lock()
		r.outcome.NeedsProcess = true
		listeners := r.realListeners
		r.mu.Unlock()
		for _, l := range listeners { // a goroutine that waits in Accept would keep the skipped run from ending
			_ = l.Close()
		}
		r.SkipNow()
	}
	p := newProgram(r, name, func(_ context.Context, process *Process) error { return process.system.run() })
	p.command = &c
	if err := r.add(p); err != nil {
		r.Fatalf("Exec(%q): %v", name, err)
	}
	return p.done
}

// A system is the operating system of one process of a Command. The overlay calls its exported methods in the goroutines
// of that process.
type system struct {
	processNetwork
	environment

	command *Command
	status  chan error // gets the result of the process

	mu       sync.Mutex
	handlers []signalHandler
	ignored  []os.Signal
}

// A signalHandler is a channel that was passed to signal.Notify. Without a signal it gets all of them.
type signalHandler struct {
	c      chan<- os.Signal
	signal os.Signal
}

func newSystem(p *Process) *system {
	s := &system{processNetwork: processNetwork{process: p, all: true}, command: p.program.command, status: make(chan error, 1)}
	s.environment.set(slices.Concat(os.Environ(), []string{bootstrapVariable}, s.command.Env))
	return s
}

// run starts main, and returns when the process has ended.
func (s *system) run() error {
	p := s.process
	go func() {
		p.goroutines.Start()
		s.ownVariables()
		s.command.Main()
		s.Exit(0)
	}()
	for restart := p.ctx.Done(); ; restart = nil {
		select {
		case err := <-s.status:
			return err
		case <-p.gate.Done():
			return nil
		case <-restart:
			s.Signal(syscall.SIGTERM)
		}
	}
}

// ownVariables gives the process the package-level variables that the overlay does not know.
func (s *system) ownVariables() {
	for _, variable := range []any{&os.Args, &os.Stdout, &os.Stderr} {
		exact.Own(variable)
	}
	os.Args = append([]string{s.Hostname()}, s.command.Args...)
	flag.CommandLine.Init(os.Args[0], flag.ExitOnError)
	for _, variable := range s.command.Globals {
		exact.Own(variable)
		unshare(reflect.ValueOf(variable).Elem())
	}
}

// unshare replaces a map, slice or channel with a new one, because a copy of the variable would still refer to the old one.
func unshare(v reflect.Value) {
	switch kind := v.Kind(); {
	case v.IsZero():
	case kind == reflect.Map:
		clone := reflect.MakeMapWithSize(v.Type(), v.Len())
		for key, value := range v.Seq2() {
			clone.SetMapIndex(key, value)
		}
		v.Set(clone)
	case kind == reflect.Slice:
		v.Set(reflect.AppendSlice(reflect.MakeSlice(v.Type(), 0, v.Len()), v))
	case kind == reflect.Chan && v.Type().ChanDir() == reflect.BothDir:
		v.Set(reflect.MakeChan(v.Type(), v.Cap()))
	}
}

// end ends the process. If one of its own goroutines calls end, end does not return.
func (s *system) end(err error) {
	defer exact.Leave()()
	s.process.goroutines.End()
	select {
	case s.status <- err:
	default: // it has ended already
	}
}

// Exit implements os.Exit.
func (s *system) Exit(code int) {
	if code == 0 {
		s.end(nil)
	}
	s.end(exitError{status: code, lastLine: s.process.output.lastLine()})
}

// An exitError is the result of a process that has called os.Exit with an error.
type exitError struct {
	status   int
	lastLine string // of its output; it usually has the cause
}

func (e exitError) Error() string {
	if e.lastLine == "" {
		return fmt.Sprint("exit status ", e.status)
	}
	return fmt.Sprintf("exit status %d after %.200q", e.status, e.lastLine)
}

// A panicError is the result of a process that has panicked.
type panicError struct {
	message string
	bug     bool // the runtime has panicked, as for a nil pointer
}

func (e panicError) Error() string { return fmt.Sprintf("panic: %.200q", e.message) }

// Panic is called for a panic that nothing has recovered.
func (s *system) Panic(value any) {
	_, bug := value.(interface{ RuntimeError() })
	message := fmt.Sprint(value)
	s.Print(fmt.Appendf(nil, "panic: %s\n%s", message, shortStack(string(debug.Stack()))))
	s.end(panicError{message, bug})
}

// shortStack keeps the innermost calls that have led to a panic, each on one line.
func shortStack(stack string) string {
	const most = 8
	lines := strings.Split(callersOfPanic(stack), "\n")
	var short strings.Builder
	for i := 0; i+1 < len(lines) && i < 2*most && !strings.HasPrefix(lines[i], "created by ") && !strings.HasPrefix(lines[i], ownPackage); i += 2 {
		place, _, _ := strings.Cut(strings.TrimSpace(lines[i+1]), " +0x")
		fmt.Fprintf(&short, "\t%s\n", call{lines[i][:max(0, strings.LastIndex(lines[i], "("))], place})
	}
	return short.String()
}

// Print gets what the process writes to its standard output and error.
func (s *system) Print(b []byte) {
	defer exact.Leave()()
	s.process.output.write(b)
}

// Hostname implements os.Hostname.
func (s *system) Hostname() string { return s.process.program.name }

// RejectChild returns the error of os.StartProcess.
func (s *system) RejectChild(name string) error {
	defer exact.Leave()()
	s.process.program.run.Hintf("%s starts the child process %.80q, which cannot run in virtual time; "+
		"replace it with a function in the test", s.Hostname(), name)
	return &os.PathError{Op: "fork/exec", Path: name, Err: errors.ErrUnsupported}
}

// Notify implements signal.Notify.
func (s *system) Notify(c chan<- os.Signal, signals []os.Signal) {
	defer exact.Leave()()
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(signals) == 0 {
		signals = []os.Signal{nil}
	}
	for _, signal := range signals {
		if h := (signalHandler{c, signal}); !slices.Contains(s.handlers, h) {
			s.handlers = append(s.handlers, h)
		}
	}
}

// Stop implements signal.Stop.
func (s *system) Stop(c chan<- os.Signal) {
	defer exact.Leave()()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.handlers = slices.DeleteFunc(s.handlers, func(h signalHandler) bool { return h.c == c })
}

// Reset implements signal.Reset and signal.Ignore.
func (s *system) Reset(signals []os.Signal, ignore bool) {
	defer exact.Leave()()
	s.mu.Lock()
	defer s.mu.Unlock()
	named := func(signal os.Signal) bool { return len(signals) == 0 || slices.Contains(signals, signal) }
	s.handlers = slices.DeleteFunc(s.handlers, func(h signalHandler) bool { return named(h.signal) })
	s.ignored = slices.DeleteFunc(s.ignored, named)
	for _, signal := range fatalSignals {
		if ignore && named(signal) {
			s.ignored = append(s.ignored, signal)
		}
	}
}

// fatalSignals end a Go program that neither handles nor ignores them.
var fatalSignals = []os.Signal{syscall.SIGTERM, syscall.SIGINT, syscall.SIGQUIT}

// Signal sends a signal to the process.
func (s *system) Signal(signal os.Signal) {
	defer exact.Leave()()
	s.mu.Lock()
	defer s.mu.Unlock()
	handled := slices.Contains(s.ignored, signal)
	for _, h := range s.handlers {
		if signal != os.Kill && (h.signal == signal || h.signal == nil) {
			handled = true
			select {
			case h.c <- signal:
			default:
			}
		}
	}
	if signal == os.Kill || !handled && slices.Contains(fatalSignals, signal) {
		s.end(fmt.Errorf("signal: %v", signal))
	}
}
