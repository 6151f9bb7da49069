package explore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/internal/base/clock"
	"github.com/brokersim/brokersim/internal/base/nearest"
	"github.com/brokersim/brokersim/internal/faults"
	"github.com/brokersim/brokersim/internal/observe/trace"
	"github.com/brokersim/brokersim/internal/search/traffic"
)

// A Node is a broker or a coordinator node.
type Node = faults.Node

// An Injection is one fault of a schedule while it is being carried out. Its Target is the actual one, such as
// "broker-2" where the schedule has "peer".
type Injection struct {
	Fault
	Run *Run

	index   int      // in the schedule
	conn    *conn    // the connection of the trigger's message, or nil
	program *program // the target, if it is a program
	node    Node     // the target, if it is a node

	event traffic.Event // for the history

	proceed func() // lets the goroutine that reached the trigger continue
	begun   *sync.Once
}

// Context returns a context that ends with the run, or with EndFaults.
func (i *Injection) Context() context.Context { return i.Run.faultsCtx }

// Begin records that the fault is in force, and lets the program that has reached the trigger continue.
func (i *Injection) Begin() {
	switch target := i.Run.schedule.Faults[i.index].Target; target {
	case i.Target:
		i.begin("")
	case "":
		i.begin(" (" + i.Target + ")")
	default:
		i.begin(fmt.Sprintf(" (%s is %s)", target, i.Target))
	}
}

// Notef calls Begin, and adds to the timeline what a fault that makes its own choices is doing.
func (i *Injection) Notef(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !i.begin(" (" + text + ")") {
		i.Run.Notef("%s: %s", i.Kind, text)
	}
}

// begin returns false, and does nothing, if the fault has already begun.
func (i *Injection) begin(detail string) (first bool) {
	i.begun.Do(func() {
		r := i.Run
		r.Notef("%v%s", r.schedule.Faults[i.index], detail)
		if viewer := r.Viewer(); viewer.On() { // the cluster emits no event for a pause, a restart or a reset of a program
			action := strings.TrimSpace(i.Kind + " " + i.Target)
			viewer.Add(trace.Entry{Kind: trace.Said, Text: fmt.Sprintf("The schedule injects %q: its line is %q", action, r.schedule.Faults[i.index])})
		}
		i.logFault()
		r.mu.Lock()
		r.outcome.Faults[i.index] = FaultResult{Injected: true, At: time.Since(r.began), Target: i.Target}
		r.mu.Unlock()
		i.proceed()
		first = true
	})
	return first
}

// Hold calls Begin, and waits for the fault's duration or the end of its context.
func (i *Injection) Hold() {
	i.Begin()
	_ = clock.Sleep(i.Context(), i.For)
}

// HoldFault keeps a fault of the cluster in force for the duration, and then heals it.
func (i *Injection) HoldFault(f *brokersim.Fault) error {
	if f.Err() == nil {
		defer f.Heal()
		i.Hold()
	}
	return f.Err()
}

// reach counts an occurrence of a point, and returns when the faults that it triggers are in force. on is the
// connection of a message.
func (r *Run) reach(p Point, on *conn) {
	r.mu.Lock()
	delay := r.busy.add(p, time.Now())
	if !r.calm {
		r.outcome.Survey.add(p, time.Since(r.began))
	}
	if p.provesWork() {
		r.lastWork = time.Now()
	}
	if p.provesWork() || r.busy.count < minBusyCount {
		r.progress.Add(1)
	}
	n := r.outcome.Survey.Counts[p]
	r.mu.Unlock()
	for index, f := range r.schedule.Faults {
		if f.N == n && f.Point == p {
			r.inject(index, on)
		}
	}
	if delay > 0 {
		r.delayLoop(p, delay)
	}
}

// startTriggers starts the timers of the schedule, and the goroutine that counts the cluster's events. The caller
// holds r.mu.
func (r *Run) startTriggers() {
	for index, f := range r.schedule.Faults {
		if f.N == 0 {
			r.timers = append(r.timers, time.AfterFunc(f.At, func() { r.inject(index, nil) }))
		}
	}
	events := r.cluster.Events(r.life, r.cluster.Snapshot().Seq)
	r.goroutines.Go(func() {
		for e := range events {
			r.noteEvent(e)
			if !e.Everyday() {
				r.reach(Point{clusterActor, reports, string(e.Kind)}, nil)
			}
		}
	})
}

// errUnmatched is the error of a fault that was in force, but had no effect. It counts as one that did not take place.
var errUnmatched = errors.New("no request or connection matched it while it was in force")

// inject starts a fault of the schedule, and returns when it is in force or has been skipped.
func (r *Run) inject(index int, on *conn) {
	proceed := make(chan struct{})
	i := &Injection{
		Fault: r.schedule.Faults[index], Run: r, index: index, conn: on,
		proceed: sync.OnceFunc(func() { close(proceed) }), begun: new(sync.Once),
	}
	r.mu.Lock()
	if r.calm {
		r.mu.Unlock()
		return
	}
	r.outcome.Faults[index].Reason = "it found nothing to do"
	r.inForce++
	r.injections.Go(func() {
		defer i.proceed()
		err := i.carryOut()
		r.mu.Lock()
		defer r.mu.Unlock()
		r.inForce, r.faultEnded = r.inForce-1, time.Now()
		if errors.Is(err, errUnmatched) {
			r.outcome.Faults[index].Injected = false
		}
		if err != nil {
			r.outcome.Faults[index].Reason = err.Error()
		}
	})
	r.mu.Unlock()
	<-proceed
}

