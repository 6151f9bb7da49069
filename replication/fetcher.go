package replication

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/base/gate"
	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/metadata"
)

// A FetcherConfig configures a Fetcher.
type FetcherConfig struct {
	Leader            int32
	Endpoint          LeaderEndpoint
	MaxWait           time.Duration // replica.fetch.wait.max.ms
	MaxBytes          int           // limit for a whole response
	PartitionMaxBytes int           // replica.fetch.max.bytes: limit for one partition in a response
	Backoff           time.Duration // after an error of one partition or of the connection; see outageBackoff
	Starts            LogStartStore // nil: log start offsets are not checkpointed
	Throttle          Throttle      // nil: none
	Gate              *gate.Gate
	Events            event.Sink
	Node              string
	Seed              uint64 // for the jitter of Backoff
}

// A Fetcher replicates all partitions that this broker follows from one other broker, on the goroutine that calls
// Run. The cost of a round depends only on the changed partitions in its request and response, so idle partitions
// cost nothing.
//
// Add and Remove may be called from any goroutine, even before Run and after it has returned.
type Fetcher struct {
	cfg  FetcherConfig
	wake chan struct{} // Wake puts a token here

	mu       sync.Mutex
	queued   map[metadata.TopicIDPartition]*Replica // added since the last round; nil: removed
	urgent   bool                                   // queued changes must interrupt the fetch in progress
	fetching bool                                   // a fetch is in progress

	// Only the goroutine of Run uses the following fields.
	partitions       map[metadata.TopicIDPartition]*fetchedReplica
	dirty            []*fetchedReplica // partitions to check before the next request
	spareDirty       []*fetchedReplica // the previous dirty list, kept to reuse its memory
	sentPartitions   []FetchPartition  // the partitions of the latest request, kept to reuse the memory
	backoffs         []backoff         // after errors or throttling, sorted by end time; may hold stale entries
	backingOff       int               // number of partitions in backoff
	forgotten        []metadata.TopicIDPartition
	full             bool      // the next request begins a session
	startsNotDurable bool      // some log's start offset is ahead of its checkpoint
	outageBegan      time.Time // since when fetches cannot reach the leader; zero if the last one did
	rand             *rand.Rand
}

// NewFetcher returns a Fetcher for one leader. The Fetcher owns the endpoint.
func NewFetcher(cfg FetcherConfig) *Fetcher {
	if cfg.Events == nil {
		cfg.Events = event.Discard
	}
	return &Fetcher{
		cfg: cfg, wake: make(chan struct{}, 1), full: true,
		queued:     map[metadata.TopicIDPartition]*Replica{},
		partitions: map[metadata.TopicIDPartition]*fetchedReplica{},
		rand:       rand.New(rand.NewPCG(cfg.Seed, uint64(cfg.Leader))),
	}
}

// Add starts fetching for a replica, or rechecks its position. Call it after Apply whenever a leader epoch begins
// in which the replica follows this leader. It interrupts the fetch in progress, so that the first fetch from a new
// leader is not delayed.
func (f *Fetcher) Add(r *Replica) {
	f.Queue(r.ID(), r)
	f.Wake()
}

// Remove stops fetching a partition. A response that has already arrived may still be appended after Remove
// returns.
func (f *Fetcher) Remove(id metadata.TopicIDPartition) {
	f.Queue(id, nil)
	f.Wake()
}

// Queue is like Add, or like Remove if r is nil, but does not interrupt the fetch in progress. A caller with many
// changes calls Queue for each of them and then Wake once.
func (f *Fetcher) Queue(id metadata.TopicIDPartition, r *Replica) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.queued[id] = r
}

// Wake makes the Fetcher apply all queued changes immediately.
func (f *Fetcher) Wake() {
	f.mu.Lock()
	f.urgent = len(f.queued) > 0 // otherwise the Fetcher has applied it already
	interrupt := f.urgent && f.fetching
	f.mu.Unlock()
	if interrupt {
		f.cfg.Endpoint.Hurry()
	}
	select {
	case f.wake <- struct{}{}:
	default:
	}
}

// Run fetches until ctx ends or the process's gate is shut, then closes the endpoint. It returns the reason why it
// stopped.
func (f *Fetcher) Run(ctx context.Context) error {
	defer f.cfg.Endpoint.Close()
	ctx, done := context.WithCancel(ctx)
	defer done()
	for {
		if err := f.fetchOnce(ctx); err != nil {
			return err
		}
	}
}

