package coordinator

// This file authorizes the requests that brokers forward on behalf of clients. Package permit has the rules.

import (
	"errors"
	"fmt"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/coordinator/state"
	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/internal/security/acl"
	"github.com/brokersim/brokersim/internal/security/permit"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// executeFor is executeForwarded for the part of a request that the client has the rights for.
func (a *activeCoordinator) executeFor(client acl.Client, body kmsg.Request, origin metadata.Origin, propose proposer) (kmsg.Response, error) {
	key := kmsg.Key(body.Key())
	if permit.Forwarded(key) == nil {
		return nil, fmt.Errorf("%w: API key %d in an envelope with a principal", metadata.ErrUnsupportedVersion, key)
	}
	if key == kmsg.DeleteTopics && !a.n.cfg.Broker.DeleteTopics { // As in Kafka, this error comes before that of a missing right.
		return a.executeForwarded(body, origin.Broker, propose)
	}
	// Without this, a node that has been replaced would reject a client whose right its successor has committed.
	if err := a.n.verifyLeadership(a.ctx); err != nil {
		return nil, err
	}
	check := &permit.Check{Authorizer: a.n.cfg.Authorizer, Client: client, Image: a.n.Image()}
	check.ReportTo(a.n.cfg.Observer.Events, a.n.name, key)
	if before, executed := a.n.fsm.executions.imageBefore(origin); executed && guard.RetryKeepsRights.Holds() {
		if before == nil {
			return a.recoverResult(*check, body, origin, propose)
		}
		check.Image = before
	}
	return a.executeChecked(check, body, origin, propose)
}

func (a *activeCoordinator) executeChecked(check *permit.Check, body kmsg.Request, origin metadata.Origin, propose proposer) (_ kmsg.Response, err error) {
	reply := check.Run(permit.Forwarded(kmsg.Key(body.Key())), &wire.Request{Body: body}, func() (reply wire.Reply) {
		reply.Response, err = a.executeForwarded(body, origin.Broker, propose)
		return reply
	})
	return reply.Response, err
}

// recoverResult responds to a retry of a request that was executed before the Raft snapshot from which this node was
// restored. The stored result has an entry for each item that was allowed then, but does not say which those were. So
// recoverResult tries all items, and then those that are allowed now. Neither attempt is executed again.
func (a *activeCoordinator) recoverResult(base permit.Check, body kmsg.Request, origin metadata.Origin, propose proposer) (kmsg.Response, error) {
	encoded := body.AppendTo(nil)
	for _, retry := range []permit.Retry{permit.AllWasAllowed, permit.PartWasAllowed} {
		check, req := base, kmsg.RequestForKey(body.Key()) // A rule changes both.
		req.SetVersion(body.GetVersion())
		if err := req.ReadFrom(encoded); err != nil {
			return nil, fmt.Errorf("%w: %w", metadata.ErrInvalidRequest, err)
		}
		check.Retry = retry
		fits := false
		resp, err := a.executeChecked(&check, req, origin, func(r state.Request) (state.Result, error) {
			result, err := propose(r)
			fits = !errors.Is(err, metadata.ErrMalformed) // that is the error of a result with another number of entries
			return result, err
		})
		if fits {
			return resp, err
		}
	}
	return nil, fmt.Errorf("%w: a part of it was carried out, but it is not remembered which", metadata.ErrRequestTimedOut)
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
	before *metadata.Image // nil if the request is known from a snapshot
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

// restore records the requests whose results are in a snapshot.
func (e *executions) restore(origins []metadata.Origin) {
	for _, o := range origins {
		e.remember(o, nil)
	}
}

// imageBefore reports whether a request was executed, and returns the image in which it was, if that is known.
func (e *executions) imageBefore(o metadata.Origin) (before *metadata.Image, executed bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if last, ok := e.newest[forwardingSlot{o.Broker, o.Lane}]; ok && last.origin == o {
		return last.before, true
	}
	return nil, false
}
