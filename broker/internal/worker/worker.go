// Package worker has what the background goroutines of a broker share: a queue of work, a wake-up signal that never
// blocks, and the description of a loop.
package worker

import (
	"context"
	"sync"
)

// A Queue is an unbounded queue that passes work to one worker goroutine.
type Queue[T any] struct {
	wake chan struct{} // capacity 1; signals that work was added

	mu    sync.Mutex
	queue []T
}

// NewQueue returns an empty queue.
func NewQueue[T any]() *Queue[T] { return &Queue[T]{wake: make(chan struct{}, 1)} }

// Add queues work. It never blocks.
func (q *Queue[T]) Add(work T) {
	q.mu.Lock()
	q.queue = append(q.queue, work)
	q.mu.Unlock()
	Signal(q.wake)
}

// Take waits for work, and returns everything that was added since the last call. It fails when ctx
// ends.
func (q *Queue[T]) Take(ctx context.Context) ([]T, error) {
	select {
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	case <-q.wake:
	}
	return q.All(), nil
}

// Added returns a channel that is ready when work was added. It is for a worker that also waits for other things.
func (q *Queue[T]) Added() <-chan struct{} { return q.wake }

// All empties the queue and returns its content. Call it after receiving from Added.
func (q *Queue[T]) All() []T {
	q.mu.Lock()
	defer q.mu.Unlock()
	queue := q.queue
	q.queue = nil
	return queue
}

// Signal sends on a channel of capacity 1, unless a signal is already pending. It never blocks.
func Signal(slot chan<- struct{}) {
	select {
	case slot <- struct{}{}:
	default:
	}
}

// A Loop is a background task that runs in its own goroutine until its context ends. If it fails before that, the
// broker fails.
type Loop struct {
	What string
	Run  func(context.Context) error
}
