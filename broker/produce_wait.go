package broker

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// awaitSynced begins to wait for the syncs that are owed, each in a goroutine of its own: the
// goroutine that waits for a sync may have to do it, and the sync must not wait until the
// connection's earlier requests are answered. The function that awaitSynced returns joins these
// goroutines; it is nil if no sync is owed.
func awaitSynced(results []produced) (join func()) {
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

// committedAlready reports whether there is nothing to wait for. If so, results have the outcome.
func committedAlready(results []produced) bool {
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

// A produceDeadline is the context under which a connection's answer has waited last. The next ones begin
// under it, too, if it ends before their own would: nearly all are done by then, and need no timer.
type produceDeadline struct {
	context.Context
	cancel context.CancelFunc // its parent ends with the connection
	at     time.Time
}

// awaitProduced is awaitCommitted with a deadline. Only the connection's writer calls it.
func awaitProduced(ctx context.Context, conn *wire.Conn, results []produced, deadline time.Time) {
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
func awaitCommitted(ctx context.Context, results []produced) {
	for i := range results {
		if p := &results[i]; p.err == nil {
			p.err = p.replica.AwaitCommitted(ctx, p.appended)
		}
	}
}
