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
	changed chan struct{} // closed when a line is added; nil while no reader waits
}

// New returns a Recorder. The title is shown at the top of its page.
func New(title string) *Recorder { return &Recorder{title: title} }

// Option returns a cluster option that records the cluster from its first event until it closes. Each
// cluster that is started with the option is recorded as a separate run.
func (r *Recorder) Option() brokersim.Option { return brokersim.Beside(r.follow) }

// A run is the recording of one cluster: its initial state, and the changes since.
type run struct {
	zero          time.Time // the time of the first event
	lastSeen      uint64    // Seq of the newest event
	lastNotable   uint64    // Seq of the newest event that is neither Everyday nor routine
	routineSeries routineSeries
	missed        bool // events were lost, so the next sample also supplies the decisions
	start         state
	now           state
	lines         []line
	open          int            // the line to open at; 0: see openingLine
	last          int            // N of the newest line
	lineOfEvent   map[uint64]int // line numbers by Seq; an Everyday event has no line, and maps to that of its cause
	elected       map[string]int // by partition, the line of an election whose leader has not committed a record yet
}

// A line is one entry of a run. It either narrates something that happened, or only has a patch of the state.
type line struct {
	N     int       `json:"n"`             // counts from 1
	Seq   uint64    `json:"seq,omitempty"` // the event's Seq
	MS    float64   `json:"ms"`            // since the first event
	Kind  string    `json:"kind,omitempty"`
	On    string    `json:"on,omitempty"`    // the node; "" if the coordinator decided it
	Part  string    `json:"part,omitempty"`  // as in "orders-0"
	Cause int       `json:"cause,omitempty"` // N of the line that caused this one
	Say   string    `json:"say,omitempty"`
	Why   string    `json:"why,omitempty"`
	Ask   *question `json:"ask,omitempty"`
	Set   tree      `json:"set,omitempty"` // a merge patch of the state
}

// maxLines is how many lines a run keeps. Older lines are merged into its initial state.
const maxLines = 100_000

// After each sample the Recorder sleeps for at least minSampleInterval, and for at least sampleIdleFactor
// times as long as the sample took. That limits the CPU time that sampling takes from a large cluster.
const (
	minSampleInterval = 5 * time.Millisecond
	sampleIdleFactor  = 20
)

// follow records a cluster until it closes. Decisions come from events; log ends and committed offsets
// come from snapshots, which a second goroutine samples.
func (r *Recorder) follow(ctx context.Context, c *brokersim.Cluster) {
	t := r.begin(stateOf(c.Snapshot()))
	var sampling sync.WaitGroup
	sampling.Go(func() {
		for range c.Progress(ctx) {
			for ctx.Err() == nil {
				began := time.Now()
				s := c.Snapshot()
				current := r.sample(t, s)
				_ = clock.Sleep(ctx, max(minSampleInterval, sampleIdleFactor*time.Since(began)))
				if current || r.sample(t, s) { // retry: the snapshot may have been ahead of the recorded events
					break
				}
			}
		}
	})
	for e := range c.Events(context.WithoutCancel(ctx), 0) { // until the cluster closes
		r.add(t, e)
	}
	sampling.Wait()
	r.sample(t, c.Snapshot())
	r.mu.Lock()
	defer r.mu.Unlock()
	r.endSeries(t)
}

func (r *Recorder) begin(s state) *run {
	r.mu.Lock()
	defer r.mu.Unlock()
	t := &run{start: state{}, now: state{}, lineOfEvent: map[uint64]int{}, elected: map[string]int{}}
	merge(t.start, tree(s))
	merge(t.now, tree(s))
	r.runs = append(r.runs, t)
	return t
}

// add adds a line for an event, unless it is an Everyday event of an internal topic, or part of a long
// series of routine transaction events.
func (r *Recorder) add(t *run, e brokersim.Event) {
	r.mu.Lock()
	defer r.mu.Unlock()
	t.lastSeen, t.missed = e.Seq, t.missed || e.Kind == event.Lost
	cause := t.lineOfEvent[e.Cause]
	if e.Everyday() {
		if cause != 0 {
			t.lineOfEvent[e.Seq] = cause
		}
		return
	}
	ms := t.since(e.Time)
	if !routine(e) {
		t.lastNotable = e.Seq
	}
	if !routine(e) || ms-t.routineSeries.ms >= pauseMS {
		r.endSeries(t)
	}
	if t.routineSeries.absorbs(e, ms) {
		return
	}
	l := line{
		Seq: e.Seq, MS: ms, Kind: string(e.Kind), On: e.Node, Cause: cause,
		Say: event.Narrate(e), Why: event.Why(e), Ask: questionFor(t.now, e), Set: fold(t.now, e),
	}
	if e.Topic != "" && e.Part >= 0 {
		l.Part = partition(e.Topic, e.Part)
	}
	t.lineOfEvent[e.Seq] = r.append(t, l)
	if e.Kind == event.LeaderElected && cause != 0 {
		t.elected[l.Part] = t.lineOfEvent[e.Seq]
	}
}

// sample adds a line for the changes in a snapshot that no event reports, if there are any, and a line for each
// partition in which a new leader has committed its first records. It adds nothing and returns false if the
// snapshot does not match the events recorded so far, because it might then show an effect before its cause.
func (r *Recorder) sample(t *run, s brokersim.Snapshot) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if s.Seq < t.lastNotable || s.Until > t.lastSeen {
		return false
	}
	if t.routineSeries.set != nil {
		r.append(t, line{MS: t.routineSeries.ms, Set: t.routineSeries.set})
		t.routineSeries.set = nil
	}
	next := stateOf(s)
	next.carryOver(t.now, !t.missed, s.Seq == t.lastSeen)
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
				MS: ms, Kind: "epoch.committed", Part: name, Cause: election, Ask: acknowledgementQuestion(t.now, name),
				Say: fmt.Sprintf("%s: producers continue, the first records of epoch %d are committed", name, epoch),
				Why: "The in-sync replicas have copied them from the leader, so they are acknowledged, and consumers can read them.",
			})
		}
	}
	return true
}

// Fail marks the newest run as failed. rules are the violated invariants, each of which gets a line; there may be
// none. The viewer opens at the first of these lines, or else at the newest event whose Seq is at most last.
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
			MS: t.lines[len(t.lines)-1].MS, Kind: "rule.broken", Part: t.now.partitionNamedIn(rule.Error()), Cause: before, Say: rule.Error(),
			Why: "This must never happen, even under faults. Step back to see what led to it.",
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
		maps.DeleteFunc(t.lineOfEvent, func(_ uint64, n int) bool { return n < t.lines[0].N })
	}
	if r.changed != nil {
		close(r.changed)
		r.changed = nil
	}
	return l.N
}

// After yields the number and the JSON of each line of the newest run after line n, and waits for more lines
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
