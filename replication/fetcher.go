package replication

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/clock"
	"github.com/brokersim/brokersim/internal/gate"
	"github.com/brokersim/brokersim/internal/guard"
	"github.com/brokersim/brokersim/metadata"
)

// A FetcherConfig says what a Fetcher fetches, and how.
type FetcherConfig struct {
	Leader            int32
	Endpoint          LeaderEndpoint
	MaxWait           time.Duration // replica.fetch.wait.max.ms
	MaxBytes          int           // of one answer
	PartitionMaxBytes int           // replica.fetch.max.bytes: of one partition in an answer
	Backoff           time.Duration // after an error of one partition or of the connection
	Starts            LogStartStore // nil: log starts need not be remembered
	Throttle          Throttle      // nil: none
	Gate              *gate.Gate
	Events            event.Sink
	Node              string
	Seed              uint64 // for the jitter of Backoff
}

// A Fetcher copies all partitions that this broker follows from one other broker. It has one
// goroutine, that of Run's caller. A round costs as much as there is news in its request and in its
// answer; a partition where nothing happens costs nothing.
//
// Add and Remove may be called from any goroutine, even before Run and after it has returned.
type Fetcher struct {
	cfg  FetcherConfig
	wake chan struct{} // holds a token when there is news

	mu     sync.Mutex
	queued map[metadata.TopicIDPartition]*Replica // added since the last round; nil: removed
	urgent bool                                   // news must not wait for the end of a fetch
	asking bool                                   // a fetch is under way

	// Only for Run's goroutine.
	copies           map[metadata.TopicIDPartition]*remoteCopy
	look             []*remoteCopy    // to look at before the next request
	looked           []*remoteCopy    // looked at before the newest request; reused for the next look
	asked            []FetchPartition // named by the newest request; reused for the next one
	backoffs         []backoff        // after errors or for the throttle, in the order of their ends; some were ended early
	backingOff       int              // how many partitions back off
	gone             []metadata.TopicIDPartition
	full             bool // the next request begins a session
	startsNotDurable bool // a log starts later than the disk remembers
	outage           bool // the leader could not be reached last time
	rand             *rand.Rand
}

// NewFetcher returns a Fetcher for one leader. The Fetcher owns the endpoint.
func NewFetcher(cfg FetcherConfig) *Fetcher {
	if cfg.Events == nil {
		cfg.Events = event.Discard
	}
	return &Fetcher{
		cfg: cfg, wake: make(chan struct{}, 1), full: true,
		queued: map[metadata.TopicIDPartition]*Replica{},
		copies: map[metadata.TopicIDPartition]*remoteCopy{},
		rand:   rand.New(rand.NewPCG(cfg.Seed, uint64(cfg.Leader))),
	}
}

// Add begins to fetch for a replica, or looks at it again. Call it, after Apply, whenever a leader
// epoch begins in which the replica follows this leader. The fetch under way is cut short, so that a
// new leader is asked at once.
func (f *Fetcher) Add(r *Replica) {
	f.Queue(r.ID(), r)
	f.Wake()
}

// Remove stops fetching a partition. An answer that has arrived already may still be appended after
// the call, as if it had come before.
func (f *Fetcher) Remove(id metadata.TopicIDPartition) {
	f.Queue(id, nil)
	f.Wake()
}

// Queue is Add, or Remove if r is nil, without cutting short the fetch under way. A caller with many
// changes calls it for each of them, and then Wake once.
func (f *Fetcher) Queue(id metadata.TopicIDPartition, r *Replica) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.queued[id] = r
}

// Wake makes the Fetcher act at once on everything that was queued.
func (f *Fetcher) Wake() {
	f.mu.Lock()
	f.urgent = len(f.queued) > 0 // otherwise the Fetcher has applied it already
	hurry := f.urgent && f.asking
	f.mu.Unlock()
	if hurry {
		f.cfg.Endpoint.Hurry()
	}
	select {
	case f.wake <- struct{}{}:
	default:
	}
}

