package simulation

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/internal/search/explore"
	"github.com/brokersim/brokersim/metadata"
)

// groupFaults lists the faults that concern groups in particular. They hit the group coordinators, the requests of the
// members, and the connections from group coordinators to coordinator nodes.
var groupFaults = []fault{
	{"kill-group-coordinator", "kill groups' broker", onChosenBroker(groupCoordinator, kill), fullDuration},
	{"isolate-group-coordinator", "isolate groups' broker", onChosenBroker(groupCoordinator, isolate), fullDuration},
	{"cut-group-coordinator-from-quorum", "cut groups' broker from coordinators", onChosenBroker(groupCoordinator, cutFromQuorum), fullDuration},
	{"cut-group-coordinator-from-brokers", "cut groups' broker from brokers", onChosenBroker(groupCoordinator, cutFromBrokers), fullDuration},
	{"kill-group-coordinators", "groups' brokers in a row", func(d *injection) error { return d.killLeaders(d.offsetsPartition()) }, noDuration},
	{"kill-group-and-active-coordinator", "groups' broker and coordinator", onChosenBroker(groupCoordinator, withClaimedBroker(killWithActiveNode)), fullDuration},
	{"intercept-group-requests", "intercept members", func(d *injection) error {
		keys := []kmsg.Key{kmsg.JoinGroup, kmsg.SyncGroup, kmsg.Heartbeat, kmsg.LeaveGroup, kmsg.OffsetCommit, kmsg.OffsetFetch, kmsg.FindCoordinator}
		if groups := d.run.plan.Groups; len(groups) > 0 && groups[0].ConsumerProtocol > 0 {
			keys = append(keys, kmsg.ConsumerGroupHeartbeat, kmsg.ConsumerGroupHeartbeat, kmsg.ConsumerGroupHeartbeat)
		}
		return d.interceptAPI(clientEnds(), d.brokers(), pickRandom(d.rng, keys...))
	}, fullDuration},
	{"intercept-forwarded-requests", "intercept relays", func(d *injection) error { return d.interceptAPI(d.brokers(), d.nodes(), kmsg.Envelope) }, fullDuration},
}

// offsetsPartition returns a random partition of __consumer_offsets.
func (inj *injection) offsetsPartition() metadata.TopicPartition {
	return metadata.TopicPartition{Topic: metadata.OffsetsTopic, Partition: int32(inj.rng.IntN(inj.run.plan.OffsetsPartitions))}
}

// groupCoordinator returns the leader of a random partition of __consumer_offsets, or nil if it has none.
func groupCoordinator(d *injection) *brokersim.Broker {
	at := d.offsetsPartition()
	return d.run.cluster.Cluster.Leader(at.Topic, at.Partition)
}

func cutFromQuorum(d *injection, b *brokersim.Broker) error  { return d.cutOff(b, d.nodes()) }
func cutFromBrokers(d *injection, b *brokersim.Broker) error { return d.cutOff(b, d.brokers(b)) }

// killWithActiveNode kills a broker and the active coordinator node at the same time.
func killWithActiveNode(d *injection, b *brokersim.Broker) error {
	n := d.run.cluster.Coordinator().Active()
	if n == nil {
		return errNoTarget
	}
	return d.On(n, func(*explore.Injection) error {
		d.Notef("%s and %s", b.Name(), n.Name())
		d.takeNodeDown(b, explore.Node.Kill)
		d.takeNodeDown(n, explore.Node.Kill)
		d.Hold()
		d.EnsureUp(b)
		d.EnsureUp(n)
		return nil
	})
}
