package simulation

import (
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/brokersim/brokersim/internal/rocketmq/remoting"
)

// A rocketHistory records what happens to the messages that are sent to the gateway. A message's body is its id.
type rocketHistory struct {
	mu       sync.Mutex
	messages map[string]*rocketMessage
	wrong    []error
}

type rocketMessage struct {
	due      time.Time // of a timer message
	outcome  int       // of a half message
	failures int32     // how often the group fails to process it

	acknowledged bool
	checkBacks   int
	processed    bool // the group has got it after its failures
	copies       int  // in its queue, in the end
}

func (m *rocketMessage) mustArrive() bool { return m.acknowledged && m.outcome != remoting.Rollback }

func (h *rocketHistory) sent(id string, m rocketMessage) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.messages[id] = &m
}

func (h *rocketHistory) update(id string, change func(*rocketMessage)) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if m := h.messages[id]; m != nil {
		change(m)
	} else {
		h.wrong = append(h.wrong, fmt.Errorf("invented RocketMQ message: no producer has sent %q", id))
	}
}

func (h *rocketHistory) outcome(id string) (outcome int) {
	h.update(id, func(m *rocketMessage) { outcome = m.outcome })
	return outcome
}

// delivered records a delivery to the group, and reports whether the group fails to process it.
func (h *rocketHistory) delivered(got remoting.Message, now time.Time) (fails bool) {
	h.update(string(got.Body), func(m *rocketMessage) {
		if now.Before(m.due) {
			h.wrong = append(h.wrong, fmt.Errorf("early RocketMQ message: %s came %v before its time", got.Body, m.due.Sub(now)))
		}
		fails = got.Attempts < m.failures
		m.processed = m.processed || !fails
	})
	return fails
}

func (h *rocketHistory) where(wanted func(*rocketMessage) bool) []string {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.DeleteFunc(slices.Sorted(maps.Keys(h.messages)), func(id string) bool { return !wanted(h.messages[id]) })
}

// lost returns the acknowledged messages that the group has not processed.
func (h *rocketHistory) lost() []string {
	return h.where(func(m *rocketMessage) bool { return m.mustArrive() && !m.processed })
}

// check returns the violations, once the workload has ended and the queues have been read.
func (h *rocketHistory) check() []error {
	errs := h.wrong
	report := func(what string, ids []string) {
		if len(ids) > 0 {
			errs = append(errs, fmt.Errorf("%s: %d, of which %s is %+v", what, len(ids), ids[0], *h.messages[ids[0]]))
		}
	}
	report("lost RocketMQ messages, which the group has not processed", h.lost())
	report("lost RocketMQ messages, which are not in their queue", h.where(func(m *rocketMessage) bool { return m.mustArrive() && m.copies == 0 }))
	report("duplicate RocketMQ messages", h.where(func(m *rocketMessage) bool { return m.copies > 1 }))
	report("RocketMQ messages that arrived despite a rollback", h.where(func(m *rocketMessage) bool { return m.outcome == remoting.Rollback && m.copies > 0 }))
	return errs
}
