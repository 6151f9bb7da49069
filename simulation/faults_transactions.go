package simulation

import (
	"context"
	"errors"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/observe/payload"
	"github.com/brokersim/brokersim/internal/search/explore"
	"github.com/brokersim/brokersim/metadata"
)

// transactionFaults lists the faults that concern transactions in particular. They hit the transaction coordinators,
// the partitions that wait for markers, and the requests between these and the applications.
var transactionFaults = []fault{
	{"kill-transaction-coordinator", "kill id's broker", onChosenBroker(transactionCoordinator, kill), fullDuration},
	{"kill-before-markers", "kill id's broker before the markers", killBeforeMarkers, fullDuration},
	{"freeze-transaction-coordinator", "pause id's broker", onChosenBroker(transactionCoordinator, withClaimedBroker(freeze)), fullDuration},
	{"cut-transaction-coordinator-from-brokers", "cut id's broker from brokers", onChosenBroker(transactionCoordinator, cutFromBrokers), fullDuration},
	{"isolate-transaction-coordinator", "leave id's broker to its clients", onChosenBroker(transactionCoordinator, isolate), fullDuration},
	{"kill-transaction-coordinators", "ids' brokers in a row", func(d *injection) error {
		return d.killLeaders(metadata.TopicPartition{Topic: metadata.TransactionsTopic, Partition: int32(d.rng.IntN(d.run.plan.Transactions.StatePartitions))})
	}, noDuration},
	{"kill-transactional-leaders", "transactions' leaders in a row", func(d *injection) error {
		return d.killLeaders(pickRandom(d.rng, d.run.plan.transactionPartitions()...))
	}, noDuration},
	{"kill-all-replicas", "kill all replicas", killReplicas, fullDuration},
	{"intercept-transaction-requests", "intercept programs", func(d *injection) error {
		keys := []kmsg.Key{kmsg.EndTxn, kmsg.EndTxn, kmsg.Produce, kmsg.InitProducerID, kmsg.AddPartitionsToTxn, kmsg.AddOffsetsToTxn, kmsg.TxnOffsetCommit}
		return d.interceptAPI(clientEnds(), d.brokers(), pickRandom(d.rng, keys...))
	}, fullDuration},
	{"intercept-markers", "intercept markers", func(d *injection) error { return d.interceptAPI(d.brokers(), d.brokers(), kmsg.WriteTxnMarkers) }, fullDuration},
	{"intercept-verification", "intercept leaders' questions", func(d *injection) error {
		return d.interceptAPI(d.brokers(), d.brokers(), kmsg.AddPartitionsToTxn)
	}, fullDuration},
}

// transactionCoordinator returns the transaction coordinator of a random application, or nil if it has none.
func transactionCoordinator(d *injection) *brokersim.Broker {
	return d.run.cluster.Cluster.TransactionCoordinator(pickRandom(d.rng, d.run.plan.Transactions.Programs...).ID)
}

// killBeforeMarkers drops WriteTxnMarkers requests between brokers and kills the next transaction coordinator that
// prepares a transaction. By then it can have written markers only to the partitions that it leads itself.
func killBeforeMarkers(d *injection) error {
	c := d.run.cluster.Cluster
	ctx, cancel := context.WithTimeout(d.Context(), d.For)
	defer cancel()
	dropped := d.net().Intercept(d.brokers(), d.brokers(), kmsg.WriteTxnMarkers.Int16(), brokersim.DropRequest)
	defer dropped.Heal()
	d.Notef("%v, until a transaction is prepared", dropped)
	for e := range c.Events(ctx, c.Snapshot().Seq) {
		if e.Kind == event.TransactionPrepared {
			b := c.TransactionCoordinator(payload.Of[payload.Transaction](e.Data).ID)
			if b == nil {
				return errNoTarget
			}
			return d.On(b, func(i *explore.Injection) error {
				d.Notef("%s is killed", b.Name())
				return i.HoldDown(func() error { defer dropped.Heal(); return b.Kill() })
			})
		}
	}
	return nil
}

// killReplicas leaves a partition that transactions write to without a leader.
func killReplicas(d *injection) error {
	c, at := d.run.cluster.Cluster, pickRandom(d.rng, d.run.plan.transactionPartitions()...)
	p, _ := c.Snapshot().Partition(at.Topic, at.Partition)
	var all sync.WaitGroup
	errs := make([]error, len(p.Assigned))
	for k, id := range p.Assigned {
		all.Go(func() {
			errs[k] = d.On(c.Broker(id), func(i *explore.Injection) error {
				d.Notef("%s, a replica of %v", i.Target, at)
				return i.HoldDown(c.Broker(id).Kill)
			})
		})
	}
	all.Wait()
	return errors.Join(errs...)
}
