package broker

import (
	"context"
	"sync"
)

// A workQueue is an unbounded queue that passes work to one worker goroutine.
type workQueue[T any] struct {
	wake chan struct{} // capacity 1; signals that work was added

	mu    sync.Mutex
	queue []T
}

func newWorkQueue[T any]() *workQueue[T] { return &workQueue[T]{wake: make(chan struct{}, 1)} }

// add queues work. It never blocks.
func (q *workQueue[T]) add(work T) {
	q.mu.Lock()
	q.queue = append(q.queue, work)
	q.mu.Unlock()
	signal(q.wake)
}

// take waits for work, and returns everything that was added since the last call. It fails when ctx
// ends.
func (q *workQueue[T]) take(ctx context.Context) ([]T, error) {
	select {
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	case <-q.wake:
	}
	return q.all(), nil
}

// all empties the queue and returns its content. Call it after receiving from wake.
func (q *workQueue[T]) all() []T {
	q.mu.Lock()
	defer q.mu.Unlock()
	queue := q.queue
	q.queue = nil
	return queue
}

// signal sends on a channel of capacity 1, unless a signal is already pending. It never blocks.
func signal(slot chan<- struct{}) {
	select {
	case slot <- struct{}{}:
	default:
	}
}
