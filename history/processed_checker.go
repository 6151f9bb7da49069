package history

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/brokersim/brokersim/internal/observe/consumption"
)

// errUndelivered means that a group has committed past a record that no member received.
var errUndelivered = errors.New("never delivered")

// clusterView returns what the cluster knows about the group. ok is false if there is no cluster, or if no check needs
// it. The caller must not hold g.mu, because the cluster reports to the group while it holds locks of its own.
func (g *Group) clusterView() (v consumption.View, ok bool) {
	g.mu.Lock()
	needed, topics := g.processing.checkRequested(), slices.Clone(g.processing.topics)
	var reported []consumption.Position
	for at := range g.processing.records {
		reported = append(reported, consumption.Position{Topic: at.topic, Partition: at.partition})
	}
	g.mu.Unlock()
	if !needed && len(consumption.Reporters(g)) == 0 {
		return consumption.View{}, false
	}
	return consumption.ViewOf(g, topics, reported)
}

// reportedView returns the view of a history without a cluster. The view has the commits that members reported.
// Since there is no log to read, it assumes that every offset below the committed offset holds a record.
func (g *Group) reportedView() (v consumption.View) {
	for _, at := range g.partitions(nil) {
		p := consumption.Partition{Topic: at.topic, Partition: at.partition}
		for _, c := range g.offsetChanges[at] {
			if c.by != nil {
				p.Moves = append(p.Moves, consumption.Move{Offset: c.offset, At: c.at, By: consumption.Client{Name: c.by.name}})
			}
			p.Committed = c.offset
		}
		p.Records = []consumption.Range{{To: p.Committed}}
		v.Partitions = append(v.Partitions, p)
	}
	return v
}

// checkProcessing finds the records that were not processed, or were processed too often. If the program does not
// report processing, it finds those that were not delivered.
func (g *Group) checkProcessing(v consumption.View) []error {
	if !g.processing.checkRequested() {
		if !v.AllReport {
			return nil
		}
		delivered := func(at topicPartition, offset int64) bool { return g.read[at][offset] }
		return g.checkGaps(v, errUndelivered, delivered, false)
	}
	processed := func(at topicPartition, offset int64) bool { return g.processing.records[at][offset].times > 0 }
	backlog := v.Final && !g.processing.allowBacklog
	broken := g.checkGaps(v, ErrUnprocessed, processed, backlog)
	if backlog {
		broken = append(broken, v.Problems...)
	}
	if g.processing.once {
		broken = append(broken, g.checkReprocessing()...)
	}
	return broken
}

// A span is a series of records of one partition that share a violation. Markers and aborted records may lie between
// them.
type span struct {
	partition   topicPartition
	first, last int64
	records     int
}

func (s span) String() string {
	if s.records == 1 {
		return fmt.Sprintf("the record at offset %d of %v", s.first, s.partition)
	}
	return fmt.Sprintf("%d records at offsets %d to %d of %v", s.records, s.first, s.last, s.partition)
}

// spanErrors collects the errors of one kind, and only counts the records of those beyond maxErrorsPerKind.
type spanErrors struct {
	kind   error
	errs   []error
	beyond int
}

func (e *spanErrors) full() bool { return len(e.errs) == maxErrorsPerKind }

func (e *spanErrors) add(s span, client, why string) {
	if e.full() {
		e.beyond += s.records
		return
	}
	at := place{s.partition.topic, position{s.partition.partition, s.first}, client}
	e.errs = append(e.errs, at.locate(fmt.Errorf("%w: %v: %s", e.kind, s, why)))
}

func (e *spanErrors) all() []error {
	if e.beyond > 0 {
		return append(e.errs, fmt.Errorf("%w: and %d more", e.kind, e.beyond))
	}
	return e.errs
}

// checkGaps returns an error for each span of records that are not done and are below the group's offset. With
// backlog, it also returns the spans at and beyond that offset.
func (g *Group) checkGaps(v consumption.View, kind error, done func(topicPartition, int64) bool, backlog bool) []error {
	found := spanErrors{kind: kind}
	// A group that must process, and has processed nothing, has not been tested, wherever it began to read.
	idle := backlog && len(g.processing.records) == 0
	for _, p := range v.Partitions {
		at, moves := topicPartition{p.Topic, p.Partition}, g.withResets(p)
		skipped := skippedBy(moves)
		if idle {
			skipped = nil
		}
		for _, s := range unprocessedSpans(p, skipped, func(offset int64) bool { return done(at, offset) }) {
			for s.first < p.Committed && s.records > 0 {
				var passed span
				commit, ok := consumption.Move{}, false
				if !found.full() {
					commit, ok = commitThatPassed(moves, s.first)
				}
				if !ok {
					commit = consumption.Move{Offset: p.Committed}
				}
				passed, s = s.split(p.Records, min(commit.Offset, p.Committed))
				found.add(passed, commit.By.Name, describeCommit(commit, v.Began))
			}
			if backlog && s.records > 0 {
				found.add(s, p.Owner.Name, describeBacklog(p, v.Began))
			}
		}
	}
	return found.all()
}

