package orders

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/examples/internal/story"
)

const (
	group     = "kitchen"
	session   = time.Second            // session timeout: a member that is silent this long is removed
	heartbeat = 100 * time.Millisecond // also determines how soon a member learns of a rebalance
)

// A worker is one process of the kitchen: it takes orders, cooks them, and commits
// what is done. So an order is cooked at least once, whatever happens in between.
type worker struct {
	name    string
	cluster *brokersim.Cluster
	client  *kgo.Client
	link    *brokersim.Link
	ledger  *story.Ledger

	stop        context.CancelFunc
	wg          sync.WaitGroup
	crash       atomic.Bool // crash between cooking and committing, the worst moment
	uncommitted int         // how many orders it had cooked but not committed when it crashed
}

func newWorker(c *brokersim.Cluster, ledger *story.Ledger, name string) (*worker, error) {
	w := &worker{name: name, cluster: c, link: c.Client(name), ledger: ledger}
	client, err := story.NewClient(c,
		kgo.ClientID(name),
		kgo.Dialer(w.link.Dial),
		kgo.ConsumerGroup(group),
		kgo.ConsumeTopics(story.Topic),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), // where nothing is committed yet
		kgo.SessionTimeout(session),
		kgo.HeartbeatInterval(heartbeat),
		kgo.FetchMinBytes(1<<10), // about ten orders per fetch; FetchMaxWait limits the delay
		kgo.FetchMaxWait(30*time.Millisecond),
		// Only what was cooked is committed. By default a client commits every
		// five seconds what it has polled.
		kgo.DisableAutoCommit(),
		// Between a poll and AllowRebalance, partitions stay where they are. So what
		// was polled is committed before another member continues from there, and
		// nothing is left to do in OnPartitionsRevoked. The drawback: a worker that takes
		// longer than kgo.RebalanceTimeout for one poll is removed from the group.
		kgo.BlockRebalanceOnPoll(),
	)
	if err != nil {
		return nil, err
	}
	ctx, stop := context.WithCancel(context.Background())
	w.client, w.stop = client, stop
	w.wg.Go(func() { w.work(ctx) })
	return w, nil
}

func (w *worker) work(ctx context.Context) {
	for ctx.Err() == nil {
		// At most this many orders will be cooked twice. The client recovers from fetch
		// errors by itself; a program in production would log them (EachError).
		fetches := w.client.PollRecords(ctx, 20)
		fetches.EachRecord(w.cook)
		if w.crash.Load() && !fetches.Empty() {
			w.uncommitted = fetches.NumRecords()
			w.link.Kill()
			return
		}
		// An error says that this worker is out of its group, or cannot reach it. The
		// worker will lose its partitions, and their next owner cooks these orders again.
		// That is what at-least-once means, and nothing can be done about it here.
		_ = w.client.CommitUncommittedOffsets(context.Background())
		w.client.AllowRebalance()
	}
}

func (w *worker) cook(r *kgo.Record) {
	w.ledger.Read(string(r.Key), r.Partition, r.Offset)
	story.ReportProcessed(w.cluster, w.name, r.Topic, r.Partition, r.Offset)
}

// Crash kills the worker between cooking and committing, so that it cannot leave the group. It
// returns how many orders were cooked but not committed.
func (w *worker) Crash() int {
	w.crash.Store(true)
	w.wg.Wait()
	return w.uncommitted
}

// Close ends the worker in an orderly way: it finishes what it has polled, commits
// that, and leaves the group. A worker that has crashed can do none of it.
func (w *worker) Close() {
	w.stop()
	w.wg.Wait()
	w.client.CloseAllowingRebalance()
}
