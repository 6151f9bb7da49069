package explore

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/brokersim/brokersim"
)

// This file has the rule that no schedule loses a record that Kafka would keep.

// A Loss says whether a broker may lack records that it once held.
type Loss int

// The states of a broker's loss.
const (
	NoLoss        Loss = iota
	TemporaryLoss      // until the broker has registered again and is back in every ISR
	PermanentLoss      // for the rest of the run, because the broker may notice the damage at any time
)

type brokerLoss struct {
	Loss
	epoch int64 // the broker's epoch when it lost the records
}

// LoseRecords calls inject, which destroys records on the target broker's disk, if the cluster survives that.
//
// If Config.MinCopies is known, all but one of the copies may be lost at a time, whatever else happens to the cluster.
// Otherwise the fault takes place only while every ISR is full, and no other node gets a fault until every ISR is full
// again. Kafka survives that with any min.insync.replicas.
func (i *Injection) LoseRecords(inject func() error) error {
	r, broker := i.Run, i.node.(*brokersim.Broker).ID()
	if r.config.MinCopies > 0 {
		if !r.admitLoss(broker, r.cluster.Snapshot()) {
			return errors.New("too many brokers would have lost records, so acknowledged records could have been lost")
		}
		return inject()
	}
	var others []string
	for _, n := range r.Nodes() {
		if n != i.node {
			others = append(others, n.Name())
		}
	}
	if !r.TryClaim(others...) {
		return errors.New("another node had a fault, so acknowledged records could have been lost")
	}
	defer r.Release(others...)
	if err := survivesLossOf(broker, r.cluster.Snapshot()); err != nil {
		return fmt.Errorf("acknowledged records could have been lost: %w", err)
	}
	defer r.awaitRecovery()
	return inject()
}

// survivesLossOf returns an error unless other brokers hold every committed record of this broker.
func survivesLossOf(broker int32, s brokersim.Snapshot) error {
	if full, why := brokersim.FullISR()(s); !full {
		return fmt.Errorf("the cluster was waiting for %s", why)
	}
	for _, p := range s.Partitions {
		if slices.Contains(p.Assigned, broker) && (len(p.Assigned) == 1 || len(p.Removing) > 0) {
			return fmt.Errorf("%s-%d had one replica, or was being reassigned", p.Topic, p.Partition)
		}
	}
	return nil
}

// admitLoss counts the broker among those that have lost records, unless they would then be MinCopies.
func (r *Run) admitLoss(broker int32, s brokersim.Snapshot) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	maps.DeleteFunc(r.losses, func(id int32, l brokerLoss) bool {
		return l.Loss == NoLoss || l.Loss == TemporaryLoss && hasRecovered(s, id, l.epoch)
	})
	before, counted := r.losses[broker]
	if !counted && len(r.losses)+1 >= r.config.MinCopies {
		return false
	}
	b, _ := s.Broker(broker)
	r.losses[broker] = brokerLoss{max(before.Loss, TemporaryLoss), b.Epoch}
	return true
}

// hasRecovered reports whether a broker is in the ISR of all its partitions, under a registration after that epoch.
func hasRecovered(s brokersim.Snapshot, id int32, epoch int64) bool {
	b, _ := s.Broker(id)
	return b.Epoch > epoch && b.Registration == brokersim.Unfenced && !slices.ContainsFunc(s.Partitions, func(p brokersim.PartitionState) bool {
		return slices.Contains(p.Assigned, id) && !slices.Contains(p.ISR, id)
	})
}

// LossOf returns the state of a broker's loss. Only a run with Config.MinCopies keeps track of it.
func (r *Run) LossOf(broker int32) Loss {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.losses[broker].Loss
}

// SetLoss corrects the TemporaryLoss that LoseRecords assumes.
func (r *Run) SetLoss(broker int32, l Loss) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.losses[broker] = brokerLoss{l, r.losses[broker].epoch}
}
