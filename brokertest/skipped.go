package brokertest

import (
	"fmt"

	"github.com/brokersim/brokersim"
)

// maxSkips is how many sentences about skipped records a failure shows.
const maxSkips = 3

// skipOf returns a sentence if a member's first fetch from a partition skips records that were written during the test,
// although the group has no committed offset there. The caller holds t.mu.
func (t *consumerTracker) skipOf(p *trackedPartition, tp brokersim.TopicPartition, offset int64) string {
	first := p.reader != p.owner
	p.reader = p.owner
	from := max(t.logs[tp].start, t.initialLogEnds[tp], p.fetched)
	if !first || p.committed > 0 || offset <= from || t.skips == maxSkips {
		return ""
	}
	t.skips++
	return fmt.Sprintf("%s has skipped offsets %d to %d of %v: its group had committed nothing there, and it started at the latest offset. "+
		"Let the client start at the earliest one (auto.offset.reset=earliest)", p.owner.Name, from, offset-1, tp)
}

// startAt notes where the logs ended when the test began. The tracker does not know the commits from before that.
func (t *consumerTracker) startAt(logEnds map[brokersim.TopicPartition]int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.initialLogEnds = logEnds
}
