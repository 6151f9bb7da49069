package workqueue

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/examples/internal/story"
	"github.com/brokersim/brokersim/internal/base/clock"
)

// The jobs that are not ordinary.
const (
	slowJob   = "slow"   // takes twice as long as a lock lasts
	crashJob  = "crash"  // the first worker that gets it crashes
	leaderJob = "leader" // the partition's leader dies while the first worker is doing it
	poisonJob = "poison" // always fails
)

// jobTime is how long an ordinary job takes.
const jobTime = 20 * time.Millisecond

// A worker is one member of the share group.
type worker struct {
	queue  *queue
	name   string
	link   *brokersim.Link
	client *kgo.Client
	stop   context.CancelFunc
	wg     sync.WaitGroup

	crashed atomic.Bool
}

func startWorker(q *queue, name string) (w *worker, err error) {
	w = &worker{queue: q, name: name, link: q.cluster.Client(name)}
	w.client, err = story.NewClient(q.cluster,
		kgo.ClientID(name), kgo.Dialer(w.link.Dial), kgo.ShareGroup(group), kgo.ConsumeTopics(topic), kgo.FetchMaxWait(100*time.Millisecond),
		kgo.ShareMaxRecords(1), kgo.ShareMaxRecordsStrict(), // one job at a time, so that no job waits behind a slow one
	)
	if err != nil {
		return nil, err
	}
	ctx, stop := context.WithCancel(context.Background())
	w.stop = stop
	w.wg.Go(func() {
		for ctx.Err() == nil {
			w.client.PollRecords(ctx, 1).EachRecord(func(r *kgo.Record) { w.do(ctx, r) })
		}
	})
	return w, nil
}

// do works on one job and acknowledges it.
func (w *worker) do(ctx context.Context, r *kgo.Record) {
	q, job := w.queue, string(r.Value)
	switch job {
	case slowJob:
		for range 4 {
			_ = clock.Sleep(ctx, lock/2)
			r.Ack(kgo.AckRenew)
			_ = w.client.FlushAcks(ctx) // If the lock is lost, another worker does the job too.
			q.say("%s renews the lock of the slow job", w.name)
		}
	case crashJob:
		q.crashOnce.Do(func() {
			q.say("%s crashes, holding offset %d", w.name, r.Offset)
			w.crashed.Store(true)
			w.link.Kill()
			w.stop()
		})
	case leaderJob:
		q.killOnce.Do(func() { _ = q.cluster.Leader(topic, 0).Kill() })
	case poisonJob:
		q.say("%s fails at the poison job, in delivery %d of %d", w.name, r.DeliveryCount(), attempts)
		r.Ack(kgo.AckRelease)
		return
	}
	if clock.Sleep(ctx, jobTime) == nil {
		q.recordDone(job, w.name)
		r.Ack(kgo.AckAccept)
	}
}

// awaitResponses waits until a live worker knows the outcome of its acknowledgements. The viewer learns of a new start
// offset from the same responses.
func (w *worker) awaitResponses(ctx context.Context) {
	if !w.crashed.Load() {
		_ = w.client.FlushAcks(ctx) // it fails only if ctx ends
	}
}

func (w *worker) close() {
	w.stop()
	w.wg.Wait()
	w.client.Close()
}
