package state

import (
	"fmt"

	"github.com/brokersim/brokersim/metadata"
)

// UnregisterBroker makes the cluster forget a broker, whether or not it runs or has replicas.
type UnregisterBroker struct{ ID int32 }

// apply leaves the broker in the replica lists, but removes it from every ISR and ELR. Without the registration, a
// later process cannot prove that it has the same disk.
func (c UnregisterBroker) apply(w *execution) {
	b, known := w.image.Broker(c.ID)
	if !known {
		w.result.Err = fmt.Errorf("%w: broker %d", metadata.ErrBrokerIDNotRegistered, c.ID)
		return
	}
	delete(w.live, c.ID)
	w.result.Deltas = append(w.result.Deltas, metadata.BrokerUnregistered{ID: b.ID})
	w.result.Brokers = append(w.result.Brokers, BrokerChange{Broker: b, What: Unregistered})
	w.removeFromISRs(c.ID, true)
}

func (c UnregisterBroker) encode(e *metadata.Encoder) {
	e.Byte(tagUnregisterBroker)
	e.Int(int64(c.ID))
}

func (c UnregisterBroker) encodeResult(e *metadata.Encoder, r Result) { encodeError(e, r.Err) }

func (c UnregisterBroker) decodeResult(d *metadata.Decoder) Result {
	return Result{Err: decodeError(d)}
}
