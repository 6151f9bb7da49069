package brokersim

import (
	"fmt"
	"net"
	"slices"
	"sync/atomic"

	"github.com/brokersim/brokersim/broker"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/machine"
	"github.com/brokersim/brokersim/internal/network"
	"github.com/brokersim/brokersim/metadata"
)

// A Broker is one broker: a process with a disk and an address.
type Broker struct {
	holder
	process        *machine.Process[*broker.Broker]
	c              *Cluster
	id             int32
	rack           string
	decommissioned atomic.Bool        // set once Decommission stops the broker, which must not register again
	addresses      []*machine.Address // one for each client listener
}

// A holder is embedded in Broker and Node so that tests in this module can get the node's simulated machine with
// machine.Of.
type holder = machine.Holder

func newBroker(c *Cluster, roster machine.Roster, id int32) *Broker {
	b := &Broker{c: c, id: id, rack: roster.Rack(id, c.cfg.racks), addresses: roster.Addresses(id, c.cfg.listeners())}
	on := c.machine(event.BrokerNode(id))
	b.holder = on.Holder()
	b.process = machine.NewProcess(on, machine.Program[*broker.Broker]{
		Listen: b.listen, Start: b.serve, Finish: (*broker.Broker).Stop,
		Kinds: machine.Kinds{
			Started: event.BrokerStarted, Stopped: event.BrokerStopped, Killed: event.BrokerKilled, PoweredOff: event.BrokerPoweredOff,
			Paused: event.BrokerPaused, Resumed: event.BrokerResumed, Failed: event.BrokerFailed,
		},
	})
	return b
}

func (b *Broker) listen(host *network.Host) (all []net.Listener, err error) {
	if b.decommissioned.Load() {
		return nil, errDecommissioned
	}
	internal, err := host.Listen(b.internalAddr(), true)
	if err != nil {
		return nil, err
	}
	all = append(all, internal)
	for _, a := range b.addresses {
		clients, err := a.Open(host, b.c.clientsAllowed)
		if err != nil {
			return all, err
		}
		all = append(all, clients)
	}
	return all, nil
}

// internalAddr returns the address at which other nodes reach the broker. Admin requests use it too, because New
// sends them before the client listeners accept connections.
func (b *Broker) internalAddr() string { return fmt.Sprintf("%s:%d", event.BrokerNode(b.id), rpcPort) }

// serve starts a new process (incarnation) of the broker on the given listeners.
func (b *Broker) serve(in machine.Incarnation, on []net.Listener) (*broker.Broker, error) {
	var coordinators []string
	for _, p := range b.c.peers() {
		coordinators = append(coordinators, p.RPC)
	}
	name := event.BrokerNode(b.id)
	listeners := []broker.Listener{{Name: metadata.InternalListener, Listener: on[0], Host: name, Port: rpcPort}}
	for i, a := range b.addresses {
		listeners = append(listeners, broker.Listener{Name: a.Listener(), Listener: on[i+1], Host: a.Host(), Port: int32(a.Port())})
	}
	return broker.Start(broker.Config{
		ID: b.id, Rack: b.rack, ClusterID: b.c.id,
		Listeners: listeners, Dial: in.Dial, Coordinators: coordinators, FS: in.FS, Gate: in.Gate, Events: in.Events,
		Config: b.c.configs, Logger: in.Logger, Seed: b.c.seed(name), Failed: in.Failed, Panicked: b.c.observer.Panicked,
	})
}

// address returns the broker's address at a listener, or nil if there is no such listener.
func (b *Broker) address(listener string) *machine.Address {
	i := slices.IndexFunc(b.addresses, func(a *machine.Address) bool { return a.Listener() == listener })
	if i < 0 {
		return nil
	}
	return b.addresses[i]
}

// ID returns the broker's id.
func (b *Broker) ID() int32 { return b.mustExist().id }

// Name returns the broker's name in events and on the network, as in "broker-1".
func (b *Broker) Name() string { return b.mustExist().process.Name }

// Addr returns the address at which clients reach the broker.
func (b *Broker) Addr() string { return b.mustExist().addresses[0].Advertised() }

// Process returns the state of the broker's process.
func (b *Broker) Process() Process { return Process(b.mustExist().process.State()) }

// Start starts a broker that is down, with the same id, address and disk. It
// returns as soon as the process serves requests. To see the broker back in the
// cluster, wait for [Registered] or [FullISR].
func (b *Broker) Start() error { return b.mustExist().process.Start() }

// Stop performs a controlled shutdown: the broker hands over the partitions that it leads, leaves the ISRs, syncs
// its disk and exits. If the coordinator does not approve the shutdown in time, the broker exits anyway and Stop
// returns an error. Kill and PowerOff interrupt a Stop that is in progress.
func (b *Broker) Stop() error {
	state := b.Process()
	b.c.faults.noEffect.unlessRunning("stop", b.process, state)
	return b.stop()
}

func (b *Broker) stop() error { return b.process.Stop(b.c.stepTimeout(), (*broker.Broker).Shutdown) }

// Kill ends the broker's process at once, like SIGKILL. Its port refuses connections. Data that it has written is
// kept even if it was not synced, as in a page cache.
func (b *Broker) Kill() error {
	err := b.mustExist().process.Kill()
	return b.c.faults.noEffect.report(err)
}

// PowerOff simulates a power loss. The broker stops without closing its connections, so its peers only notice
// silence. Data that was not synced is lost.
func (b *Broker) PowerOff() error {
	err := b.mustExist().process.PowerOff()
	return b.c.faults.noEffect.report(err)
}

// Pause blocks all network traffic, disk calls and timers of the broker until Resume, like SIGSTOP or a long
// garbage collection. It does nothing unless the broker is running.
func (b *Broker) Pause() {
	state := b.Process()
	b.c.faults.noEffect.unlessRunning("pause", b.process, state)
	b.process.Pause()
}

// Resume lets a paused broker continue.
func (b *Broker) Resume() { b.mustExist().process.Resume() }

// Wipe replaces the broker's disk with an empty one. The broker must be down.
func (b *Broker) Wipe() error {
	err := b.mustExist().process.Wipe()
	return b.c.faults.noEffect.report(err)
}

// Isolate cuts the broker off from every other broker and from the coordinator (a network partition). Its clients
// stay connected on purpose, so that a test can write to a leader that does not know it has been replaced. To cut
// off the clients too, use Net().Cut.
func (b *Broker) Isolate() *Fault {
	b.mustExist()
	return b.c.isolate(b.process.Name)
}

// Disk returns the broker's disk, for injecting faults into it.
func (b *Broker) Disk() *Disk {
	b.mustExist()
	return &Disk{b.c, b.process.Machine}
}

// mustExist returns b, or panics with an explanation if b is nil. Lookups such as Cluster.Leader return nil while
// there is no such broker, and the message is more helpful than a nil dereference.
func (b *Broker) mustExist() *Broker {
	if b == nil {
		panic("brokersim: there is no such broker (*Broker is nil): ids count from 1, and Cluster.Leader returns nil while " +
			"the partition has no leader; wait for HasLeader first, or look at Cluster.Dump")
	}
	return b
}
