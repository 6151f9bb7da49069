package simulation

import (
	"context"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/base/clock"
	"github.com/brokersim/brokersim/metadata"
)

// A groupWorkload runs the members of one group, and can stop all of them for an offset reset.
type groupWorkload struct {
	Group
	run    *run
	number int

	lateCommits sync.WaitGroup // the goroutines that send late commits

	mu     sync.Mutex
	closed chan struct{} // closed when all members have to stop
	open   chan struct{} // closed when members may start
}

func newGroupWorkload(r *run, g Group, number int) *groupWorkload {
	c := &groupWorkload{Group: g, run: r, number: number, closed: make(chan struct{}), open: make(chan struct{})}
	close(c.open)
	return c
}

// awaitOpen waits until members may start. It returns false if ctx ends first.
func (w *groupWorkload) awaitOpen(ctx context.Context) bool {
	for {
		w.mu.Lock()
		open := w.open
		w.mu.Unlock()
		select {
		case <-open:
			return ctx.Err() == nil
		case <-ctx.Done():
			return false
		}
	}
}

// memberContext returns a context that ends with ctx, or when all members have to stop.
func (w *groupWorkload) memberContext(ctx context.Context) (context.Context, context.CancelFunc) {
	w.mu.Lock()
	closed := w.closed
	w.mu.Unlock()
	ctx, cancel := context.WithCancel(ctx)
	go func() {
		select {
		case <-closed:
			cancel()
		case <-ctx.Done():
		}
	}()
	return ctx, cancel
}

// close stops all members, and keeps new ones from starting until reopen is called.
func (w *groupWorkload) close() (reopen func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.open = make(chan struct{})
	close(w.closed)
	return func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.closed = make(chan struct{})
		close(w.open)
	}
}

// resetPeriodically resets the group's offsets to earlier ones now and then. It tries once while there
// are members, which must be rejected, and again when they have left.
func (w *groupWorkload) resetPeriodically(ctx context.Context) {
	rng := rand.New(rand.NewPCG(w.run.plan.Seed, 300+uint64(w.number)))
	for n := 0; w.Resets && clock.Sleep(ctx, millis(rng, 2000, 10_000)) == nil; n++ {
		w.reset(ctx, rng, n, 0)
		reopen := w.close()
		over, cancel := context.WithTimeout(ctx, 10*time.Second)
		for try := 1; !w.reset(over, rng, n, try) && clock.Sleep(over, millis(rng, 50, 500)) == nil; try++ {
		}
		cancel()
		reopen()
	}
}

func (g Group) balancer() kgo.GroupBalancer {
	switch {
	case g.Cooperative:
		return kgo.CooperativeStickyBalancer()
	case g.Balancer == "range":
		return kgo.RangeBalancer()
	case g.Balancer == "roundrobin":
		return kgo.RoundRobinBalancer()
	}
	return kgo.StickyBalancer()
}

// commitsOf returns the commits of one request, and sets note as the offset metadata of each.
func commitsOf(req *kmsg.OffsetCommitRequest, note string) (all []Commit) {
	for i := range req.Topics {
		t := &req.Topics[i]
		for k := range t.Partitions {
			p := &t.Partitions[k]
			p.Metadata = &note
			all = append(all, Commit{
				Group: req.Group, Member: req.MemberID, Generation: req.Generation,
				Place: metadata.TopicPartition{Topic: t.Topic, Partition: p.Partition}, Offset: p.Offset, Note: note,
			})
		}
	}
	return all
}

// endCommits records the outcomes of the commits of one request.
func (h *History) endCommits(begun []*Commit, resp *kmsg.OffsetCommitResponse, err error, sentOnce bool) {
	outcomes := map[metadata.TopicPartition]Outcome{}
	if err == nil && resp != nil {
		for _, t := range resp.Topics {
			for _, p := range t.Partitions {
				outcomes[metadata.TopicPartition{Topic: t.Topic, Partition: p.Partition}] = outcomeOf(p.ErrorCode)
			}
		}
	}
	for _, c := range begun {
		o := outcomes[c.Place]
		if o == Refused && !sentOnce {
			o = Unknown // an earlier attempt may have been accepted
		}
		h.Ends(c, o, sentOnce)
	}
}

// outcomeOf returns what an error code says about a commit. A failed membership check rejects it for certain;
// an error of the log, or of a deposed group coordinator, may come after the append.
func outcomeOf(code int16) Outcome {
	switch code {
	case 0:
		return Acked
	case kerr.UnknownMemberID.Code, kerr.IllegalGeneration.Code, kerr.FencedInstanceID.Code, kerr.RebalanceInProgress.Code, kerr.GroupIDNotFound.Code,
		kerr.CoordinatorLoadInProgress.Code, kerr.StaleMemberEpoch.Code:
		return Refused
	}
	return Unknown
}

// recordFetch records the offsets that an OffsetFetch response returned for a group.
func (h *History) recordFetch(g kmsg.OffsetFetchResponseGroup, reader string, began int) {
	if g.ErrorCode != 0 {
		return
	}
	for _, t := range g.Topics {
		for _, p := range t.Partitions {
			if p.ErrorCode != 0 || t.Topic == "" {
				continue
			}
			s := FetchedOffset{Group: g.Group, Reader: reader, Place: metadata.TopicPartition{Topic: t.Topic, Partition: p.Partition}, Offset: p.Offset, Began: began}
			if p.Metadata != nil {
				s.Note = *p.Metadata
			}
			h.Shows(s)
		}
	}
}
