package brokertest

import (
	"fmt"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/internal/observe/consumption"
)

// maxSkips is how many sentences about skipped records a failure shows.
const maxSkips = 3

// ListedLatest implements consumption.Observer.
func (t *consumerTracker) ListedLatest(by consumption.Sender, at consumption.Position) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, p := range t.owned[brokersim.TopicPartition{Topic: at.Topic, Partition: at.Partition}] {
		if p.owner.hasSent(by) && p.lister != p.owner {
			p.lister, p.latest = p.owner, at.Offset
		}
	}
}

// skipOf returns a sentence if a member's first fetch from a partition skips records that were written during the test,
// although the group has no committed offset there. The member must have asked for the latest offset and must not start below it,
// because it has otherwise chosen the offset itself. The caller holds t.mu.
func (t *consumerTracker) skipOf(p *trackedPartition, tp brokersim.TopicPartition, offset int64) string {
	first := p.reader != p.owner
	p.reader = p.owner
	from := max(t.logs[tp].start, t.initialLogEnds[tp], p.fetched)
	atLatest := p.lister == p.owner && offset >= p.latest
	if !first || !atLatest || p.committed > 0 || offset <= from || t.skips == maxSkips {
		return ""
	}
	t.skips++
	return fmt.Sprintf("%s has skipped offsets %d to %d of %v: its group had committed nothing there, and it started at the latest offset. "+
		"Unless the client has chosen that offset itself, let it start at the earliest one (auto.offset.reset=earliest)", p.owner.Name, from, offset-1, tp)
}

// startAt notes where the logs ended when the test began. The tracker does not know the commits from before that.
func (t *consumerTracker) startAt(logEnds map[brokersim.TopicPartition]int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.initialLogEnds = logEnds
}
