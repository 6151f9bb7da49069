package state

import (
	"fmt"

	"github.com/brokersim/brokersim/metadata"
)

// A DeduplicatedRequest executes a client's request at most once. A broker that gets no response sends the request again, and both
// copies may arrive. The second copy changes nothing and gets the result of the first. A copy that arrives after a
// newer request in the same forwarding slot has no effect.
type DeduplicatedRequest struct {
	metadata.Origin
	Request Request
}

// A Request is a command whose result can be stored for deduplication. Only the part that the client receives is
// stored. Names and configs are not, because every copy of the request contains them.
type Request interface {
	Command
	encodeResult(*metadata.Encoder, Result)
	decodeResult(*metadata.Decoder) Result
}

// apply compares the request's number with that of the last request in its forwarding slot. It rejects requests from
// a broker process that has been replaced, which may arrive late.
func (c DeduplicatedRequest) apply(w *execution) {
	if _, ok := w.currentBroker(c.Broker, c.BrokerEpoch); !ok {
		return
	}
	switch last := w.outcomes.last(c.Origin); {
	case c.Number < last.number:
		w.result.Err = fmt.Errorf("%w: request %d of broker %d is over, %d has followed it", metadata.ErrRequestTimedOut, c.Number, c.Broker, last.number)
	case c.Number == last.number:
		w.result = last.storedResult(c.Request)
	default:
		c.Request.apply(w)
		w.outcomes.remember(c.Origin, outcomeOf(c.Number, c.Request, w.result))
	}
}

func (c DeduplicatedRequest) encode(e *metadata.Encoder) {
	e.Byte(tagOnce)
	e.Origin(c.Origin)
	c.Request.encode(e)
}

func decodeOnce(d *metadata.Decoder) Command {
	c := DeduplicatedRequest{Origin: d.Origin()}
	tag := d.Byte()
	if tag == tagOnce {
		d.Fail("a request within a request")
		return nil
	}
	var ok bool
	if c.Request, ok = decodeTagged(d, tag).(Request); !ok {
		d.Fail("a command with tag %d is no client's request", tag)
		return nil
	}
	return c
}