// lastFault returns when the newest fault ended, or the current time while one is in force.
func (r *Run) lastFault() time.Time {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.inForce > 0 {
		return time.Now()
	}
	return r.faultEnded
}

// carryOut injects the fault and undoes it. It returns the reason if the fault could not take place.
func (i *Injection) carryOut() error {
	kind, err := kindFor(i.Kind, i.Target, i.Run.config.Kinds)
	if err != nil {
		return err
	}
	if i.Target == "" {
		i.describe()
		return kind.Inject(i)
	}
	if err := i.findTarget(); err != nil {
		return err
	}
	i.describe()
	return i.exclusively(kind.Inject)
}

// exclusively calls inject while the fault has claimed its target.
func (i *Injection) exclusively(inject func(*Injection) error) error {
	if !i.Run.TryClaim(i.Target) {
		return fmt.Errorf("%s had another fault at that time", i.Target)
	}
	defer i.Run.Release(i.Target)
	if i.node != nil && i.node.Process() != brokersim.Running {
		return fmt.Errorf("%s was %s", i.Target, i.node.Process())
	}
	return inject(i)
}

// On is for a kind that chooses its targets itself. It calls inject with the same fault, whose target is then n.
func (i *Injection) On(n Node, inject func(*Injection) error) error {
	targeted := *i
	targeted.node, targeted.Target = n, n.Name()
	return targeted.exclusively(inject)
}

// Apply is On with the kind of that name in Kinds.
func (i *Injection) Apply(name string, n Node) error {
	kind, err := kindFor(name, n.Name(), Kinds)
	if err != nil {
		return err
	}
	return i.On(n, kind.Inject)
}

func (i *Injection) findTarget() error {
	switch i.Target {
	case peerTarget:
		i.Target = i.conn.peer
	case coordinatorTarget:
		active := i.Run.cluster.Coordinator().Active()
		if active == nil {
			return errors.New("no coordinator node was active")
		}
		i.Target = active.Name()
	}
	if classOf(i.Target) != Programs {
		if i.node = i.Run.node(i.Target); i.node == nil {
			return fmt.Errorf("the cluster has no %s", i.Target)
		}
		return nil
	}
	i.Run.mu.Lock()
	defer i.Run.mu.Unlock()
	switch i.program = i.Run.programs[i.Target]; {
	case i.program == nil:
		return fmt.Errorf("the story had started no program %s%s", i.Target, nearest.Hint(i.Target, i.Run.outcome.Survey.Targets[Programs]))
	case i.program.isSpared():
		return fmt.Errorf("%s was started with NoFaults", i.Target)
	case i.program.finished():
		return fmt.Errorf("%s had finished", i.Target)
	}
	return nil
}

// Nodes returns the cluster's brokers, followed by its coordinator nodes.
func (r *Run) Nodes() []Node { return faults.Nodes(r.cluster) }

// node returns the node with that name, or nil.
func (r *Run) node(name string) Node {
	for _, n := range r.Nodes() {
		if n.Name() == name {
			return n
		}
	}
	return nil
}

// TryClaim reserves programs or nodes for one fault, so that no other fault ends or restarts them meanwhile. It returns
// false, and reserves none, if one of them is reserved already.
func (r *Run) TryClaim(names ...string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if slices.ContainsFunc(names, func(name string) bool { return r.claimed[name] }) {
		return false
	}
	for _, name := range names {
		r.claimed[name] = true
	}
	return true
}

// Release undoes TryClaim.
func (r *Run) Release(names ...string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, name := range names {
		delete(r.claimed, name)
	}
}

// Calm lets no further fault begin. It returns when those in force are over and the nodes have recovered from them.
func (r *Run) Calm() {
	r.stopTriggers()
	r.injections.Wait()
	r.mu.Lock()
	recovering := slices.ContainsFunc(r.outcome.Faults, func(f FaultResult) bool { return classOf(f.Target) != Programs })
	r.mu.Unlock()
	if recovering {
		r.awaitRecovery()
	}
	r.awaitStarts()
}

// EndFaults lets no further fault begin, ends those in force at once, and returns when they are undone.
func (r *Run) EndFaults() {
	r.stopTriggers()
	r.endFaults()
	r.injections.Wait()
}

func (r *Run) stopTriggers() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.calm && r.cluster != nil {
		r.outcome.Survey.Length = time.Since(r.began)
	}
	r.calm = true
	for _, t := range r.timers {
		t.Stop()
	}
}

// awaitRecovery waits until a coordinator node is active and every ISR is full. The story's own faults can prevent
// that, so it gives up after a minute, and at once if a broker is down. It checks less often than Cluster.Wait, because
// snapshots would take a tenth of a search's CPU time.
func (r *Run) awaitRecovery() {
	isDown := func(b brokersim.BrokerState) bool { return b.Process != brokersim.Running }
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); {
		s := r.cluster.Snapshot()
		recovered, _ := brokersim.All(brokersim.ActiveCoordinator(), brokersim.FullISR())(s)
		if recovered || slices.ContainsFunc(s.Brokers, isDown) || clock.Sleep(r.life, 200*time.Millisecond) != nil {
			return
		}
	}
}
