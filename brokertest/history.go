package brokertest

import (
	"maps"
	"sync"

	"github.com/brokersim/brokersim/history"
)

// histories holds the histories that a test's clients report to.
type histories struct {
	mu     sync.Mutex
	groups map[string]*history.Group

	records history.Records
}

// History returns the history of a group, initially empty, for the group's clients to report to; see package
// history. It is checked by CheckInvariants and at the end of the test, taking into account which member sessions
// the cluster has ended.
func (c *C) History(group string) *history.Group {
	c.histories.mu.Lock()
	defer c.histories.mu.Unlock()
	if c.histories.groups == nil {
		c.histories.groups = map[string]*history.Group{}
	}
	h := c.histories.groups[group]
	if h == nil {
		h = &history.Group{}
		c.histories.groups[group] = h
	}
	return h
}

// Records returns the history of the cluster's records, initially empty, for producers and readers to report to;
// see package history. It is checked by CheckInvariants and at the end of the test.
func (c *C) Records() *history.Records { return &c.histories.records }

// checkGroupHistory adds the ended sessions to a history and returns its violations.
func checkGroupHistory(h *history.Group, ended []sessionEnd) []error {
	for _, e := range ended {
		h.Expired(e.member, e.at)
	}
	return h.Broken()
}

func (h *histories) all() map[string]*history.Group {
	h.mu.Lock()
	defer h.mu.Unlock()
	return maps.Clone(h.groups)
}
