package coordinator

// This file authorizes the requests that brokers forward on behalf of clients. Package permit has the rules.

import (
	"fmt"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/acl"
	"github.com/brokersim/brokersim/internal/guard"
	"github.com/brokersim/brokersim/internal/permit"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// executeFor is executeForwarded for the part of a request that the client has the rights for.
func (a *activeCoordinator) executeFor(client acl.Client, body kmsg.Request, origin metadata.Origin, propose proposer) (kmsg.Response, error) {
	key := kmsg.Key(body.Key())
	rule := permit.Forwarded(key)
	if rule == nil {
		return nil, fmt.Errorf("%w: API key %d in an envelope with a principal", metadata.ErrUnsupportedVersion, key)
	}
	// Without this, a node that has been replaced would reject a client whose right its successor has committed.
	err := a.n.verifyLeadership(a.ctx)
	if err != nil {
		return nil, err
	}
	im := a.n.fsm.executions.imageBefore(origin)
	if im == nil || !guard.RetryKeepsRights.Holds() {
		im = a.n.Image()
	}
	check := &permit.Check{Authorizer: a.n.cfg.Authorizer, Client: client, Image: im}
	reply := check.ReportTo(a.n.cfg.Events, a.n.name, key).Run(rule, &wire.Request{Body: body}, func() (reply wire.Reply) {
		reply.Response, err = a.executeForwarded(body, origin.Broker, propose)
		return reply
	})
	return reply.Response, err
}

// executions remembers the image in which the newest request of each forwarding slot was executed. A retry is
// authorized from that image, so that it leads to the same command and gets the stored result, although the first copy
// may have deleted the client's own right, or the topic whose id it names. A Raft snapshot does not include these
// images. executions is safe for concurrent use, and a nil pointer remembers nothing.
type executions struct {
	mu     sync.Mutex
	newest map[forwardingSlot]execution
}

type forwardingSlot struct{ broker, lane int32 }

type execution struct {
	origin metadata.Origin
	before *metadata.Image
}

// remember records that a copy of a request is applied to an image. Only the first copy counts.
func (e *executions) remember(o metadata.Origin, before *metadata.Image) {
	if e == nil {
		return
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	slot := forwardingSlot{o.Broker, o.Lane}
	if last := e.newest[slot].origin; o.BrokerEpoch > last.BrokerEpoch || o.BrokerEpoch == last.BrokerEpoch && o.Number > last.Number {
		e.newest[slot] = execution{o, before}
	}
}

// imageBefore returns the image in which a request was executed, or nil if none is known.
func (e *executions) imageBefore(o metadata.Origin) *metadata.Image {
	e.mu.Lock()
	defer e.mu.Unlock()
	if last := e.newest[forwardingSlot{o.Broker, o.Lane}]; last.origin == o {
		return last.before
	}
	return nil
}
