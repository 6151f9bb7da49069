package brokertest

import (
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/brokersim/brokersim/history"
	"github.com/brokersim/brokersim/internal/observe/consumption"
	"github.com/brokersim/brokersim/internal/observe/trace"
	"github.com/brokersim/brokersim/internal/sim/machine"
)

// histories holds the histories that a test's clients report to.
type histories struct {
	mu     sync.Mutex
	groups map[string]*history.Group

	records history.Records
	final   atomic.Bool // the test has ended without a failure, so its groups must have processed everything
}

// History returns the history of a group, initially empty, for the group's clients to report to; see package
// history. It is checked by CheckInvariants and at the end of the test, against what the cluster knows: its logs, the
// group's commits, killed clients and ended sessions. One report is enough to find records that a program has lost:
//
//	c.History("billing").Processed(r.Topic, r.Partition, r.Offset)
func (c *C) History(group string) *history.Group {
	c.histories.mu.Lock()
	defer c.histories.mu.Unlock()
	if c.histories.groups == nil {
		c.histories.groups = map[string]*history.Group{}
	}
	h := c.histories.groups[group]
	if h == nil {
		h = &history.Group{}
		consumption.Bind(h, func(topics []string, reported []consumption.Position) consumption.View {
			return c.groupView(group, topics, reported)
		})
		c.histories.groups[group] = h
	}
	return h
}

// Records returns the history of the cluster's records, initially empty, for producers and readers to report to;
// see package history. It is checked by CheckInvariants and at the end of the test.
func (c *C) Records() *history.Records { return &c.histories.records }

// tally tells the viewer how many records the histories count as processed, lost and duplicated.
func (c *C) tally() {
	viewer := machine.TraceOf(c.Coordinator().Node(1))
	if !viewer.On() {
		return
	}
	c.histories.mu.Lock()
	groups := slices.Collect(maps.Values(c.histories.groups))
	c.histories.mu.Unlock()
	counts := c.histories.records.Count()
	tally := trace.Tally{Lost: counts.Lost, Duplicated: counts.Doubled}
	for _, g := range groups {
		records, _ := g.CountProcessed()
		tally.Processed += records
	}
	viewer.Add(trace.Entry{Kind: trace.Tallied, Tally: &tally})
}

// checkGroups adds the ended sessions to the history of each group, and returns the violations.
func (h *histories) checkGroups(ended map[string][]sessionEnd) (violations []error) {
	h.mu.Lock()
	groups := maps.Clone(h.groups)
	h.mu.Unlock()
	for _, id := range slices.Sorted(maps.Keys(groups)) {
		for _, e := range ended[id] {
			groups[id].Expired(e.member, e.at)
		}
		for _, err := range groups[id].Broken() {
			violations = append(violations, fmt.Errorf("group %s: %w", id, err))
		}
	}
	return violations
}

// existing returns the history of a group, or nil if the test has not asked for it.
func (h *histories) existing(group string) *history.Group {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.groups[group]
}