// withResets returns the moves of a partition together with the calls of Reset, oldest first. In virtual time many
// have the same time; a Reset is then taken to be the first, which excuses the most records.
func (g *Group) withResets(p consumption.Partition) []consumption.Move {
	var resets []consumption.Move
	for _, c := range g.offsetChanges[topicPartition{p.Topic, p.Partition}] {
		if c.by == nil {
			resets = append(resets, consumption.Move{Offset: c.offset, At: c.at, Reset: true})
		}
	}
	var merged []consumption.Move
	for _, m := range p.Moves {
		for ; len(resets) > 0 && !resets[0].At.After(m.At); resets = resets[1:] {
			merged = append(merged, resets[0])
		}
		merged = append(merged, m)
	}
	return append(merged, resets...)
}

// skippedBy returns the offsets that resets have skipped, unless a later reset went back to them.
func skippedBy(moves []consumption.Move) (skipped []consumption.Range) {
	var at int64
	for _, m := range moves {
		if m.Reset {
			skipped = append(skipped, consumption.Range{From: at, To: m.Offset})
			for i := range skipped {
				skipped[i].To = min(skipped[i].To, m.Offset)
			}
			skipped = slices.DeleteFunc(skipped, func(r consumption.Range) bool { return r.From >= r.To })
		}
		at = m.Offset
	}
	return skipped
}

// unprocessedSpans returns the longest spans of records that are neither done, skipped, nor possibly removed by
// compaction.
func unprocessedSpans(p consumption.Partition, skipped []consumption.Range, done func(offset int64) bool) (spans []span) {
	open := false
	for _, r := range p.Records {
		for offset := max(r.From, p.Cleaned); offset < r.To; offset++ {
			if done(offset) || slices.ContainsFunc(skipped, func(s consumption.Range) bool { return s.From <= offset && offset < s.To }) {
				open = false
				continue
			}
			if !open {
				spans, open = append(spans, span{partition: topicPartition{p.Topic, p.Partition}, first: offset}), true
			}
			s := &spans[len(spans)-1]
			s.last, s.records = offset, s.records+1
		}
	}
	return spans
}

// split divides a span into its records below an offset, of which there must be one, and the others.
func (s span) split(records []consumption.Range, at int64) (below, rest span) {
	if s.last < at {
		return s, span{}
	}
	below, rest = s, s
	below.records = 0
	for _, r := range records {
		if from, to := max(r.From, s.first), min(r.To, at); from < to {
			below.records, below.last = below.records+int(to-from), to-1
		}
		if r.To > at {
			rest.first = max(r.From, at)
			break
		}
	}
	rest.records -= below.records
	return below, rest
}

// commitThatPassed returns the newest commit that moved the group from at most the offset to beyond it.
func commitThatPassed(moves []consumption.Move, offset int64) (commit consumption.Move, ok bool) {
	for i, m := range slices.Backward(moves) {
		if m.Offset > offset && (i == 0 || moves[i-1].Offset <= offset) {
			return m, !m.Reset
		}
	}
	return consumption.Move{}, false
}

func describeCommit(c consumption.Move, began time.Time) string {
	if c.At.IsZero() {
		return fmt.Sprintf("the group's committed offset is %d", c.Offset)
	}
	text := fmt.Sprintf("%s committed offset %d", c.By.Name, c.Offset)
	if !began.IsZero() {
		text += " at " + formatSeconds(c.At.Sub(began))
	}
	if c.By.Crash != "" {
		text += fmt.Sprintf(", and %s at %s", c.By.Crash, formatSeconds(c.By.Crashed.Sub(began)))
	}
	return text
}

func describeBacklog(p consumption.Partition, began time.Time) string {
	text := "the test ended before the group had committed an offset there"
	if p.Committed >= 0 {
		text = fmt.Sprintf("the test ended with the group at offset %d", p.Committed)
	}
	switch o := p.Owner; {
	case o.Crash != "":
		text += fmt.Sprintf("; the last owner, %s, %s at %s", o.Name, o.Crash, formatSeconds(o.Crashed.Sub(began)))
	case o.Name != "":
		text += "; the last owner was " + o.Name
	}
	return text + " (wait for CaughtUp, or call AllowBacklog if the test stops early on purpose)"
}

func formatSeconds(d time.Duration) string { return fmt.Sprintf("%.3fs", d.Seconds()) }

// checkReprocessing returns an error for each span of records that were processed more than once.
func (g *Group) checkReprocessing() []error {
	found := spanErrors{kind: ErrReprocessed}
	for _, at := range slices.SortedFunc(maps.Keys(g.processing.records), byTopicAndNumber) {
		records := g.processing.records[at]
		for offsets := slices.Sorted(maps.Keys(records)); len(offsets) > 0; {
			r, n := records[offsets[0]], 1
			for n < len(offsets) && offsets[n] == offsets[n-1]+1 && records[offsets[n]] == r {
				n++
			}
			if r.times > 1 {
				why := fmt.Sprintf("processed %d times", r.times)
				if r.by != "" {
					why += ", last by " + r.by
				}
				found.add(span{at, offsets[0], offsets[n-1], n}, r.by, why)
			}
			offsets = offsets[n:]
		}
	}
	return found.all()
}

func byTopicAndNumber(a, b topicPartition) int {
	return cmp.Or(cmp.Compare(a.topic, b.topic), cmp.Compare(a.partition, b.partition))
}
