package rocketmq

import (
	"maps"
	"time"
)

const (
	// maxTracked limits each table of progress.
	maxTracked = 100_000
	// ratePeriod is the time over which a rate is measured.
	ratePeriod = 10 * time.Second
)

// A groupQueue is a queue as one group reads it.
type groupQueue struct {
	group string
	queue
}

// progress is what the gateway knows about the work of clients, beyond their committed offsets.
type progress struct {
	resets map[groupQueue]int64 // the offsets of a reset that no consumer has been told yet
	pulled map[groupQueue]int64 // the offset after the last pull
	groups map[string]bool      // true if a group has been used, and false if it has been deleted since

	period            int64 // counts ratePeriod since 1970
	current, previous map[flow]int64

	totals dailyTotals
}

// messageCounts are numbers of messages since the gateway's start.
type messageCounts struct{ sent, pulled int64 }

// dailyTotals has the counts now, and at the last two midnights in local time.
type dailyTotals struct {
	today                             time.Time // the last midnight
	now, beforeToday, beforeYesterday messageCounts
}

func (t *dailyTotals) advance(now time.Time) {
	year, month, day := now.Date()
	today := time.Date(year, month, day, 0, 0, 0, 0, now.Location())
	if !today.After(t.today) {
		return
	}
	t.beforeYesterday = t.now
	if today.Equal(t.today.AddDate(0, 0, 1)) {
		t.beforeYesterday = t.beforeToday
	}
	t.today, t.beforeToday = today, t.now
}

// A flow is the messages that are sent to a topic, or those that a group pulls from it. Without names it is all of them.
type flow struct {
	pulled       bool
	topic, group string
}

func newProgress() progress {
	return progress{
		resets: map[groupQueue]int64{}, pulled: map[groupQueue]int64{},
		groups: map[string]bool{}, current: map[flow]int64{},
	}
}

// reset makes the next pull of a queue move to offset. It reports false if too many resets are waiting.
func (p *progress) reset(at groupQueue, offset int64) bool {
	if _, replaces := p.resets[at]; !replaces && len(p.resets) >= maxTracked {
		return false
	}
	p.resets[at] = offset
	delete(p.pulled, at)
	return true
}

// forget removes what is known about the queues of a topic or a group that has been deleted.
func (p *progress) forget(deleted func(groupQueue) bool) {
	for _, table := range []map[groupQueue]int64{p.resets, p.pulled} {
		maps.DeleteFunc(table, func(at groupQueue, _ int64) bool { return deleted(at) })
	}
}

// noteGroup records that a group exists, or has been deleted. RocketMQ creates a group when a client first uses it.
func (p *progress) noteGroup(group string, exists bool) {
	if len(p.groups) >= maxTracked {
		clear(p.groups)
	}
	p.groups[group] = exists
}

func (p *progress) notePull(at groupQueue, next int64, count int, now time.Time) {
	if len(p.pulled) >= maxTracked {
		clear(p.pulled)
	}
	p.pulled[at] = next
	p.count(flow{true, at.topic, at.group}, count, now)
	p.totals.now.pulled += int64(count)
}

func (p *progress) noteSend(topic string, count int, now time.Time) {
	p.count(flow{topic: topic}, count, now)
	p.totals.now.sent += int64(count)
}

func (p *progress) count(f flow, n int, now time.Time) {
	p.advance(now)
	p.current[flow{pulled: f.pulled}] += int64(n)
	if len(p.current) < maxTracked {
		p.current[f] += int64(n)
	}
}

// rate returns the messages a second in the last complete period.
func (p *progress) rate(f flow, now time.Time) float64 {
	p.advance(now)
	return float64(p.previous[f]) / ratePeriod.Seconds()
}

func (p *progress) advance(now time.Time) {
	period := now.UnixNano() / int64(ratePeriod)
	if period == p.period {
		return
	}
	p.totals.advance(now) // Each midnight begins a period.
	p.previous = p.current
	if period != p.period+1 {
		p.previous = nil
	}
	p.period, p.current = period, map[flow]int64{}
}
