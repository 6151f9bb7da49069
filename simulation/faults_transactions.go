package simulation

import (
	"context"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/metadata"
)

// transactionMenu is the faults that concern transactions in particular. They hit the brokers of
// the ids, the partitions that wait for markers, and the messages between these and the programs.
var transactionMenu = []fault{
	{"kill id's broker", func(d *deed) { d.atID(func(b *brokersim.Broker) { d.restart(b, process.Kill) }) }},
	{"kill id's broker before the markers", killBeforeMarkers},
	{"pause id's broker", func(d *deed) {
		d.atID(func(b *brokersim.Broker) {
			if d.n.take(b.Name()) {
				defer d.n.release(b.Name())
				pause(d, b)
			}
		})
	}},
	{"cut id's broker from brokers", func(d *deed) {
		d.atID(func(b *brokersim.Broker) { d.link(d.net().Cut([]brokersim.End{brokersim.B(b.ID())}, d.brokersBut(b))) })
	}},
	{"leave id's broker to its clients", func(d *deed) {
		d.atID(func(b *brokersim.Broker) {
			d.link(d.net().Cut([]brokersim.End{brokersim.B(b.ID())}, append(d.brokersBut(b), d.nodes()...)))
		})
	}},
	{"ids' brokers in a row", func(d *deed) {
		d.inARow(metadata.TopicPartition{Topic: metadata.TransactionsTopic, Partition: int32(d.rng.IntN(d.n.run.plan.Transactions.StatePartitions))})
	}},
	{"transactions' leaders in a row", func(d *deed) { d.inARow(pick(d.rng, d.n.run.plan.transactionPlaces()...)) }},
	{"kill all replicas", killReplicas},
	{"intercept programs", func(d *deed) {
		keys := []kmsg.Key{kmsg.EndTxn, kmsg.EndTxn, kmsg.Produce, kmsg.InitProducerID, kmsg.AddPartitionsToTxn, kmsg.AddOffsetsToTxn, kmsg.TxnOffsetCommit}
		d.disturb([]brokersim.End{brokersim.Clients}, d.brokers(), pick(d.rng, keys...))
	}},
	{"intercept markers", func(d *deed) { d.disturb(d.brokers(), d.brokers(), kmsg.WriteTxnMarkers) }},
	{"intercept leaders' questions", func(d *deed) { d.disturb(d.brokers(), d.brokers(), kmsg.AddPartitionsToTxn) }},
}

// atID calls do with the broker of some program's id, if it has one.
func (d *deed) atID(do func(*brokersim.Broker)) {
	if b := d.n.run.cluster.Cluster.TransactionBroker(pick(d.rng, d.n.run.plan.Transactions.Programs...).ID); b != nil {
		do(b)
	}
}

// killBeforeMarkers kills the next broker that decides a transaction, when it can have marked only
// the partitions that it leads itself.
func killBeforeMarkers(d *deed) {
	c := d.n.run.cluster.Cluster
	ctx, cancel := context.WithTimeout(d.ctx, d.lasts)
	defer cancel()
	dropped := d.net().Intercept(d.brokers(), d.brokers(), kmsg.WriteTxnMarkers.Int16(), brokersim.DropRequest)
	defer dropped.Heal()
	d.say("%v, until a transaction is decided", dropped)
	for e := range c.Events(ctx, c.Snapshot().Seq) {
		if id, _ := e.Data["id"].(string); e.Kind == event.TransactionPrepared {
			if b := c.TransactionBroker(id); b != nil {
				d.restart(b, func(p process) error { defer dropped.Heal(); return p.Kill() })
			}
			return
		}
	}
}

// killReplicas leaves a partition that transactions write to without a leader.
func killReplicas(d *deed) {
	c, at := d.n.run.cluster.Cluster, pick(d.rng, d.n.run.plan.transactionPlaces()...)
	p, _ := c.Snapshot().Partition(at.Topic, at.Partition)
	var all sync.WaitGroup
	for _, id := range p.Assigned {
		all.Go(func() { d.restart(c.Broker(id), process.Kill) })
	}
	all.Wait()
}
