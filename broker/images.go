package broker

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"

	"github.com/brokersim/brokersim/metadata"
)

var errClosed = errors.New("the broker is closed")

// images holds the broker's newest metadata images. A new image is first stored in pending, where the replicas can
// use it. It is published, and so becomes visible to request handlers, once all replicas have applied it. So when a
// client sees a new leader, that replica already leads.
type images struct {
	pending   atomic.Pointer[metadata.Image]
	published atomic.Pointer[metadata.Image]

	mu      sync.Mutex
	changed chan struct{} // closed and replaced by publish
}

func newImages(empty *metadata.Image) *images {
	s := &images{changed: make(chan struct{})}
	s.pending.Store(empty)
	s.published.Store(empty)
	return s
}

// publish makes im visible to request handlers, and wakes all goroutines that wait for a new image.
func (i *images) publish(im *metadata.Image) {
	i.published.Store(im)
	i.mu.Lock()
	defer i.mu.Unlock()
	close(i.changed)
	i.changed = make(chan struct{})
}

// nextPublish returns a channel that the next call of publish closes.
func (i *images) nextPublish() <-chan struct{} {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.changed
}

// waitFor waits until a published image satisfies cond. It returns the cause if ctx ends first, and errClosed if done
// is closed first.
func (i *images) waitFor(ctx context.Context, done <-chan struct{}, cond func(*metadata.Image) bool) error {
	for {
		nextPublish := i.nextPublish()
		if cond(i.published.Load()) {
			return nil
		}
		select {
		case <-nextPublish:
		case <-done:
			return errClosed
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}