// Run fetches until ctx ends or the gate is shut, then closes the endpoint. It
// returns why it ended.
func (f *Fetcher) Run(ctx context.Context) error {
	defer f.cfg.Endpoint.Close()
	ctx, done := context.WithCancel(ctx)
	defer done()
	for {
		if err := f.round(ctx); err != nil {
			return err
		}
	}
}

// round sends one request and does what the answer asks for.
func (f *Fetcher) round(ctx context.Context) error {
	if err := errors.Join(ctx.Err(), f.cfg.Gate.Pass()); err != nil {
		return err
	}
	now := time.Now()
	f.applyQueued()
	f.endBackoffs(now)
	req := f.request(now)
	if f.backingOff == len(f.copies) { // there is nothing to ask the leader for
		f.gone = req.Forgotten
		return f.awaitNews(ctx, f.untilBackoffEnds(now))
	}
	f.setAsking(true)
	ans, err := f.cfg.Endpoint.Fetch(ctx, req)
	f.setAsking(false)
	if err != nil {
		return f.broken(ctx, err)
	}
	f.full, f.outage = false, false
	for i := range ans.Partitions {
		f.answered(ctx, &ans.Partitions[i])
	}
	return f.saveStarts()
}

// saveStarts makes the disk remember where the logs start now, before the next request tells the
// leader.
func (f *Fetcher) saveStarts() error {
	if !f.startsNotDurable || f.cfg.Starts == nil || !guard.DurableStart.Holds() {
		return nil
	}
	f.startsNotDurable = false
	return f.cfg.Starts.SaveLogStarts()
}

// setAsking notes whether a fetch is under way. One that begins with urgent news in the queue must
// not wait for others.
func (f *Fetcher) setAsking(asking bool) {
	f.mu.Lock()
	f.asking = asking
	hurry := asking && f.urgent
	f.mu.Unlock()
	if hurry {
		f.cfg.Endpoint.Hurry()
	}
}

// answered does what the leader's answer for one partition asks for.
func (f *Fetcher) answered(ctx context.Context, ans *FetchedPartition) {
	c := f.copies[ans.ID]
	if c == nil || !c.inSession {
		return
	}
	f.count(c, ans)
	if err := c.replica.applyAnswer(ctx, c.sent, *ans); err != nil {
		f.backOff(c, f.cfg.Backoff)
		return
	}
	f.lookAt(c)
	if c.replica.startNotDurable() {
		f.startsNotDurable = true
	} else {
		c.next, c.fresh = c.replica.position(f.cfg.Leader) // while the replica is in the cache
	}
}

// broken deals with a request that got no answer. The next request must name everything again.
func (f *Fetcher) broken(ctx context.Context, err error) error {
	again := f.full // the session did not even begin
	f.full = true
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case sessionLost(err) && !again:
		return nil
	}
	if !f.outage {
		f.outage = true
		f.cfg.Events.Emit(event.Event{Kind: event.FetcherFailed, Node: f.cfg.Node, Part: -1,
			Data: map[string]any{"leader": f.cfg.Leader, "error": err.Error()}})
	}
	// Wait for between half and all of the backoff, so that the followers of a dead leader do not
	// come back in step.
	return clock.Sleep(ctx, f.cfg.Backoff/2+time.Duration(f.rand.Int64N(int64(f.cfg.Backoff/2)+1)))
}

func sessionLost(err error) bool {
	return errors.Is(err, metadata.ErrFetchSessionIDNotFound) || errors.Is(err, metadata.ErrInvalidFetchSessionEpoch)
}

// awaitNews waits for news, but no longer than d if a partition backs off.
func (f *Fetcher) awaitNews(ctx context.Context, d time.Duration) error {
	if len(f.backoffs) == 0 {
		select {
		case <-f.wake:
		case <-ctx.Done():
		}
		return nil
	}
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-f.wake:
	case <-timer.C:
	case <-ctx.Done():
	}
	return nil
}
