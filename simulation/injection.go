package simulation

import (
	"errors"
	"math/rand/v2"
	"slices"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/internal/search/explore"
)

// An injection is one fault of the schedule while it is being carried out. Its seed determines its choices, except for
// those that depend on the state of the cluster, such as which broker leads.
type injection struct {
	*explore.Injection
	run *run
	rng *rand.Rand
}

var errNoTarget = errors.New("there was no such leader or active coordinator node at that time")

// A brokerFault is a fault of one broker.
type brokerFault func(*injection, *brokersim.Broker) error

// onChosenBroker returns the fault that applies inject to the broker that choose returns.
func onChosenBroker(choose func(*injection) *brokersim.Broker, inject brokerFault) func(*injection) error {
	return func(d *injection) error {
		if b := choose(d); b != nil {
			return inject(d, b)
		}
		return errNoTarget
	}
}

// withClaimedBroker returns a fault that claims its broker while inject runs. It does not take place if the broker is
// claimed or down.
func withClaimedBroker(inject brokerFault) brokerFault {
	return func(d *injection, b *brokersim.Broker) error {
		return d.On(b, func(i *explore.Injection) error { return inject(&injection{i, d.run, d.rng}, b) })
	}
}

// hold keeps a fault in force for the injection's duration, and then heals it.
func (inj *injection) hold(f *brokersim.Fault) error {
	if f.Err() == nil {
		inj.Notef("%v", f)
	}
	return inj.HoldFault(f)
}

// takeNodeDown ends a node. That fails if the node has just shut itself down, which EnsureUp then checks.
func (inj *injection) takeNodeDown(n explore.Node, end func(explore.Node) error) {
	if err := end(n); err != nil {
		inj.Notef("%v", err)
	}
}

func (inj *injection) net() *brokersim.Network { return inj.run.cluster.Net() }

// randomBroker returns the leader of a random partition half of the time, and otherwise any broker.
func randomBroker(d *injection) *brokersim.Broker {
	if d.rng.IntN(2) == 0 {
		at := pickRandom(d.rng, d.run.plan.partitions()...)
		if b := d.run.cluster.Cluster.Leader(at.Topic, at.Partition); b != nil {
			return b
		}
	}
	return pickRandom(d.rng, d.run.cluster.Brokers()...)
}

// pickCoordinatorNode returns the active coordinator node half of the time, and otherwise any coordinator node.
func (inj *injection) pickCoordinatorNode() *brokersim.Node {
	q := inj.run.cluster.Coordinator()
	if active := q.Active(); inj.rng.IntN(2) == 0 && active != nil {
		return active
	}
	return pickRandom(inj.rng, q.Nodes()...)
}

// splitEndpoints divides network endpoints at random into two parts; neither part is empty.
func (inj *injection) splitEndpoints(ends ...[]brokersim.End) (some, rest []brokersim.End) {
	all := slices.Concat(ends...)
	inj.rng.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	k := 1 + inj.rng.IntN(len(all)-1)
	return all[:k], all[k:]
}

func clientEnds() []brokersim.End { return []brokersim.End{brokersim.Clients} }

// brokers returns the network endpoints of the brokers, without the given ones.
func (inj *injection) brokers(except ...*brokersim.Broker) (all []brokersim.End) {
	for _, b := range inj.run.cluster.Brokers() {
		if !slices.Contains(except, b) {
			all = append(all, brokersim.B(b.ID()))
		}
	}
	return all
}

func (inj *injection) nodes() (all []brokersim.End) {
	for _, n := range inj.run.cluster.Coordinator().Nodes() {
		all = append(all, brokersim.Q(n.ID()))
	}
	return all
}

// cutOff cuts the links between a broker and other endpoints.
func (inj *injection) cutOff(b *brokersim.Broker, from ...[]brokersim.End) error {
	return inj.hold(inj.net().Cut([]brokersim.End{brokersim.B(b.ID())}, slices.Concat(from...)))
}
