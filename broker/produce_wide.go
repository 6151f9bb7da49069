package broker

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// widePartitions is the number of partitions from which a produce request counts as wide.
const widePartitions = 256

// wideAppends schedules the appends of wide produce requests. The logs of thousands of partitions do not fit into the
// CPU caches, so their cost depends on how often each is accessed, and in which order (BenchmarkManyPartitions in
// bench). A follower's fetch therefore waits until such a request has been appended completely. The follower then
// gets more records from each partition at once, and the producer, which gets more acknowledgments at once, sends
// larger batches.
type wideAppends struct {
	inProgress atomic.Int32 // wide requests that are being appended; modified under mu

	mu   sync.Mutex
	over chan struct{} // closed when inProgress drops to zero
}

// each calls do with the index of each batch of a request. For a wide request it goes by partition number, which is
// the order in which the replicas were allocated in memory. Followers are then notified in the same order. Batches
// for one partition keep their order.
//
// Followers wait only for requests with acks=all, whose producers wait for the followers in turn. Other producers
// could make the followers fall behind.
func (w *wideAppends) each(batches []produceResult, acks int16, do func(i int)) {
	if len(batches) < widePartitions {
		for i := range batches {
			do(i)
		}
		return
	}
	order := make([]int64, len(batches))
	for i := range batches {
		order[i] = int64(batches[i].partition)<<32 | int64(i)
	}
	slices.Sort(order)
	if acks == -1 {
		w.begin()
		defer w.end()
	}
	for _, key := range order {
		do(int(int32(key)))
	}
}

func (w *wideAppends) begin() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.inProgress.Add(1) == 1 {
		w.over = make(chan struct{})
	}
}

func (w *wideAppends) end() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.inProgress.Add(-1) == 0 {
		close(w.over)
	}
}

// await waits until no wide request is being appended, but at most for timeout, since the disk may be slow. It
// returns the unused part of timeout.
func (w *wideAppends) await(timeout time.Duration) (left time.Duration) {
	if w.inProgress.Load() == 0 || timeout <= 0 {
		return timeout
	}
	began, late := time.Now(), time.NewTimer(timeout)
	defer late.Stop()
	for w.inProgress.Load() > 0 {
		w.mu.Lock()
		over := w.over
		w.mu.Unlock()
		select {
		case <-over:
		case <-late.C:
			return 0
		}
	}
	return timeout - time.Since(began)
}
