package simulation

import (
	"context"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/metadata"
)

// transactionFaults lists the faults that concern transactions in particular. They hit the transaction coordinators
// ("id's broker" in the names), the partitions that wait for markers, and the requests between these and the applications.
var transactionFaults = []fault{
	{"kill id's broker", func(d *injection) {
		d.withTransactionCoordinator(func(b *brokersim.Broker) { d.restart(b, process.Kill) })
	}},
	{"kill id's broker before the markers", killBeforeMarkers},
	{"pause id's broker", func(d *injection) {
		d.withTransactionCoordinator(func(b *brokersim.Broker) {
			if d.n.tryClaim(b.Name()) {
				defer d.n.release(b.Name())
				pause(d, b)
			}
		})
	}},
	{"cut id's broker from brokers", func(d *injection) {
		d.withTransactionCoordinator(func(b *brokersim.Broker) { d.hold(d.net().Cut([]brokersim.End{brokersim.B(b.ID())}, d.brokersBut(b))) })
	}},
	{"leave id's broker to its clients", func(d *injection) {
		d.withTransactionCoordinator(func(b *brokersim.Broker) {
			d.hold(d.net().Cut([]brokersim.End{brokersim.B(b.ID())}, append(d.brokersBut(b), d.nodes()...)))
		})
	}},
	{"ids' brokers in a row", func(d *injection) {
		d.killLeadersInARow(metadata.TopicPartition{Topic: metadata.TransactionsTopic, Partition: int32(d.rng.IntN(d.n.run.plan.Transactions.StatePartitions))})
	}},
	{"transactions' leaders in a row", func(d *injection) { d.killLeadersInARow(pick(d.rng, d.n.run.plan.transactionPartitions()...)) }},
	{"kill all replicas", killReplicas},
	{"intercept programs", func(d *injection) {
		keys := []kmsg.Key{kmsg.EndTxn, kmsg.EndTxn, kmsg.Produce, kmsg.InitProducerID, kmsg.AddPartitionsToTxn, kmsg.AddOffsetsToTxn, kmsg.TxnOffsetCommit}
		d.interceptAPI([]brokersim.End{brokersim.Clients}, d.brokers(), pick(d.rng, keys...))
	}},
	{"intercept markers", func(d *injection) { d.interceptAPI(d.brokers(), d.brokers(), kmsg.WriteTxnMarkers) }},
	{"intercept leaders' questions", func(d *injection) { d.interceptAPI(d.brokers(), d.brokers(), kmsg.AddPartitionsToTxn) }},
}

// withTransactionCoordinator calls do with the transaction coordinator of a random application, if it has one.
func (d *injection) withTransactionCoordinator(do func(*brokersim.Broker)) {
	if b := d.n.run.cluster.Cluster.TransactionBroker(pick(d.rng, d.n.run.plan.Transactions.Programs...).ID); b != nil {
		do(b)
	}
}

// killBeforeMarkers drops WriteTxnMarkers requests between brokers and kills the next transaction coordinator that
// prepares a transaction. By then it can have written markers only to the partitions that it leads itself.
func killBeforeMarkers(d *injection) {
	c := d.n.run.cluster.Cluster
	ctx, cancel := context.WithTimeout(d.ctx, d.lasts)
	defer cancel()
	dropped := d.net().Intercept(d.brokers(), d.brokers(), kmsg.WriteTxnMarkers.Int16(), brokersim.DropRequest)
	defer dropped.Heal()
	d.logf("%v, until a transaction is decided", dropped)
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
func killReplicas(d *injection) {
	c, at := d.n.run.cluster.Cluster, pick(d.rng, d.n.run.plan.transactionPartitions()...)
	p, _ := c.Snapshot().Partition(at.Topic, at.Partition)
	var all sync.WaitGroup
	for _, id := range p.Assigned {
		all.Go(func() { d.restart(c.Broker(id), process.Kill) })
	}
	all.Wait()
}
