package brokersim

import (
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brokersim/brokersim/internal/base/wording"
	"github.com/brokersim/brokersim/internal/sim/network"
)

// Intercept applies do to the Kafka requests with this API key that go from an
// end in from to an end in to, and to the responses to them.
func (n *Network) Intercept(from, to []End, apiKey int16, do Action) *Fault {
	if do == nil {
		return n.c.faults.notInjected(fmt.Errorf("Intercept(%s): no action", wording.APIName(apiKey)))
	}
	healed := make(chan struct{})
	act, what, err := do.action(n.c, healed)
	if err != nil {
		return n.c.faults.notInjected(fmt.Errorf("Intercept(%s): %w", wording.APIName(apiKey), err))
	}
	what = fmt.Sprintf("%s from %s to %s: %s", wording.APIName(apiKey), endsText(from), endsText(to), what)
	if partial, ok := do.(partialError); ok {
		return n.interceptPart(from, to, apiKey, partial, what)
	}
	var matched atomic.Bool
	return n.injectBetween("intercept", what, from, to, func(a, b []string) func() {
		stop := n.c.network.Intercept(a, b, apiKey, func(m network.Message) network.Verdict {
			matched.Store(true)
			return act(m)
		})
		return func() {
			stop()
			close(healed)
			if !matched.Load() {
				n.c.faults.noEffect.reportUnmatched(what)
			}
		}
	}).matchedIf(matched.Load)
}

// An Action is what Intercept does to a request or its response: Delay,
// HoldRequest, HoldResponse, DropRequest, DropResponse, Answer or AnswerFor.
type Action interface {
	// action returns the network action, which applies until healed is closed, and its description.
	action(c *Cluster, healed <-chan struct{}) (do network.Action, what string, err error)
}

// Delay is an Action that lets a request arrive that much later.
type Delay time.Duration

func (d Delay) action(*Cluster, <-chan struct{}) (network.Action, string, error) {
	if d < 0 {
		return nil, "", fmt.Errorf("Delay(%v): time cannot be negative", time.Duration(d))
	}
	return network.Delay(time.Duration(d)), fmt.Sprintf("delayed by %v", time.Duration(d)), nil
}

type hold int

const (
	// HoldRequest holds requests back until the [Fault] is healed. Then they arrive, even if their senders have
	// given up. This lets a test decide what happens before a request takes effect. Later requests on the same
	// connection wait too, so their order is kept.
	HoldRequest hold = iota
	// HoldResponse holds responses back until the [Fault] is healed. The requests have had
	// their effect, but the senders do not know yet. Later responses on the same connection
	// wait, too.
	HoldResponse
)

func (h hold) action(_ *Cluster, healed <-chan struct{}) (network.Action, string, error) {
	if h == HoldResponse {
		return network.HoldResponse(healed), "responses held", nil
	}
	return network.HoldRequest(healed), "requests held", nil
}

type drop int

const (
	// DropRequest discards the request and resets the connection. The request has no effect.
	DropRequest drop = iota
	// DropResponse discards the response and resets the connection. The request
	// has had its effect, but the sender does not know.
	DropResponse
)

func (d drop) action(*Cluster, <-chan struct{}) (network.Action, string, error) {
	if d == DropResponse {
		return network.DropResponse, "responses dropped", nil
	}
	return network.DropRequest, "requests dropped", nil
}

// Answer returns an Action that responds to requests with an error instead of delivering them. The error code is
// placed where the receiver itself would put it (see [Broker.FailNext]).
func Answer(err *kerr.Error) Action { return errorAction{err} }

type errorAction struct{ err *kerr.Error }

func (a errorAction) action(c *Cluster, _ <-chan struct{}) (network.Action, string, error) {
	if a.err == nil {
		return nil, "", errors.New("Answer(nil): name an error, as in kerr.NotController")
	}
	reply := func(m network.Message) []byte { return c.errorResponse(m, a.err.Code) }
	return network.Answer(errorDelay, reply), "requests fail with " + a.err.Message, nil
}
