package broker

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// widePartitions is from how many partitions on a produce request is wide.
const widePartitions = 256

// wideAppends arranges the appends of wide requests. The logs of thousands of partitions fit into no
// cache, so what they cost is how often each is visited, and in which order (BenchmarkManyPartitions in
// bench). Followers let such a request end before they fetch, instead of trailing it: then they get
// more of a partition in one visit, and the producer, answered for more at once, sends larger batches.
type wideAppends struct {
	underWay atomic.Int32 // changed under mu

	mu   sync.Mutex
	over chan struct{} // closed when none is under way any more
}

// each calls do with the index of each batch of a request. For a wide one it goes by partition: so
// the replicas were made and lie in memory, and followers are then told in the same order. Batches
// for one partition keep their order.
//
// Followers wait only for producers that wait for them in turn. Others could leave them behind.
func (w *wideAppends) each(batches []produced, acks int16, do func(i int)) {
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
	if w.underWay.Add(1) == 1 {
		w.over = make(chan struct{})
	}
}

func (w *wideAppends) end() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.underWay.Add(-1) == 0 {
		close(w.over)
	}
}

// await waits until no wide request is being appended, and returns what is left of its patience: the
// disk may be slow.
func (w *wideAppends) await(patience time.Duration) (left time.Duration) {
	if w.underWay.Load() == 0 || patience <= 0 {
		return patience
	}
	began, late := time.Now(), time.NewTimer(patience)
	defer late.Stop()
	for w.underWay.Load() > 0 {
		w.mu.Lock()
		over := w.over
		w.mu.Unlock()
		select {
		case <-over:
		case <-late.C:
			return 0
		}
	}
	return patience - time.Since(began)
}
