package machine

import (
	"context"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/observe/observer"
)

// An Observer sees a cluster of type C from the moment that brokersim.New starts it. It is for package
// brokertest, which must know every event and every panic, and show why a cluster did not become ready.
type Observer[C any] struct {
	Event    func(event.Event) // called with every event, from the first one on; see event.Log.Tap
	NotReady func(C)           // called before New closes a cluster that was not ready in time
	NoEffect func(error)       // called for a fault that could not be injected, or that matched no request

	Checks observer.Hooks // the hooks that every node gets, except for Events and Trace, which belong to the cluster
}

type observerKey[C any] struct{}

// WithObserver returns a context whose observer sees the cluster that is started with it.
func WithObserver[C any](ctx context.Context, o Observer[C]) context.Context {
	return context.WithValue(ctx, observerKey[C]{}, o)
}

// ObserverOf returns the observer of a context, if it has one.
func ObserverOf[C any](ctx context.Context) (o Observer[C], ok bool) {
	o, ok = ctx.Value(observerKey[C]{}).(Observer[C])
	return o, ok
}
