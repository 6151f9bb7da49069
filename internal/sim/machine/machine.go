package machine

import (
	"context"
	"runtime/pprof"
	"strings"

	"github.com/brokersim/brokersim/internal/sim/network"
	"github.com/brokersim/brokersim/internal/sim/vfs"
)

// A Machine is the network host and the disk of one node. It persists across the node's restarts.
type Machine struct {
	*Environment
	Name   string // of the node, as in "broker-2"
	Host   *network.Host
	Disk   Disk
	Faults vfs.Faults // of the disk, in force for every incarnation
}

// Machine returns a new machine with that disk.
func (e *Environment) Machine(name string, disk Disk) *Machine {
	return &Machine{Environment: e, Name: name, Host: e.Network.Host(name), Disk: disk}
}

// String returns the node's name in words: "broker 2" for "broker-2".
func (m *Machine) String() string { return strings.Replace(m.Name, "-", " ", 1) }

// withProfilerLabels runs f with profiler labels that name the cluster and the node. Every
// goroutine that f starts, directly or not, inherits them, so profiles show the
// names and the leak check finds the goroutines.
func (m *Machine) withProfilerLabels(f func()) {
	pprof.Do(context.Background(), pprof.Labels(clusterLabel, m.Label, "node", m.Name), func(context.Context) { f() })
}
