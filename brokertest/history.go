package brokertest

import (
	"maps"
	"sync"

	"github.com/brokersim/brokersim/history"
)

// histories are the histories that a test's clients tell.
type histories struct {
	mu     sync.Mutex
	groups map[string]*history.Group

	records history.Records
}

// History returns the history of a group, empty at first, for the group's
// clients to tell; see package history. CheckInvariants and the end of the test
// check it, with what the cluster knows about the sessions of members.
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

// Records returns the history of the cluster's records, empty at first, for producers and readers
// to tell; see package history. CheckInvariants and the end of the test check it.
func (c *C) Records() *history.Records { return &c.histories.records }

// kept tells a history which sessions have ended, and returns the rules that it breaks.
func kept(h *history.Group, ended []sessionEnd) []error {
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
