package machine

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"time"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/gate"
	"github.com/brokersim/brokersim/internal/network"
	"github.com/brokersim/brokersim/internal/openfiles"
)

// A Process is one node's life on one machine: one incarnation of the node after another. R is the
// type of what runs. A node ends in one of four ways:
//
//	          peers see         the disk keeps     so it returns
//	Stop      a farewell        everything         clean
//	Kill      refused dials     what was written   clean
//	PowerOff  silence           what was synced    unclean
//	(failed)  refused dials     what was written   as its disk allows
//
// Each incarnation reaches disk, network and events through a gate of its own.
// Ending an incarnation means shutting its gate first, so that nothing of it can
// act any more, and then waiting for its goroutines.
type Process[R io.Closer] struct {
	*Machine
	program Program[R]

	// verb is a slot held by whichever operation (start, kill, pause and so on) is changing
	// the process. It is not a mutex, because waiting for an incarnation to end takes time.
	verb chan struct{}

	mu        sync.Mutex
	state     State
	why       error // the newest failure
	gate      *gate.Gate
	run       R
	urgent    int    // how many operations wait in seize
	interrupt func() // makes the operation that holds verb give up; nil: it ends soon anyway

	failing sync.WaitGroup // incarnations that gave up and are being ended
}

// A Program says how a node runs.
type Program[R io.Closer] struct {
	// Listen opens the node's listeners. If it fails, it still returns those that it has opened.
	Listen func(*network.Host) ([]net.Listener, error)
	// Start starts an incarnation that serves the listeners and owns them from then on, even if
	// Start fails.
	Start func(Incarnation, []net.Listener) (R, error)
	// Finish puts things in order before the whole cluster ends; nil: there is nothing to do.
	Finish func(R) error
	Kinds  Kinds
}

// Kinds are the kinds of the events about one sort of node.
type Kinds struct{ Started, Stopped, Killed, PoweredOff, Paused, Resumed, Failed event.Kind }

// State is the state of a process.
type State string

const (
	Running State = "running"
	Paused  State = "paused"
	Stopped State = "stopped" // in good order, or never started
	Killed  State = "killed"
	Off     State = "off"    // power loss
	Failed  State = "failed" // it gave up by itself
)

// up reports whether the process exists.
func (s State) up() bool { return s == Running || s == Paused }

// NewProcess returns a process that does not run yet.
func NewProcess[R io.Closer](m *Machine, p Program[R]) *Process[R] {
	return &Process[R]{Machine: m, program: p, verb: make(chan struct{}, 1), state: Stopped}
}

// Start begins a new incarnation with the same name, address and disk.
func (p *Process[R]) Start() error {
	defer p.hold()()
	if err := context.Cause(p.Life); err != nil { // if not, Close waits for verb, and then ends what is started here
		return fmt.Errorf("start %v: %w", p, err)
	}
	if state := p.State(); state.up() {
		return fmt.Errorf("%v is %s already", p, state)
	}
	r, err := p.prepare()
	if err != nil {
		return err
	}
	return p.begin(r)
}

// launch begins a prepared incarnation.
func (p *Process[R]) launch(r ready) error {
	defer p.hold()()
	return p.begin(r)
}

// A ready incarnation has open listeners but does not run yet: whoever connects waits.
type ready struct {
	gate      *gate.Gate
	listeners []net.Listener
}

// prepare opens the listeners of a new incarnation. When many nodes start together, all
// of them are prepared before any begins, so that none finds another one's port closed.
func (p *Process[R]) prepare() (r ready, err error) {
	r.gate = gate.New()
	p.Host.Revive()
	p.Host.Attach(r.gate)
	p.labelled(func() { r.listeners, err = p.program.Listen(p.Host) })
	if err != nil {
		closeAll(r.listeners)
		r.gate.Shut()
		p.Host.Kill()
		return ready{}, fmt.Errorf("start %v: %w", p, openfiles.Explain(err))
	}
	return r, nil
}

