package explore

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/internal/base/clock"
)

// A Kind is one kind of fault.
type Kind struct {
	Name string
	// Weights says which classes of targets the kind applies to, and how often a search draws it for each. It is
	// zero for a kind that chooses its targets itself.
	Weights Weights
	// Instant is true if the fault has no duration.
	Instant bool
	// Inject injects the fault, calls Hold or Begin, and undoes the fault. It runs in a goroutine of its own. If the
	// fault cannot take place, Inject returns the reason.
	Inject func(*Injection) error
}

// A Class is a class of targets.
type Class int

// The classes of targets.
const (
	Programs Class = iota
	Brokers
	Coordinators
)

// Weights has a relative frequency for each Class.
type Weights [3]int

// Kinds lists the faults of a user's search. A program that uses Kafka correctly must survive all of them.
var Kinds = []Kind{
	{Name: "crash", Weights: Weights{Programs: 20}, Inject: crash},
	{Name: "restart", Weights: Weights{Programs: 7}, Inject: restart},
	{Name: "pause", Weights: Weights{Programs: 18}, Inject: pause},
	{Name: "reset", Weights: Weights{Programs: 10}, Instant: true, Inject: reset},
	{Name: "cut", Weights: Weights{Programs: 9, Brokers: 2, Coordinators: 1}, Inject: cut},
	{Name: "slow", Weights: Weights{Programs: 2, Brokers: 1, Coordinators: 1}, Inject: slow},
	{Name: "kill", Weights: Weights{Brokers: 5, Coordinators: 2}, Inject: kill},
	{Name: "stop", Weights: Weights{Brokers: 3}, Inject: stop},
	{Name: "power-off", Weights: Weights{Brokers: 3, Coordinators: 1}, Inject: powerOff},
	{Name: "wipe", Weights: Weights{Brokers: 1}, Inject: wipe},
	{Name: "freeze", Weights: Weights{Brokers: 4, Coordinators: 1}, Inject: freeze},
	{Name: "isolate", Weights: Weights{Brokers: 12, Coordinators: 1}, Inject: isolate},
	{Name: "slow-disk", Weights: Weights{Brokers: 2, Coordinators: 1}, Inject: slowDisk},
	{Name: "fill-disk", Weights: Weights{Brokers: 1}, Inject: fillDisk},
}

// classOf returns the class of a target in a schedule.
func classOf(target string) Class {
	switch base := strings.TrimRight(target, "0123456789"); {
	case target == peerTarget, base == "broker-" && base != target:
		return Brokers
	case target == coordinatorTarget, base == "coordinator-" && base != target:
		return Coordinators
	}
	return Programs
}

// checkTarget returns an error if the kind does not apply to the target.
func (k Kind) checkTarget(target string) error {
	var allowed []string
	for class, text := range []string{"the name of a program", `a broker ("broker-1" or "peer")`, `a coordinator node ("coordinator-1" or "coordinator")`} {
		if k.Weights[class] > 0 {
			allowed = append(allowed, text)
		}
	}
	switch {
	case allowed == nil && target != "":
		return fmt.Errorf("%s chooses its target itself; remove %.40q", k.Name, target)
	case allowed != nil && (target == "" || k.Weights[classOf(target)] == 0):
		return fmt.Errorf("the target of %s is %s", k.Name, strings.Join(allowed, " or "))
	}
	return nil
}

// crash ends the program's process at once, and starts a new one after the fault's duration.
func crash(i *Injection) error {
	defer i.program.preventStart()()
	if p := i.program.running(); p != nil {
		p.kill()
	}
	i.Hold()
	return nil
}

// gracePeriod is how long a program may take to return after a restart has cancelled its context. It is the default
// of Kubernetes.
const gracePeriod = 30 * time.Second

// restart is like SIGTERM: the program's context ends, but its connections and effects work until it returns.
func restart(i *Injection) error {
	defer i.program.preventStart()()
	if p := i.program.running(); p != nil {
		p.cancel()
		i.Begin()
		select {
		case <-p.exited:
		case <-i.Context().Done():
		case <-time.After(gracePeriod):
			i.Run.Notef("%s has not ended %v after SIGTERM, and is killed", i.Target, gracePeriod)
			p.kill()
		}
	}
	i.Hold()
	return nil
}

