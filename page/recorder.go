package page

import (
	"context"
	"encoding/json"
	"fmt"
	"iter"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/clock"
)

// A Recorder records what happens to clusters. The zero value is not ready for use; call New.
type Recorder struct {
	title string

	mu      sync.Mutex
	runs    []*run
	changed chan struct{} // closed when a line is added; nil while nobody waits
}

// New returns a Recorder. The title stands on its page.
func New(title string) *Recorder { return &Recorder{title: title} }

// Option has a cluster recorded, from its first event until it closes. Clusters that are started one
// after the other get a run each.
func (r *Recorder) Option() brokersim.Option { return brokersim.Beside(r.follow) }

// A run is the recording of one cluster: how it was at first, and what has changed it since.
type run struct {
	zero    time.Time // the first event's
	seen    uint64    // the newest event
	notable uint64    // the newest one that is neither everyday nor routine
	stretch stretch
	missed  bool // events were lost: the next look tells what they had changed
	start   state
	now     state
	lines   []line
	open    int            // the line to open at; 0: see opening
	last    int            // N of the newest line
	numbers map[uint64]int // the lines of events; for an everyday event, that of its cause
	elected map[string]int // the lines of the elections after which nothing was committed yet, by partition
}

// A line is a step of a run: what happened, in words, or else only what has changed since the last one.
type line struct {
	N     int     `json:"n"`             // counts from 1
	Seq   uint64  `json:"seq,omitempty"` // the event's
	MS    float64 `json:"ms"`            // since the first event
	Kind  string  `json:"kind,omitempty"`
	On    string  `json:"on,omitempty"`    // the node; "" if the coordinator decided it
	Part  string  `json:"part,omitempty"`  // as in "orders-0"
	Cause int     `json:"cause,omitempty"` // N of the line that caused this one
	Say   string  `json:"say,omitempty"`
	Why   string  `json:"why,omitempty"`
	Ask   *ask    `json:"ask,omitempty"`
	Set   tree    `json:"set,omitempty"` // a merge patch of the state
}

// maxLines is how many lines a run keeps. Older ones go into its start.
const maxLines = 100_000

// glance is the least time between two looks at the cluster, and share the part of the time that may be
// spent on them.
const (
	glance = 5 * time.Millisecond
	share  = 20
)

// follow records a cluster. Events say what was decided; where logs end and what groups have read is
// looked up.
func (r *Recorder) follow(ctx context.Context, c *brokersim.Cluster) {
	t := r.begin(stateOf(c.Snapshot()))
	var looking sync.WaitGroup
	looking.Go(func() {
		for range c.Progress(ctx) {
			for ctx.Err() == nil {
				began := time.Now()
				s := c.Snapshot()
				current := r.look(t, s)
				_ = clock.Sleep(ctx, max(glance, share*time.Since(began)))
				if current || r.look(t, s) { // it may have been ahead of the events
					break
				}
			}
		}
	})
	for e := range c.Events(context.WithoutCancel(ctx), 0) { // until the cluster closes
		r.add(t, e)
	}
	looking.Wait()
	r.look(t, c.Snapshot())
	r.mu.Lock()
	defer r.mu.Unlock()
	r.endStretch(t)
}

func (r *Recorder) begin(s state) *run {
	r.mu.Lock()
	defer r.mu.Unlock()
	t := &run{start: state{}, now: state{}, numbers: map[uint64]int{}, elected: map[string]int{}}
	merge(t.start, tree(s))
	merge(t.now, tree(s))
	r.runs = append(r.runs, t)
	return t
}

// add adds a line for an event, unless it is an everyday event of an internal topic, or one of many
// routine ones.
func (r *Recorder) add(t *run, e brokersim.Event) {
	r.mu.Lock()
	defer r.mu.Unlock()
	t.seen, t.missed = e.Seq, t.missed || e.Kind == event.Lost
	cause := t.numbers[e.Cause]
	if e.Everyday() {
		if cause != 0 {
			t.numbers[e.Seq] = cause
		}
		return
	}
	ms := t.since(e.Time)
	if !routine(e) {
		t.notable = e.Seq
	}
	if !routine(e) || ms-t.stretch.ms >= pauseMS {
		r.endStretch(t)
	}
	if t.stretch.absorbs(e, ms) {
		return
	}
	l := line{
		Seq: e.Seq, MS: ms, Kind: string(e.Kind), On: e.Node, Cause: cause,
		Say: event.Narrate(e), Why: event.Why(e), Ask: question(t.now, e), Set: fold(t.now, e),
	}
	if e.Topic != "" && e.Part >= 0 {
		l.Part = partition(e.Topic, e.Part)
	}
	t.numbers[e.Seq] = r.append(t, l)
	if e.Kind == event.LeaderElected && cause != 0 {
		t.elected[l.Part] = t.numbers[e.Seq]
	}
}

