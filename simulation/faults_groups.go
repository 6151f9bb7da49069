package simulation

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/metadata"
)

// groupFaults lists the faults that concern groups in particular. They hit the group coordinators ("groups' broker"
// in the names), the requests of the members, and the connections from group coordinators to coordinator nodes.
var groupFaults = []fault{
	{"kill groups' broker", func(d *injection) { d.withGroupCoordinator(func(b *brokersim.Broker) { d.restart(b, process.Kill) }) }},
	{"isolate groups' broker", func(d *injection) { d.withGroupCoordinator(func(b *brokersim.Broker) { d.hold(b.Isolate()) }) }},
	{"cut groups' broker from coordinators", func(d *injection) {
		d.withGroupCoordinator(func(b *brokersim.Broker) { d.hold(d.net().Cut([]brokersim.End{brokersim.B(b.ID())}, d.nodes())) })
	}},
	{"cut groups' broker from brokers", func(d *injection) {
		d.withGroupCoordinator(func(b *brokersim.Broker) {
			d.hold(d.net().Cut([]brokersim.End{brokersim.B(b.ID())}, d.brokersBut(b)))
		})
	}},
	{"groups' brokers in a row", func(d *injection) { d.killLeadersInARow(d.offsetsPartition()) }},
	{"groups' broker and coordinator", func(d *injection) {
		d.withGroupCoordinator(func(b *brokersim.Broker) {
			n := d.n.run.cluster.Coordinator().Active()
			if n == nil || !d.n.tryClaim(b.Name(), n.Name()) {
				return
			}
			defer d.n.release(b.Name(), n.Name())
			d.logf("%s and %s, for %v", b.Name(), n.Name(), d.lasts)
			d.down(b, process.Kill)
			d.down(n, process.Kill)
			d.wait()
			d.ensureUp(b)
			d.ensureUp(n)
		})
	}},
	{"intercept members", func(d *injection) {
		clients := []brokersim.End{brokersim.Clients}
		keys := []kmsg.Key{kmsg.JoinGroup, kmsg.SyncGroup, kmsg.Heartbeat, kmsg.LeaveGroup, kmsg.OffsetCommit, kmsg.OffsetFetch, kmsg.FindCoordinator}
		d.interceptAPI(clients, d.brokers(), pick(d.rng, keys...))
	}},
	{"intercept relays", func(d *injection) { d.interceptAPI(d.brokers(), d.nodes(), kmsg.Envelope) }},
}

// offsetsPartition returns a random partition of __consumer_offsets.
func (d *injection) offsetsPartition() metadata.TopicPartition {
	return metadata.TopicPartition{Topic: metadata.OffsetsTopic, Partition: int32(d.rng.IntN(d.n.run.plan.OffsetsPartitions))}
}

// withGroupCoordinator calls do with the leader of a random partition of __consumer_offsets, if it has one.
func (d *injection) withGroupCoordinator(do func(*brokersim.Broker)) {
	at := d.offsetsPartition()
	if b := d.n.run.cluster.Cluster.Leader(at.Topic, at.Partition); b != nil {
		do(b)
	}
}

// brokersBut returns the network endpoints of all brokers except b.
func (d *injection) brokersBut(b *brokersim.Broker) (others []brokersim.End) {
	for _, e := range d.brokers() {
		if e != brokersim.B(b.ID()) {
			others = append(others, e)
		}
	}
	return others
}
