package explore

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/internal/clock"
	"github.com/brokersim/brokersim/internal/gate"
)

// restartDelay is the time between a program's error and its next start.
const restartDelay = time.Second

// A program is one of the user's programs. The run starts a new Process for it until one returns nil.
type program struct {
	run      *Run
	name     string // as in a schedule
	linkName string // as the user wrote it
	end      brokersim.End
	main     func(context.Context, *Process) error
	done     chan struct{} // closed when main has returned nil, or the run has ended
	starts   *gate.Gate    // paused while no new process may start, and shut when the run ends

	mu      sync.Mutex
	current *Process // nil before the first start
}

// Go starts a program, and returns a channel that is closed when it has finished; see brokertest.Run.Go.
func (r *Run) Go(name string, main func(context.Context, *Process) error) (done <-chan struct{}) {
	r.Helper()
	p := &program{run: r, name: word(name), linkName: name, main: main, done: make(chan struct{}), starts: gate.New()}
	if err := r.add(p); err != nil {
		r.Fatalf("Go(%q): %v", name, err)
	}
	return p.done
}

func (r *Run) add(p *program) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch old := r.programs[p.name]; {
	case r.cluster == nil:
		return errors.New("there is no cluster yet; call Start first")
	case p.linkName == "" || p.name == clusterActor || classOf(p.name) != Programs:
		return errors.New("a schedule could not tell this program from a part of the cluster; choose another name")
	case r.ending:
		return errors.New("the story has ended")
	case old == nil:
		r.outcome.Survey.Targets[Programs] = append(r.outcome.Survey.Targets[Programs], p.name)
	case !old.finished():
		return errors.New("a program with this name is still running; give each instance its own name")
	}
	p.end = r.cluster.Client(p.linkName).End()
	r.programs[p.name] = p
	r.goroutines.Go(p.supervise)
	return nil
}

// supervise runs one process after another, until one succeeds or the run ends.
func (p *program) supervise() {
	defer close(p.done)
	for p.starts.Pass() == nil {
		process := p.start()
		if process == nil {
			continue
		}
		select {
		case <-process.exited:
		case <-process.gate.Done():
		}
		interrupted := process.ctx.Err() != nil || process.gate.IsShut()
		process.Exit()
		switch {
		case interrupted:
		case process.err == nil:
			return
		default:
			p.run.Notef("%s returned an error: %v", p.name, process.err)
			_ = clock.Sleep(p.run.life, restartDelay)
		}
	}
}

// start starts a process, unless a fault has just prevented that.
func (p *program) start() *Process {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.starts.Paused() || p.starts.IsShut() {
		return nil
	}
	if p.current != nil {
		p.run.Notef("%s starts again", p.name)
	}
	process := p.newProcess()
	p.current = process
	go func() { // The run cannot wait for this goroutine, because a crashed program may never return.
		defer close(process.exited)
		defer p.run.recoverPanic()
		process.err = p.main(process.ctx, process)
	}()
	return process
}

func (p *program) newProcess() *Process {
	process := &Process{Link: p.run.cluster.Client(p.linkName), program: p, gate: gate.New(), exited: make(chan struct{})}
	process.ctx, process.cancel = context.WithCancel(context.Background())
	return process
}

// preventStart keeps a new process from starting until allow is called.
func (p *program) preventStart() (allow func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.starts.Pause()
	return p.starts.Resume
}

// running returns the program's process, or nil between two processes.
func (p *program) running() *Process {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.current == nil || p.current.gate.IsShut() {
		return nil
	}
	return p.current
}

func (p *program) finished() bool {
	select {
	case <-p.done:
		return true
	default:
		return false
	}
}

// suspend pauses the program for the rest of the run, and lets it start no new process.
func (p *program) suspend() {
	p.starts.Shut()
	if process := p.running(); process != nil {
		process.gate.Pause()
	}
}

// A Process is one start of a program. Go cannot stop its goroutines, so a crash or a pause applies to everything that
// the process does to the outside world: its connections and its calls of Do pass through a gate.
type Process struct {
	Link *brokersim.Link

	observe Observer // may be nil
	program *program
	gate    *gate.Gate // paused during a pause, and shut when the process has ended
	ctx     context.Context
	cancel  context.CancelFunc
	exited  chan struct{} // closed when main has returned
	err     error         // what main returned

	rejected atomic.Int32 // calls of Do after the end

	mu    sync.Mutex
	conns []*conn // the open ones, oldest first
}

// NewProcess returns a process that the caller pauses and ends itself. Its messages are points, but no fault has it as
// a target. Several processes may have the same name at a time.
func (r *Run) NewProcess(name string, observe Observer) *Process {
	process := (&program{run: r, name: word(name), linkName: name}).newProcess()
	process.observe = observe
	return process
}

// Context returns a context that ends with the process.
func (p *Process) Context() context.Context { return p.ctx }

// Pause holds the process's messages and effects until resume is called.
func (p *Process) Pause() (resume func()) {
	p.gate.Pause()
	return p.gate.Resume
}

// kill simulates a crash. The program must not react to the end of its connections, so it is paused first. Its context
// ends last, so that it cannot commit or leave its group.
func (p *Process) kill() {
	p.gate.Pause()
	p.Link.Kill()
	p.gate.Shut()
	p.cancel()
}

// Exit ends what remains of a process, as the operating system does.
func (p *Process) Exit() {
	p.gate.Shut()
	for _, c := range p.connections() {
		_ = c.Close()
	}
	p.cancel()
}

func (p *Process) connections() []*conn {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.conns)
}

// reach counts a point of this process, unless the process has ended. A paused process gets there when it resumes.
func (p *Process) reach(verb, object string, on *conn) {
	if p.gate.Pass() == nil {
		p.program.run.reach(Point{p.program.name, verb, object}, on)
	}
}

// retryDelay slows down the calls of a process that has ended. A loop that retried at once would stop virtual time.
const retryDelay = 100 * time.Millisecond

// Do runs an effect outside Kafka; see brokertest.Program.Do.
func (p *Process) Do(what string, effect func()) error {
	p.reach(does, word(what), nil)
	if p.gate.Pass() == nil {
		effect()
		return nil
	}
	if p.rejected.Add(1) > 100 { // The first calls do not wait, because the caller may hold a mutex.
		time.Sleep(retryDelay)
	}
	return fmt.Errorf("%s did not happen, because this process of %s has ended: %w", what, p.program.name, context.Canceled)
}

// Dial opens a connection of this process.
func (p *Process) Dial(ctx context.Context, network, addr string) (net.Conn, error) {
	if p.gate.Pass() == nil {
		inner, err := p.Link.Dial(ctx, network, addr)
		if err != nil {
			return nil, err
		}
		c := newConn(inner, p)
		p.mu.Lock()
		p.conns = append(p.conns, c)
		p.mu.Unlock()
		if p.gate.Pass() == nil {
			return c, nil
		}
		_ = c.Close()
	}
	_ = clock.Sleep(ctx, retryDelay)
	return nil, fmt.Errorf("this process of %s has ended: %w", p.program.name, net.ErrClosed)
}
