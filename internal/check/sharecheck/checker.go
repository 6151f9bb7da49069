package sharecheck

import (
	"fmt"
	"slices"
	"sync"
	"time"
)

// maxViolations limits how many violations a Checker keeps.
const maxViolations = 20

// A Checker is an Observer that checks the steps. Its zero value is ready to use. Its memory follows the records in
// flight.
type Checker struct {
	mu         sync.Mutex
	partitions map[ID]*partition
	violations []error
}

// A partition is the model of one share partition.
type partition struct {
	epoch    int32   // the newest leader epoch in which the state was loaded
	start    int64   // the highest start offset that is known to be stored
	done     offsets // the records from start on that a leader may treat as final
	accepted offsets // the records from start on whose accept was confirmed
	leaders  map[int32]*leader
}

// A leader is the model of one leadership.
type leader struct {
	first   bool // the Checker saw no earlier leader, so it believes the loaded state
	locks   []lock
	deposed bool // a successor had read the state when the current write began
}

type lock struct {
	span
	member   string
	deadline time.Time
}

// Violations returns an error for each step that broke a rule.
func (c *Checker) Violations() []error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.violations)
}

// ShareStep checks one step. It is safe for concurrent use, but the steps of one leadership must come in order.
func (c *Checker) ShareStep(s Step) {
	c.mu.Lock()
	defer c.mu.Unlock()
	p, known := c.partitions[s.ID]
	if !known {
		if c.partitions == nil {
			c.partitions = map[ID]*partition{}
		}
		p = &partition{start: s.First, leaders: map[int32]*leader{}}
		c.partitions[s.ID] = p
	}
	if s.Kind == Loaded {
		p.leaders[s.LeaderEpoch] = &leader{first: !known}
	}
	if s.Kind == Confirmed && s.Last >= p.start { // The leader may have dropped the state by now.
		p.accepted = p.accepted.with(span{s.First, s.Last})
	}
	l := p.leaders[s.LeaderEpoch]
	if l == nil {
		return
	}
	if broken := p.step(l, s); broken != "" && len(c.violations) < maxViolations {
		c.violations = append(c.violations, fmt.Errorf("share group %q, %s-%d in leader epoch %d: %s", s.Group, s.Topic, s.Partition, s.LeaderEpoch, broken))
	}
}

// step applies s to the model, and describes the rule that s breaks, if any.
func (p *partition) step(l *leader, s Step) (broken string) {
	records := span{s.First, s.Last}
	switch s.Kind {
	case Loaded:
		if s.First < p.start && s.LeaderEpoch >= p.epoch {
			return fmt.Sprintf("Q5: the start offset went back from %d to %d", p.start, s.First)
		}
		p.epoch = max(p.epoch, s.LeaderEpoch)
		return p.advance(s.First)
	case Writing:
		l.deposed = s.LeaderEpoch < p.epoch
	case Written:
		if l.deposed {
			return fmt.Sprintf("Q6: a write was stored after the leader of epoch %d had read the state", p.epoch)
		}
		return p.advance(s.First)
	case Unloaded:
		delete(p.leaders, s.LeaderEpoch)
	case Inherited:
		if l.first {
			p.done = p.done.with(records)
		}
	case Delivered:
		broken = p.checkDelivery(l, s)
		l.lock(s)
	case Renewed, Accepted, Rejected, Released:
		if !l.holds(s) {
			broken = fmt.Sprintf("Q4: the acknowledgement of %v by %q took effect without a lock", records, s.Member)
		}
		p.settle(l, s)
	case Unlocked, Skipped:
		p.settle(l, s)
	case Confirmed, DeadLettered: // The records were done before.
	}
	return broken
}

func (p *partition) checkDelivery(l *leader, s Step) string {
	records := span{s.First, s.Last}
	for _, k := range l.locks {
		if k.overlaps(records) && s.Time.Before(k.deadline) {
			return fmt.Sprintf("Q1: %v went to %q while %q had locked %v", records, s.Member, k.member, k.span)
		}
	}
	switch {
	case s.LeaderEpoch >= p.epoch && (s.First < p.start || slices.ContainsFunc(p.accepted, records.overlaps)):
		return fmt.Sprintf("Q3: %v went to %q although a record among them was final", records, s.Member)
	case s.Last >= s.HighWatermark:
		return fmt.Sprintf("Q5: %v went to %q, but the high watermark is %d", records, s.Member, s.HighWatermark)
	case s.Limit > 2 && s.Deliveries >= s.Limit && s.Together > 1:
		return fmt.Sprintf("Q7: the last delivery of %v was in a response with %d records", records, s.Together)
	}
	return ""
}

// settle applies a step that ends or renews a lock.
func (p *partition) settle(l *leader, s Step) {
	records := span{s.First, s.Last}
	if s.Kind == Renewed {
		l.lock(s)
		return
	}
	l.unlock(records)
	if s.Kind != Released && s.Kind != Unlocked || s.Deliveries >= s.Limit {
		p.done = p.done.with(records)
	}
}

// advance moves the stored start offset.
func (p *partition) advance(start int64) (broken string) {
	if start <= p.start {
		return ""
	}
	passed := span{p.start, start - 1}
	if !slices.ContainsFunc(p.done, func(d span) bool { return d.first <= passed.first && d.last >= passed.last }) {
		broken = fmt.Sprintf("Q2: the start offset passed %v, although a record among them was not final", passed)
	}
	below := func(d span) bool { return d.last < start }
	p.start, p.done, p.accepted = start, slices.DeleteFunc(p.done, below), slices.DeleteFunc(p.accepted, below)
	return broken
}

// holds reports whether the step's member has locked all of its records.
func (l *leader) holds(s Step) bool {
	missing := s.Last - s.First + 1
	for _, k := range l.locks {
		if k.member == s.Member && s.Time.Before(k.deadline) {
			missing -= max(0, min(k.last, s.Last)-max(k.first, s.First)+1)
		}
	}
	return missing == 0
}

func (l *leader) lock(s Step) {
	l.unlock(span{s.First, s.Last})
	l.locks = append(l.locks, lock{span{s.First, s.Last}, s.Member, s.Deadline})
}

func (l *leader) unlock(records span) {
	for i := range l.locks {
		k := l.locks[i]
		if !k.overlaps(records) {
			continue
		}
		l.locks[i].last = records.first - 1
		if k.first = records.last + 1; k.first <= k.last {
			l.locks = append(l.locks, k)
		}
	}
	l.locks = slices.DeleteFunc(l.locks, func(k lock) bool { return k.last < k.first })
}

// A span is the offsets from first to last, both included.
type span struct{ first, last int64 }

func (s span) overlaps(other span) bool { return s.first <= other.last && other.first <= s.last }

func (s span) String() string { return fmt.Sprintf("offsets %d to %d", s.first, s.last) }

// offsets is a set of offsets. Its spans neither overlap nor touch.
type offsets []span

// with adds a span. It reuses the memory of o.
func (o offsets) with(s span) offsets {
	touching := span{s.first - 1, s.last + 1}
	for _, old := range o {
		if old.overlaps(touching) {
			s = span{min(s.first, old.first), max(s.last, old.last)}
		}
	}
	return append(slices.DeleteFunc(o, s.overlaps), s)
}
