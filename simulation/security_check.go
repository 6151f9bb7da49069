package simulation

// This file checks the probes against the users and ACLs that the coordinator has committed. A decision is right if it
// agrees with them at some time in a window, which ends with the response or the effect:
//
//   - The coordinator decides from the current state, so its window begins when the probe was sent.
//   - A broker may be stale, as in Kafka, but never goes back. Its window begins when its process started, or when it
//     last forwarded a change that it then saw in its own metadata.

import (
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/observe/payload"
)

// A probe is one attempt of a user to use a privilege at a broker.
type probe struct {
	broker, user string
	what         privilege
	mark         string // a number that no other probe has
	sent, ended  time.Time
	outcome      Outcome
}

// A securityChange adds or removes a user's password or an ACL.
type securityChange struct {
	at      time.Time
	subject string // the user, or the ACL in words
	exists  bool
}

// securityHistory holds the probes of a run, and what the cluster's events say about them.
type securityHistory struct {
	mu      sync.Mutex
	probes  []*probe
	changes []securityChange       // in the order of the metadata log
	effects map[string]time.Time   // by the mark of the probe that caused it
	starts  map[string][]time.Time // by broker
	wrong   []error
	gaps    bool // some events were lost
}

// markBase makes the marks of probes valid values of retention.bytes that no log reaches.
const markBase = 1 << 40

func (h *securityHistory) begin(broker, user string, what privilege, now time.Time) *probe {
	h.mu.Lock()
	defer h.mu.Unlock()
	p := &probe{broker: broker, user: user, what: what, mark: fmt.Sprint(markBase + int64(len(h.probes))), sent: now}
	h.probes = append(h.probes, p)
	return p
}

func (h *securityHistory) end(p *probe, o Outcome, now time.Time) {
	h.mu.Lock()
	defer h.mu.Unlock()
	p.outcome, p.ended = o, now
}

func (h *securityHistory) record(e event.Event) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.effects == nil {
		h.effects, h.starts = map[string]time.Time{}, map[string][]time.Time{}
	}
	switch e.Kind {
	case event.Lost:
		h.gaps = true
	case event.BrokerStarted:
		h.starts[e.Node] = append(h.starts[e.Node], e.Time)
	case event.CredentialChanged:
		change := payload.Of[payload.CredentialChange](e.Data)
		h.changes = append(h.changes, securityChange{e.Time, change.User, !change.Deleted})
	case event.ACLChanged:
		change := payload.Of[payload.ACLChange](e.Data)
		if mark, ok := strings.CutPrefix(change.ACL, "allow User:nobody read topic:"); ok {
			h.effects[mark] = e.Time
		} else {
			h.changes = append(h.changes, securityChange{e.Time, change.ACL, !change.Deleted})
		}
	case event.ConfigChanged:
		h.effects[payload.Of[payload.ConfigChange](e.Data).Value] = e.Time
	case event.AccessDenied:
		if denial := payload.Of[payload.Denial](e.Data); denial.Principal == "User:"+steadyUser {
			h.wrong = append(h.wrong, fmt.Errorf("wrong refusal: %s denied %s of %s at %s, although that user always has every right",
				e.Node, denial.Request, steadyUser, clockTime(e.Time)))
		}
	default:
	}
}

func clockTime(t time.Time) string { return t.Format("15:04:05.000") }

// check returns the violations. It must be called when no probe is in progress.
func (h *securityHistory) check() []error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.gaps {
		return h.wrong
	}
	wrong, responses := h.wrong, 0
	for _, p := range h.probes {
		from := p.sent
		if !p.what.forwarded {
			from = h.knownSince(p.broker, p.sent)
		}
		require := func(allowed bool, until time.Time, violation string) {
			if !h.atSomeTime(p, allowed, from, until) {
				wrong = append(wrong, fmt.Errorf(violation+" from %s to %s (probe sent to %s at %s)",
					p.user, p.what, clockTime(from), clockTime(until), p.broker, clockTime(p.sent)))
			}
		}
		if p.outcome != Unknown {
			responses++
		}
		switch at, acted := h.effects[p.mark]; {
		case acted:
			require(true, at, "act without the right: the coordinator made a change for %s, who had no right to %v")
		case p.outcome == Acked:
			require(true, p.ended, "act without the right: %s was allowed to %v, but had no such right")
		}
		if p.outcome == Refused {
			require(false, p.ended, "wrong refusal: %s was not allowed to %v, but had that right")
		}
	}
	if responses == 0 {
		wrong = append(wrong, errors.New("no probe of a user or a right got a response"))
	}
	return wrong
}

// promptResponse is shorter than a broker waits for its own metadata to show a change that it has forwarded.
const promptResponse = 2 * time.Second

// knownSince returns a time before which a broker must know all changes, when it gets a probe that was sent at sent.
func (h *securityHistory) knownSince(broker string, sent time.Time) (since time.Time) {
	for _, started := range h.starts[broker] {
		if started.Before(sent) {
			since = started
		}
	}
	for _, p := range h.probes {
		_, acted := h.effects[p.mark]
		if acted && p.broker == broker && p.outcome == Acked && p.ended.Before(sent) && p.ended.Sub(p.sent) < promptResponse && p.sent.After(since) {
			since = p.sent
		}
	}
	return since
}

// atSomeTime reports whether the probe's user had its privilege, or lacked it, at some time in a window. Changes at
// the very ends of the window may count or not.
func (h *securityHistory) atSomeTime(p *probe, allowed bool, from, until time.Time) bool {
	if p.user == steadyUser {
		return allowed
	}
	grant, denial := p.user, ""
	if p.what != logIn {
		grant, denial = fmt.Sprintf("allow User:%s %v", p.user, p.what), fmt.Sprintf("deny User:%s %v", p.user, p.what)
	}
	granted, denied := false, false
	for _, c := range h.changes {
		if c.at.After(until) {
			break
		}
		if !c.at.Before(from) && (granted && !denied) == allowed {
			return true
		}
		switch c.subject {
		case grant:
			granted = c.exists
		case denial:
			denied = c.exists
		}
	}
	return (granted && !denied) == allowed
}
