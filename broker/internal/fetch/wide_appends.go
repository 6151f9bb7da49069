package fetch

import (
	"sync"
	"sync/atomic"
	"time"
)

// wideAppends counts the produce requests for many partitions that are being appended. Their logs do not fit into the
// CPU caches, so their cost depends on how often each is accessed, and in which order (BenchmarkManyPartitions in
// bench). A follower's fetch therefore waits until such a request has been appended completely. The follower then
// gets more records from each partition at once, and the producer, which gets more acknowledgments at once, sends
// larger batches.
type wideAppends struct {
	inProgress atomic.Int32 // wide requests that are being appended; modified under mu

	mu   sync.Mutex
	over chan struct{} // closed when inProgress drops to zero
}

// BeginWideAppend makes the fetches of followers wait, for a limited time, until the matching call of EndWideAppend.
// The broker calls it before it appends a produce request for many partitions.
func (server *Server) BeginWideAppend() {
	w := &server.wide
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.inProgress.Add(1) == 1 {
		w.over = make(chan struct{})
	}
}

// EndWideAppend ends the wait that BeginWideAppend began.
func (server *Server) EndWideAppend() {
	w := &server.wide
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
