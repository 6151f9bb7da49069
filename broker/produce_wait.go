package broker

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// awaitSynced starts a goroutine for each append that still needs a sync. The goroutine that waits for a sync may
// have to perform it, and the sync must not be delayed until the connection's earlier requests have their responses.
// The returned function waits for these goroutines; it is nil if no sync is needed.
func awaitSynced(results []produceResult) (join func()) {
	var waits *sync.WaitGroup
	for i := range results {
		p := &results[i]
		if p.err != nil || !p.appended.SyncOwed() {
			continue
		}
		if waits == nil {
			waits = new(sync.WaitGroup)
			join = waits.Wait
		}
		waits.Go(func() { p.err = p.replica.AwaitSynced(p.appended) })
	}
	return join
}

// committedAlready reports whether every append is already committed or has failed. If so, results holds the
// outcomes.
func committedAlready(results []produceResult) bool {
	for i := range results {
		p := &results[i]
		if p.err != nil {
			continue
		}
		var ended bool
		if ended, p.err = p.replica.CommittedAlready(p.appended); !ended {
			return false
		}
	}
	return true
}

// A produceDeadline is the context that a connection's last produce response waited with. Later responses wait with
// it first if it expires no later than their own deadline. Nearly all finish by then, and so need no timer of their
// own.
type produceDeadline struct {
	context.Context
	cancel context.CancelFunc // the parent context is canceled when the connection closes
	at     time.Time
}

// awaitProduced is awaitCommitted with a deadline. Only the connection's writer goroutine calls it.
func awaitProduced(ctx context.Context, conn *wire.Conn, results []produceResult, deadline time.Time) {
	if last, ok := conn.State().(*produceDeadline); ok {
		if p := &results[0]; len(results) == 1 && p.err == nil && !last.at.After(deadline) {
			if err := p.replica.AwaitCommitted(last.Context, p.appended); !errors.Is(err, metadata.ErrRequestTimedOut) {
				p.err = err
				return
			}
		}
		last.cancel()
	}
	ctx, cancel := context.WithDeadline(ctx, deadline)
	conn.SetState(&produceDeadline{ctx, cancel, deadline})
	awaitCommitted(ctx, results)
}

// awaitCommitted waits until everything that was appended is committed, or until ctx ends.
func awaitCommitted(ctx context.Context, results []produceResult) {
	for i := range results {
		if p := &results[i]; p.err == nil {
			p.err = p.replica.AwaitCommitted(ctx, p.appended)
		}
	}
}