// fetchOnce sends one fetch request and applies the response.
func (f *Fetcher) fetchOnce(ctx context.Context) error {
	if err := errors.Join(ctx.Err(), f.cfg.Gate.Pass()); err != nil {
		return err
	}
	now := time.Now()
	f.applyQueued()
	f.endBackoffs(now)
	req := f.request(now)
	if f.backingOff == len(f.partitions) { // there is nothing to ask the leader for
		f.forgotten = req.Forgotten
		return f.awaitWake(ctx, f.untilBackoffEnds(now))
	}
	f.setFetching(true)
	resp, err := f.cfg.Endpoint.Fetch(ctx, req)
	f.setFetching(false)
	if err != nil {
		return f.handleFetchError(ctx, err)
	}
	f.full, f.outageBegan = false, time.Time{}
	for i := range resp.Partitions {
		f.handleResponse(ctx, &resp.Partitions[i])
	}
	return f.saveStarts()
}

// saveStarts checkpoints the log start offsets, so that they are durable before the next request reports them to
// the leader.
func (f *Fetcher) saveStarts() error {
	if !f.startsNotDurable || f.cfg.Starts == nil || !guard.DurableStart.Holds() {
		return nil
	}
	f.startsNotDurable = false
	return f.cfg.Starts.SaveLogStarts()
}

// setFetching records whether a fetch is in progress. If urgent changes are already queued when a fetch begins, it
// interrupts that fetch.
func (f *Fetcher) setFetching(fetching bool) {
	f.mu.Lock()
	f.fetching = fetching
	interrupt := fetching && f.urgent
	f.mu.Unlock()
	if interrupt {
		f.cfg.Endpoint.Hurry()
	}
}

// handleResponse applies the leader's response for one partition.
func (f *Fetcher) handleResponse(ctx context.Context, resp *FetchedPartition) {
	c := f.partitions[resp.ID]
	if c == nil || !c.inSession {
		return
	}
	f.recordThrottledBytes(c, resp)
	if err := c.replica.applyResponse(ctx, c.sent, *resp); err != nil {
		f.backOff(c, f.cfg.Backoff)
		return
	}
	f.markDirty(c)
	if c.replica.startNotDurable() {
		f.startsNotDurable = true
	} else {
		c.next, c.nextValid = c.replica.position(f.cfg.Leader) // computed now, while the replica is in the CPU cache
	}
}

// handleFetchError handles a fetch that failed as a whole. The next request must list all partitions again.
func (f *Fetcher) handleFetchError(ctx context.Context, err error) error {
	again := f.full // the session did not even begin
	f.full = true
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case sessionLost(err) && !again:
		return nil
	}
	if f.outageBegan.IsZero() {
		f.outageBegan = time.Now()
		f.cfg.Events.Emit(event.Event{Kind: event.FetcherFailed, Node: f.cfg.Node, Part: -1,
			Data: map[string]any{"leader": f.cfg.Leader, "error": err.Error()}})
	}
	// Wait for a random 50 to 100 % of the backoff, so that the followers of a dead leader do not all retry at the
	// same time.
	backoff := f.outageBackoff(time.Since(f.outageBegan))
	return f.awaitWakeWithin(ctx, backoff/2+time.Duration(f.rand.Int64N(int64(backoff/2)+1)))
}

// outageBackoff returns the backoff for a leader that has been unreachable for this long. It grows with the outage, so
// that retries cost little until the leader's session expires, and make the outage at most an eighth longer.
func (f *Fetcher) outageBackoff(outage time.Duration) time.Duration {
	return min(max(outage/8, f.cfg.Backoff), maxBackoffGrowth*f.cfg.Backoff)
}

// maxBackoffGrowth is the factor by which the backoff grows at most during an outage.
const maxBackoffGrowth = 20

func sessionLost(err error) bool {
	return errors.Is(err, metadata.ErrFetchSessionIDNotFound) || errors.Is(err, metadata.ErrInvalidFetchSessionEpoch)
}

// awaitWake waits for a call of Wake, but no longer than d if a partition is in backoff.
func (f *Fetcher) awaitWake(ctx context.Context, d time.Duration) error {
	if len(f.backoffs) == 0 {
		select {
		case <-f.wake:
		case <-ctx.Done():
		}
		return nil
	}
	return f.awaitWakeWithin(ctx, d)
}

// awaitWakeWithin waits for a call of Wake, but no longer than d.
func (f *Fetcher) awaitWakeWithin(ctx context.Context, d time.Duration) error {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-f.wake:
	case <-timer.C:
	case <-ctx.Done():
	}
	return nil
}
