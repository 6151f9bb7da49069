package state

import (
	"bytes"
	"fmt"
	"maps"
	"slices"

	"github.com/brokersim/brokersim/metadata"
)

// outcomes holds, by broker id, the result of the newest request in each forwarding slot. Only the newest process of
// each broker that has sent a request is kept.
type outcomes map[int32]forwardingSlots

type forwardingSlots struct {
	epoch int64 // the broker epoch
	last  [metadata.ForwardingSlots]outcome
}

// An outcome is the stored result of one request.
type outcome struct {
	number int64
	result []byte // what Request.encodeResult wrote; nil if that was larger than maxOutcome
}

// maxOutcome is the largest result, in bytes, that is remembered. metadata.MaxNewPartitions new topics fit.
const maxOutcome = 256 << 10

func outcomeOf(number int64, c Request, r Result) outcome {
	e := metadata.Encoder{}
	c.encodeResult(&e, r)
	if len(e.Buf) > maxOutcome {
		return outcome{number: number}
	}
	return outcome{number, bytes.Clone(e.Buf)}
}

// storedResult decodes the stored result of an earlier copy of c.
func (o outcome) storedResult(c Request) Result {
	if o.result == nil {
		return Result{Err: fmt.Errorf("%w: it was carried out, but its result is not remembered", metadata.ErrRequestTimedOut)}
	}
	d := metadata.NewDecoder(o.result)
	r := c.decodeResult(d)
	if err := d.End(); err != nil {
		return Result{Err: fmt.Errorf("%w: another request had this number: %w", metadata.ErrInvalidRequest, err)}
	}
	return r
}

// last returns the outcome of the newest request in a forwarding slot, or the zero outcome if there was none.
func (o outcomes) last(of metadata.Origin) outcome {
	if l := o[of.Broker]; l.epoch == of.BrokerEpoch {
		return l.last[of.Lane]
	}
	return outcome{}
}

func (o outcomes) remember(of metadata.Origin, what outcome) {
	l := o[of.Broker]
	if l.epoch != of.BrokerEpoch {
		l = forwardingSlots{epoch: of.BrokerEpoch}
	}
	l.last[of.Lane] = what
	o[of.Broker] = l
}

// Executed returns the requests whose results are stored. Only the goroutine that calls Apply may call it.
func (s *State) Executed() (origins []metadata.Origin) {
	for _, id := range slices.Sorted(maps.Keys(s.outcomes)) {
		l := s.outcomes[id]
		for slot, what := range l.last {
			if what.number > 0 {
				origins = append(origins, metadata.Origin{Broker: id, BrokerEpoch: l.epoch, Lane: int32(slot), Number: what.number})
			}
		}
	}
	return origins
}

func (o outcomes) encode(e *metadata.Encoder) {
	e.Len(len(o))
	for _, id := range slices.Sorted(maps.Keys(o)) {
		l := o[id]
		e.Int(int64(id))
		e.Int(l.epoch)
		e.Len(l.usedCount())
		for slot, what := range l.last {
			if what.number > 0 {
				e.Int(int64(slot))
				e.Int(what.number)
				e.Bytes(what.result)
			}
		}
	}
}

// usedCount returns how many forwarding slots have had a request.
func (s forwardingSlots) usedCount() (n int) {
	for _, what := range s.last {
		if what.number > 0 {
			n++
		}
	}
	return n
}

func decodeOutcomes(d *metadata.Decoder) outcomes {
	n, last := d.Len(3), int32(0)
	o := outcomes{} // not preallocated for n, because a decoded entry is much larger than its encoding
	for i := range n {
		id, l := d.Int32(), forwardingSlots{epoch: d.Int()}
		l.decode(d)
		if i > 0 && id <= last {
			d.Fail("the requests of broker %d are out of order", id)
		}
		if d.Err() != nil {
			return nil
		}
		o[id], last = l, id
	}
	return o
}

func (s *forwardingSlots) decode(d *metadata.Decoder) {
	last := int32(-1)
	for range d.Len(3) {
		slot, what := d.Int32(), outcome{d.Int(), d.Bytes(maxOutcome)}
		if slot <= last || slot >= metadata.ForwardingSlots || what.number <= 0 {
			d.Fail("request %d in forwarding slot %d after slot %d", what.number, slot, last)
		}
		if d.Err() != nil {
			return
		}
		s.last[slot], last = what, slot
	}
}
