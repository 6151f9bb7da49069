package broker

import (
	"context"

	"github.com/brokersim/brokersim/internal/observe/trace"
	"github.com/brokersim/brokersim/wire"
)

// A produceTracer reports produce requests to the viewer's recorder, if there is one. The handler calls it, because a
// response has neither the batch nor its leader epoch.
type produceTracer struct {
	trace.Tap
	broker int32
}

func clientName(r *wire.Request) string { return trace.ClientName(r.Conn.RemoteAddr(), r.ClientID) }

// producing returns the context for appending the batches of r.
func (t produceTracer) producing(ctx context.Context, r *wire.Request) context.Context {
	if !t.On() {
		return ctx
	}
	return trace.WithClient(ctx, clientName(r))
}

// answered reports the response to a produce request.
func (t produceTracer) answered(r *wire.Request, acks int16, results []produceResult) {
	if !t.On() {
		return
	}
	client := clientName(r)
	for i := range results {
		p := &results[i]
		if p.replica == nil {
			continue
		}
		e := trace.Entry{
			Kind: trace.Answered, Broker: t.broker, Client: client, Topic: p.replica.Topic(), Partition: p.partition,
			Acks: acks, Batch: p.batch, Err: p.err,
		}
		if a := p.appended; a.Records > 0 || p.err == nil {
			e.Epoch, e.First, e.Next = a.Epoch, a.BaseOffset, a.LastOffset+1
		}
		t.Add(e)
	}
}