// look adds a line for what no event tells, if there is any, and one for each partition in which the
// first records of a new leader are committed. It returns false if the snapshot does not fit the events
// so far: then it might show an effect before its cause.
func (r *Recorder) look(t *run, s brokersim.Snapshot) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if s.Seq < t.notable || s.Until > t.seen {
		return false
	}
	if t.stretch.set != nil {
		r.append(t, line{MS: t.stretch.ms, Set: t.stretch.set})
		t.stretch.set = nil
	}
	next := stateOf(s)
	next.keep(t.now, !t.missed, s.Seq == t.seen)
	t.missed = false
	change, ms := diff(tree(t.now), tree(next)), t.since(s.Time)
	if change == nil {
		return true
	}
	r.append(t, line{MS: ms, Set: change})
	for name, election := range t.elected {
		epoch, records := t.now.committed(name)
		if records > 0 {
			delete(t.elected, name)
			r.append(t, line{
				MS: ms, Kind: "epoch.committed", Part: name, Cause: election, Ask: whenAcknowledged(t.now, name),
				Say: fmt.Sprintf("%s: producers go on, the first records of epoch %d are committed", name, epoch),
				Why: "Whoever is in sync has copied them from the leader. So they are acknowledged, and consumers are given them.",
			})
		}
	}
	return true
}

// Fail says that the newest cluster has failed: it has broken these rules, or, without any, whatever else
// was asked of it. The page opens at the first rule, or else at the newest event up to the one numbered last.
func (r *Recorder) Fail(last uint64, rules ...error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.runs) == 0 {
		return
	}
	t := r.runs[len(r.runs)-1]
	for _, l := range t.lines {
		if l.Seq != 0 && l.Seq <= last {
			t.open = l.N
		}
	}
	before := t.open
	for i, rule := range rules {
		n := r.append(t, line{
			MS: t.lines[len(t.lines)-1].MS, Kind: "rule.broken", Part: t.now.named(rule.Error()), Cause: before, Say: rule.Error(),
			Why: "This must never happen, whatever goes wrong. Step back to see how it came to that.",
		})
		if i == 0 {
			t.open = n
		}
	}
}

func (r *Recorder) append(t *run, l line) (n int) {
	t.last++
	l.N = t.last
	merge(tree(t.now), l.Set)
	t.lines = append(t.lines, l)
	if len(t.lines) > maxLines {
		old := maxLines / 4
		for _, l := range t.lines[:old] {
			merge(tree(t.start), l.Set)
		}
		t.lines = slices.Clone(t.lines[old:])
		maps.DeleteFunc(t.numbers, func(_ uint64, n int) bool { return n < t.lines[0].N })
	}
	if r.changed != nil {
		close(r.changed)
		r.changed = nil
	}
	return l.N
}

// After yields what the newest cluster's page needs from a line on, as JSON, and then whatever is added,
// until ctx ends. It ends early if the lines that should come next are no longer kept.
func (r *Recorder) After(ctx context.Context, n int) iter.Seq2[int, []byte] {
	return func(yield func(int, []byte) bool) {
		for ctx.Err() == nil {
			lines, changed, lost := r.next(n)
			if lost {
				return
			}
			for _, l := range lines {
				text, err := json.Marshal(l)
				if err != nil || !yield(l.N, text) {
					return
				}
				n = l.N
			}
			select {
			case <-changed:
			case <-ctx.Done():
			}
		}
	}
}

// Last returns the number of the newest cluster's newest line, or 0 if there is none.
func (r *Recorder) Last() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.runs) == 0 {
		return 0
	}
	return r.runs[len(r.runs)-1].last
}

// next returns the lines after the nth, and a channel that is closed when there are more.
func (r *Recorder) next(n int) (lines []line, changed <-chan struct{}, lost bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.changed == nil {
		r.changed = make(chan struct{})
	}
	if len(r.runs) == 0 {
		return nil, r.changed, false
	}
	all := r.runs[len(r.runs)-1].lines
	if len(all) == 0 || n >= all[len(all)-1].N {
		return nil, r.changed, false
	}
	if first := all[0].N; n < first-1 {
		return nil, nil, true
	}
	return slices.Clone(all[n-all[0].N+1:]), r.changed, false
}

// since returns the milliseconds since the first event, to the microsecond.
func (t *run) since(at time.Time) float64 {
	if t.zero.IsZero() {
		t.zero = at
	}
	return float64(at.Sub(t.zero).Microseconds()) / 1000
}
