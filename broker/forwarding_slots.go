package broker

import (
	"context"
	"sync/atomic"

	"github.com/brokersim/brokersim/metadata"
)

// forwardingSlots numbers the requests that this broker forwards, so that the coordinator recognizes a duplicate (see
// metadata.Origin, where a slot is called a Lane). A request occupies its slot until the broker stops waiting for the
// response.
type forwardingSlots struct {
	broker     int32
	epoch      *atomic.Int64       // the broker epoch of the newest registration
	registered <-chan struct{}     // closed by the first registration
	free       chan forwardingSlot // the slots that are not in use
}

// A forwardingSlot carries one request at a time.
type forwardingSlot struct {
	number   int32
	requests int64 // how many requests have used the slot
}

func newForwardingSlots(broker int32, epoch *atomic.Int64, registered <-chan struct{}) *forwardingSlots {
	l := &forwardingSlots{broker: broker, epoch: epoch, registered: registered, free: make(chan forwardingSlot, metadata.ForwardingSlots)}
	for n := range int32(metadata.ForwardingSlots) {
		l.free <- forwardingSlot{number: n}
	}
	return l
}

// take waits until the broker is registered and a slot is free, and returns the origin for the next request. The
// caller must call release when the request is finished.
func (s *forwardingSlots) take(ctx context.Context) (o metadata.Origin, release func(), err error) {
	select {
	case <-s.registered:
	case <-ctx.Done():
		return o, nil, context.Cause(ctx)
	}
	select {
	case next := <-s.free:
		next.requests++
		o = metadata.Origin{Broker: s.broker, BrokerEpoch: s.epoch.Load(), Lane: next.number, Number: next.requests}
		return o, func() { s.free <- next }, nil
	case <-ctx.Done():
		return o, nil, context.Cause(ctx)
	}
}
