package faults

import (
	"github.com/brokersim/brokersim"
)

// A Node is a broker or a coordinator node.
type Node interface {
	Name() string
	Process() brokersim.Process
	Start() error
	Kill() error
	PowerOff() error
	Pause()
	Resume()
	Isolate() *brokersim.Fault
	Disk() *brokersim.Disk
}

// Nodes returns the cluster's brokers, followed by its coordinator nodes.
func Nodes(c *brokersim.Cluster) (all []Node) {
	for _, b := range c.Brokers() {
		all = append(all, b)
	}
	for _, n := range c.Coordinator().Nodes() {
		all = append(all, n)
	}
	return all
}
