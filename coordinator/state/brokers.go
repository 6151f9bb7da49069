package state

import (
	"fmt"
	"slices"

	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/metadata"
)

// apply registers a broker's process. The broker starts out fenced and in no ISR.
func (c RegisterBroker) apply(w *execution) {
	old, known := w.image.Broker(c.Broker.ID)
	switch {
	case c.Broker.ID < 0 || c.Broker.Incarnation.IsZero():
		w.result.Err = fmt.Errorf("%w: a registration needs an id of at least 0 and an incarnation, broker %d has %v",
			metadata.ErrInvalidRequest, c.Broker.ID, c.Broker.Incarnation)
		return
	case known && old.Incarnation == c.Broker.Incarnation:
		c.reregister(w, old)
		return
	case known && old.Active():
		w.result.Err = fmt.Errorf("%w: another process of broker %d is registered with epoch %d and not fenced",
			metadata.ErrDuplicateBrokerRegistration, c.Broker.ID, old.Epoch)
		return
	}
	b := metadata.Broker{
		ID: c.Broker.ID, Epoch: w.offset, UnfencedEpoch: -1, Incarnation: c.Broker.Incarnation,
		Rack: c.Broker.Rack, Endpoints: c.Broker.Endpoints, Fenced: true,
	}
	if known {
		b.UnfencedEpoch = old.UnfencedEpoch
	}
	clean := !known || c.isCleanRestart(old) || !guard.UncleanLeavesISR.Holds()
	w.result.BrokerEpoch, w.result.Clean = b.Epoch, clean
	w.changeBroker(b, Registered, "")
	w.removeFromISRs(b.ID, !clean)
}

// reregister handles a process that is already registered; the process keeps its epoch. It registers again because
// the first response was lost, or because its address has changed.
func (c RegisterBroker) reregister(w *execution, old metadata.Broker) {
	w.result.BrokerEpoch, w.result.Clean = old.Epoch, true
	if old.Rack == c.Broker.Rack && slices.Equal(old.Endpoints, c.Broker.Endpoints) {
		return
	}
	old.Rack, old.Endpoints = c.Broker.Rack, c.Broker.Endpoints
	w.setBroker(old)
}

// isCleanRestart reports whether the broker's previous process shut down cleanly (KIP-966). That process left its
// epoch on disk as proof that the disk holds everything that it ever acknowledged. An epoch older than the last
// unfenced one proves nothing, because the broker was in the cluster after that epoch.
func (c RegisterBroker) isCleanRestart(old metadata.Broker) bool {
	return c.PreviousEpoch >= 0 && old.UnfencedEpoch <= c.PreviousEpoch && c.PreviousEpoch <= old.Epoch
}

// removeFromISRs removes a broker from every ISR and, if lost says that it may have lost data, from every ELR too.
func (e *execution) removeFromISRs(id int32, lost bool) {
	who := metadata.NoLeader
	if lost {
		who = id
	}
	e.changePartitionsOn(id, func(p metadata.Partition) (intent, bool) {
		in := slices.Contains(p.ISR, id)
		if !in && !(lost && slices.Contains(p.ELR, id)) {
			return intent{}, false
		}
		isr := p.ISR
		if in {
			isr = without(p.ISR, []int32{id})
		}
		return intent{isr: isr, lost: who}, true
	})
}

// currentBroker returns the broker if it is registered with this epoch. Otherwise the command is stale, and
// currentBroker sets the result's error.
func (e *execution) currentBroker(id int32, epoch int64) (metadata.Broker, bool) {
	b, known := e.image.Broker(id)
	switch {
	case !known:
		e.result.Err = fmt.Errorf("%w: broker %d", metadata.ErrBrokerIDNotRegistered, id)
	case b.Epoch != epoch:
		e.result.Err = fmt.Errorf("%w: broker %d has %d, not %d", metadata.ErrStaleBrokerEpoch, id, b.Epoch, epoch)
	default:
		return b, true
	}
	return b, false
}

// apply ends a session: the broker leaves every ISR, and every partition that it led gets another
// leader, all in this one command.
func (c FenceBroker) apply(w *execution) {
	b, ok := w.currentBroker(c.ID, c.Epoch)
	if !ok || b.Fenced {
		return
	}
	b.Fenced = true
	w.changeBroker(b, Fenced, c.Reason)
	w.removeFromISRs(b.ID, false)
}

// apply unfences a broker and retries the election for each of its partitions that has no leader. Other partitions
// gain no new candidate. A broker that is shutting down cannot be unfenced under the same epoch.
func (c UnfenceBroker) apply(w *execution) {
	b, ok := w.currentBroker(c.ID, c.Epoch)
	if !ok || !b.Fenced || b.ShuttingDown {
		return
	}
	b.Fenced, b.UnfencedEpoch = false, b.Epoch
	w.changeBroker(b, Unfenced, "")
	w.changePartitionsOn(b.ID, func(p metadata.Partition) (intent, bool) { return keepISRIntent(p), p.Leader == metadata.NoLeader })
}

// apply starts a controlled shutdown (KIP-841): the broker leaves every ISR and leads no partition from now on. A
// partition whose last in-sync replica it was has no leader until the broker is back, because only this broker stays
// eligible.
func (c BeginShutdown) apply(w *execution) {
	b, ok := w.currentBroker(c.ID, c.Epoch)
	if !ok || b.ShuttingDown {
		return
	}
	b.ShuttingDown = true
	w.changeBroker(b, ShuttingDown, "")
	w.removeFromISRs(b.ID, false)
}

// apply allocates the next block of unused producer ids to a broker.
func (c AllocateProducerIDs) apply(w *execution) {
	if _, ok := w.currentBroker(c.Broker, c.BrokerEpoch); !ok {
		return
	}
	if c.Count < 1 {
		w.result.Err = fmt.Errorf("%w: a block of %d producer ids", metadata.ErrInvalidRequest, c.Count)
		return
	}
	first := w.image.NextProducerID()
	if first == 0 {
		first = max(c.From, 0)
	}
	next := first + int64(c.Count)
	if next < first {
		w.result.Err = fmt.Errorf("%w: all producer ids are given out", metadata.ErrUnknownServer)
		return
	}
	w.result.FirstProducerID = first
	w.result.Deltas = append(w.result.Deltas, metadata.ProducerIDsAllocated{Next: next})
}