// pause holds the program's messages and effects, like a long garbage collection.
func pause(i *Injection) error {
	defer i.program.preventStart()()
	if p := i.program.running(); p != nil {
		defer p.Pause()()
	}
	i.Hold()
	return nil
}

// reset breaks the connection of the trigger's message, which is then lost. With another trigger it breaks all
// connections of the program.
func reset(i *Injection) error {
	var conns []*conn
	if p := i.program.running(); p != nil {
		conns = p.connections()
	}
	if slices.Contains(conns, i.conn) {
		conns = []*conn{i.conn}
	}
	if len(conns) == 0 {
		return fmt.Errorf("%s had no connection", i.Target)
	}
	for _, c := range conns {
		c.reset()
	}
	i.Begin()
	return nil
}

// cut holds back all traffic of the target.
func cut(i *Injection) error {
	return i.HoldFault(i.Run.cluster.Net().Cut(i.links()))
}

func slow(i *Injection) error {
	target, others := i.links()
	return i.HoldFault(i.Run.cluster.Net().Latency(target, others, 500*time.Millisecond, 500*time.Millisecond))
}

// links returns the network endpoint of the target, and all endpoints that it communicates with.
func (i *Injection) links() (target, others []brokersim.End) {
	if i.program != nil {
		others = []brokersim.End{brokersim.AllNodes}
		for _, p := range i.Run.hosts.reachable() {
			if p != i.program {
				others = append(others, p.end)
			}
		}
		return []brokersim.End{i.program.end}, others
	}
	others = []brokersim.End{brokersim.Clients}
	for _, n := range i.Run.Nodes() {
		if n != i.node {
			others = append(others, brokersim.End(n.Name()))
		}
	}
	return []brokersim.End{brokersim.End(i.Target)}, others
}

func kill(i *Injection) error { return i.HoldDown(i.node.Kill) }

func stop(i *Injection) error {
	return i.HoldDown(func() error {
		i.Begin() // a controlled shutdown takes time, during which the program continues
		if err := i.node.(*brokersim.Broker).Stop(); err != nil {
			i.Run.Notef("%v", err) // the broker has exited all the same
		}
		return nil
	})
}

func powerOff(i *Injection) error {
	if classOf(i.Target) == Coordinators {
		return i.HoldDown(i.node.PowerOff) // Raft syncs every entry, so nothing is lost
	}
	return i.LoseRecords(func() error { return i.HoldDown(i.node.PowerOff) })
}

func wipe(i *Injection) error {
	return i.LoseRecords(func() error {
		return i.HoldDown(func() error { return errors.Join(i.node.Kill(), i.node.(*brokersim.Broker).Wipe()) })
	})
}

func freeze(i *Injection) error {
	i.node.Pause()
	defer i.node.Resume()
	i.Hold()
	return nil
}

func isolate(i *Injection) error { return i.HoldFault(i.node.Isolate()) }

func slowDisk(i *Injection) error {
	return i.HoldFault(i.node.Disk().Slow(200*time.Millisecond, 500*time.Millisecond))
}

// fillDisk makes the broker's next write fail, so that it shuts down. It is started again when the disk has space.
func fillDisk(i *Injection) error {
	err := i.HoldFault(i.node.Disk().Full())
	_ = clock.Sleep(i.Context(), 100*time.Millisecond) // the broker may still be shutting down
	i.EnsureUp(i.node)
	return err
}

// HoldDown ends the target's process, and starts it again after the fault's duration.
func (i *Injection) HoldDown(end func() error) error {
	defer i.EnsureUp(i.node)
	if err := end(); err != nil {
		return err
	}
	i.Hold()
	return nil
}

// EnsureUp starts a node, unless it runs, the story has decommissioned it, or the run has ended.
func (i *Injection) EnsureUp(n Node) {
	if n.Process().Up() || i.Run.life.Err() != nil || i.Run.node(n.Name()) == nil {
		return
	}
	start := Node.Start
	if i.Run.config.StartNode != nil {
		start = i.Run.config.StartNode
	}
	if err := start(n); err != nil && !errors.Is(err, brokersim.ErrClosed) && !n.Process().Up() {
		i.Run.Errorf("%s does not start after %q: %v", n.Name(), i.Fault, err)
	}
}
