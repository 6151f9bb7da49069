package brokersim

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/base/nearest"
)

// Network is the network between all nodes and the clients. Raft, replication
// and clients share it, so one cut stops the traffic of all three.
type Network struct{ c *Cluster }

// An End is a network endpoint that a fault can name: a broker, a coordinator node, or clients.
type End string

// B returns the network endpoint of the broker with that id.
func B(id int32) End { return End(event.BrokerNode(id)) }

// Q returns the network endpoint of the coordinator (quorum) node with that id. Coordinator nodes count from 1.
func Q(id int32) End { return End(event.CoordinatorNode(id)) }

// Clients is the endpoint of everything outside the cluster, including the clients that have a [Link].
const Clients End = "clients"

// AllNodes stands for every broker and coordinator node, including brokers that are added later.
const AllNodes End = "all-nodes"

// Cut creates a network partition: it holds back all traffic between a and b, in both directions. Connections stay
// open, nothing arrives, and neither side gets an error.
func (n *Network) Cut(a, b []End) *Fault {
	return n.injectBetween("cut", fmt.Sprintf("%s cut from %s", endsText(a), endsText(b)), a, b, n.c.network.Cut)
}

// OneWay holds back everything sent from from to to. What is sent the other way still arrives.
func (n *Network) OneWay(from, to []End) *Fault {
	return n.injectBetween("one-way", fmt.Sprintf("nothing gets from %s to %s", endsText(from), endsText(to)), from, to, n.c.network.OneWay)
}

// Latency delays what goes between a and b by d plus up to jitter, in each direction.
func (n *Network) Latency(a, b []End, d, jitter time.Duration) *Fault {
	if d < 0 || jitter < 0 {
		return n.c.faults.notInjected(fmt.Errorf("Latency(%v, %v): time cannot be negative", d, jitter))
	}
	delay := d.String()
	if jitter > 0 {
		delay += " to " + (d + jitter).String()
	}
	ends := "between " + endsText(a) + " and " + endsText(b)
	if endsText(a) == endsText(b) {
		ends = "among " + endsText(a)
	}
	what := "a delay of " + delay + " " + ends
	return n.injectBetween("latency", what, a, b, func(a, b []string) func() { return n.c.network.Latency(a, b, d, jitter) })
}

// Loss resets each connection between a and b with probability p per second, which is how packet loss appears on a
// byte stream.
func (n *Network) Loss(a, b []End, p float64) *Fault {
	if !(p >= 0 && p <= 1) {
		return n.c.faults.notInjected(fmt.Errorf("Loss(%v): a probability lies between 0 and 1", p))
	}
	what := fmt.Sprintf("connections between %s and %s reset, %v a second", endsText(a), endsText(b), p)
	return n.injectBetween("loss", what, a, b, func(a, b []string) func() { return n.c.network.Loss(a, b, p) })
}

// Bandwidth limits each link between an end in a and one in b to bytesPerSec in each direction. All
// connections between the two ends share that.
func (n *Network) Bandwidth(a, b []End, bytesPerSec int) *Fault {
	if bytesPerSec <= 0 {
		return n.c.faults.notInjected(fmt.Errorf("Bandwidth(%d): use Cut to let nothing pass", bytesPerSec))
	}
	what := fmt.Sprintf("%d bytes a second between %s and %s", bytesPerSec, endsText(a), endsText(b))
	return n.injectBetween("bandwidth", what, a, b, func(a, b []string) func() { return n.c.network.Bandwidth(a, b, bytesPerSec) })
}

// DropConnections silently drops the connections that are open between a and b, as a load balancer or a NAT gateway
// does when it restarts. Nothing more arrives on them, and neither side gets an error, while new connections work.
// Healing the fault resets the dropped connections; what was sent on them is lost.
func (n *Network) DropConnections(a, b []End) *Fault {
	what := fmt.Sprintf("the open connections between %s and %s are dropped silently", endsText(a), endsText(b))
	return n.dropConnections(a, b, 0, what)
}

// DropIdleConnections is like [Network.DropConnections], for each connection that carries nothing in either direction
// for the time idle while the fault is in force. That includes connections which are opened later.
func (n *Network) DropIdleConnections(a, b []End, idle time.Duration) *Fault {
	if idle <= 0 {
		return n.c.faults.notInjected(fmt.Errorf("the idle time of connections must be above zero, not %v", idle))
	}
	what := fmt.Sprintf("connections between %s and %s are dropped silently when idle for %v", endsText(a), endsText(b), idle)
	return n.dropConnections(a, b, idle, what)
}

func (n *Network) dropConnections(a, b []End, idle time.Duration, what string) *Fault {
	var matched atomic.Bool
	return n.injectBetween("drop-connections", what, a, b, func(a, b []string) func() {
		heal := n.c.network.DropConnections(a, b, idle)
		return func() {
			dropped := heal()
			matched.Store(dropped > 0 || idle > 0) // A client with the right settings never reaches an idle timeout.
			if !matched.Load() {
				_ = n.c.faults.noEffect.report(fmt.Errorf("no connection matched %q", what))
			}
		}
	}).matchedIf(matched.Load)
}

// injectBetween injects a fault between two groups of endpoints, all of which must exist.
func (n *Network) injectBetween(kind, what string, a, b []End, inject func(a, b []string) func()) *Fault {
	if err := n.c.checkEnds(a, b); err != nil {
		return n.c.faults.notInjected(err)
	}
	if len(a) == 0 || len(b) == 0 || len(a) == 1 && slices.Equal(a, b) && a[0] != AllNodes {
		return n.c.faults.notInjected(fmt.Errorf("there is no link between [%s] and [%s]", endsText(a), endsText(b)))
	}
	return n.c.faults.inject("", what, faultShape{kind, a, b}, inject(names(a), names(b)))
}

// isolate cuts a node off from all other nodes, also from those added later, but not from the clients.
func (c *Cluster) isolate(name string) *Fault {
	what := fmt.Sprintf("%s isolated from all other nodes", endsText([]End{End(name)}))
	return c.faults.inject(name, what, faultShape{kind: "isolate"}, c.network.Isolate(name, string(Clients)))
}

// ends returns every end of the network.
func (c *Cluster) ends() []End {
	all := []End{Clients}
	for _, b := range c.brokers() {
		all = append(all, B(b.id))
	}
	for _, n := range c.nodes {
		all = append(all, Q(n.id))
	}
	return append(all, c.links.ends()...)
}

func (c *Cluster) checkEnds(groups ...[]End) error {
	all := c.ends()
	for _, group := range groups {
		for _, e := range group {
			if e != AllNodes && !slices.Contains(all, e) {
				return fmt.Errorf("%q is not an endpoint of this network; the endpoints are %s%s", e, endsText(all), nearest.Hint(string(e), names(all)))
			}
		}
	}
	return nil
}

func names(es []End) []string {
	ns := make([]string, len(es))
	for i, e := range es {
		ns[i] = string(e)
	}
	return ns
}

// endsText formats endpoints for messages, as in "broker 1, clients".
func endsText(es []End) string {
	words := names(es)
	for i, name := range words {
		words[i] = strings.Replace(name, "-", " ", 1)
	}
	return strings.Join(words, ", ")
}