// begin starts a prepared incarnation. The caller holds verb.
func (p *Process[R]) begin(r ready) error {
	p.emit(p.program.Kinds.Started, nil)
	in := p.incarnate(r.gate, func(err error) { p.gaveUp(r.gate, err) })
	var run R
	var err error
	p.labelled(func() { run, err = p.program.Start(in, r.listeners) })
	if err != nil {
		err = openfiles.Explain(err)
		r.gate.Shut()
		p.Host.Kill()
		p.emit(p.program.Kinds.Failed, err)
		p.mu.Lock()
		p.state, p.why = Failed, err
		p.mu.Unlock()
		return fmt.Errorf("start %v: %w", p, err)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.state, p.gate, p.run = Running, r.gate, run
	return nil
}

// gaveUp ends the incarnation behind gate g, which has reported that it cannot go on. gaveUp is
// called on one of the incarnation's own goroutines, so it leaves the waiting to another one.
func (p *Process[R]) gaveUp(g *gate.Gate, err error) {
	err = openfiles.Explain(err)
	p.failing.Go(func() {
		defer p.hold()()
		p.mu.Lock()
		current := p.gate == g && p.state.up() && p.urgent == 0 // else it may only have been cut off by seize
		if current {
			p.why = err
		}
		p.mu.Unlock()
		if current {
			p.emit(p.program.Kinds.Failed, err)
			_ = p.end(Failed, p.Host.Kill) // an error would only repeat why the node failed
		}
	})
}

// Stop ends the process in good order: shutdown may take as long as patience. Kill and PowerOff do
// not wait for a Stop that is under way: they end it.
func (p *Process[R]) Stop(patience time.Duration, shutdown func(R, context.Context) error) error {
	defer p.hold()()
	if state := p.State(); state != Running {
		return fmt.Errorf("%v cannot stop in good order: it is %s", p, state)
	}
	run, _ := p.Current()
	ctx, cancel := context.WithTimeout(p.Life, patience)
	defer cancel()
	ctx, done := p.untilSeized(ctx)
	late := shutdown(run, ctx)
	done()
	if errors.Is(context.Cause(ctx), errSeized) {
		return fmt.Errorf("stop %v: %w", p, errSeized)
	}
	err := p.end(Stopped, p.Host.Kill)
	p.emit(p.program.Kinds.Stopped, late)
	if late != nil {
		return fmt.Errorf("stop %v: %w", p, late)
	}
	return err
}

// Kill ends the process as SIGKILL would.
func (p *Process[R]) Kill() error {
	defer p.seize()()
	if err := p.mustBeUp(); err != nil {
		return err
	}
	p.emit(p.program.Kinds.Killed, nil)
	return p.end(Killed, p.Host.Kill)
}

// PowerOff takes the machine its power: its peers hear nothing more, and whatever was not synced is gone.
func (p *Process[R]) PowerOff() error {
	defer p.seize()()
	if err := p.mustBeUp(); err != nil {
		return err
	}
	p.emit(p.program.Kinds.PoweredOff, nil)
	err := p.end(Off, p.Host.PowerOff)
	lost := p.Disk.PowerLoss() // after the last goroutine that could write is gone
	if err == nil && lost != nil {
		err = fmt.Errorf("the disk of %v in a power loss: %w", p, lost)
	}
	return err
}

// end cuts the incarnation off from the world and waits until it has ended. The caller holds verb.
func (p *Process[R]) end(as State, leave func()) error {
	p.mu.Lock()
	g, run := p.gate, p.run
	p.state = as
	p.mu.Unlock()
	g.Shut()
	leave()
	if err := run.Close(); err != nil {
		return fmt.Errorf("end %v: %w", p, err)
	}
	return nil
}

// Pause holds every byte, disk call and timer of the process until Resume.
func (p *Process[R]) Pause() { p.freeze(Running, Paused, p.program.Kinds.Paused, (*gate.Gate).Pause) }

// Resume lets a paused process continue.
func (p *Process[R]) Resume() {
	p.freeze(Paused, Running, p.program.Kinds.Resumed, (*gate.Gate).Resume)
}

// freeze takes the process from state from to state to and applies act to its
// gate. In any other state it does nothing.
func (p *Process[R]) freeze(from, to State, kind event.Kind, act func(*gate.Gate)) {
	if p.State() != from {
		return // without waiting for whatever is going on
	}
	defer p.hold()()
	p.mu.Lock()
	g, ok := p.gate, p.state == from
	if ok {
		p.state = to
	}
	p.mu.Unlock()
	if ok {
		p.emit(kind, nil)
		act(g)
	}
}

// Wipe gives the machine an empty disk. The process must be down.
func (p *Process[R]) Wipe() error {
	defer p.hold()()
	if state := p.State(); state.up() {
		return fmt.Errorf("%v is %s: end it before its disk is taken away", p, state)
	}
	if err := p.Disk.Wipe(); err != nil {
		return fmt.Errorf("wiping the disk of %v: %w", p, err)
	}
	return nil
}

// Close ends the process for good, and returns when nothing of it is left.
func (p *Process[R]) Close() error {
	release := p.hold()
	p.mu.Lock()
	g, run, state := p.gate, p.run, p.state
	if state.up() {
		p.state = Stopped
	}
	p.mu.Unlock()
	var err error
	if state.up() {
		if state == Running && p.program.Finish != nil { // a paused node cannot put anything in order
			err = p.program.Finish(run)
		}
		g.Shut()
		p.Host.Kill()
		if e := run.Close(); err == nil {
			err = e
		}
	}
	release()
	p.failing.Wait()
	return err
}

// Current returns the newest incarnation and whether its process is up. A paused process is up.
func (p *Process[R]) Current() (run R, ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.run, p.state.up()
}

// State returns the state of the process.
func (p *Process[R]) State() State {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.state
}

// Failure returns why the node gave up, or "" if it did not.
func (p *Process[R]) Failure() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.state != Failed {
		return ""
	}
	return p.why.Error()
}

// emit emits an event about the process. err says what went wrong, if anything did.
func (p *Process[R]) emit(kind event.Kind, err error) {
	e := event.Event{Kind: kind, Node: p.Name, Part: -1, Key: event.ProcessKey(p.Name)}
	if kind == p.program.Kinds.Started {
		e.Key = event.StartKey(p.Name)
	}
	if err != nil {
		e.Data = map[string]any{"error": err}
	}
	p.Events.Emit(e)
}

func (p *Process[R]) mustBeUp() error {
	if state := p.State(); !state.up() {
		return fmt.Errorf("%v is not running: it is %s", p, state)
	}
	return nil
}
