package broker

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/internal/observe/trace"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// A tracer reports the broker's responses to clients to the viewer's recorder, if there is one.
type tracer struct {
	trace.Tap
	broker int32
	image  func() *metadata.Image
}

func clientName(r *wire.Request) string { return trace.ClientName(r.Conn.RemoteAddr(), r.ClientID) }

// producing returns the context for appending the batches of r.
func (t tracer) producing(ctx context.Context, r *wire.Request) context.Context {
	if !t.On() {
		return ctx
	}
	return trace.WithClient(ctx, clientName(r))
}

// answered reports the response to a produce request.
func (t tracer) answered(r *wire.Request, acks int16, results []produceResult) {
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

// traced returns a handler that passes each response of handle to report.
func traced[Q kmsg.Request, A kmsg.Response](t tracer, handle handler[Q], report func(client string, req Q, resp A)) handler[Q] {
	return func(ctx context.Context, r *wire.Request, req Q) wire.Reply {
		reply := handle(ctx, r, req)
		if !t.On() {
			return reply
		}
		seen := func(resp kmsg.Response) kmsg.Response {
			if typed, ok := resp.(A); ok {
				report(clientName(r), req, typed)
			}
			return resp
		}
		if later := reply.Later; later != nil {
			reply.Later = func() kmsg.Response { return seen(later()) }
		} else {
			seen(reply.Response)
		}
		return reply
	}
}

// addOffset completes and reports an entry about a group's offset. The topic is given by name or by id.
func (t tracer) addOffset(e trace.Entry, topic string, id [16]byte, partition int32, offset int64) {
	if known, err := t.image().FindTopic(id, topic, topic == ""); err == nil && offset >= 0 {
		e.Broker, e.Topic, e.Partition, e.Next = t.broker, known.Name, partition, offset
		t.Add(e)
	}
}

func (t tracer) committed(client string, req *kmsg.OffsetCommitRequest, resp *kmsg.OffsetCommitResponse) {
	e := trace.Entry{Kind: trace.Committed, Client: client, Group: req.Group}
	for i, topic := range req.Topics {
		for j, p := range topic.Partitions {
			if resp.Topics[i].Partitions[j].ErrorCode == 0 {
				t.addOffset(e, topic.Topic, topic.TopicID, p.Partition, p.Offset)
			}
		}
	}
}

func (t tracer) committedInTransaction(client string, req *kmsg.TxnOffsetCommitRequest, resp *kmsg.TxnOffsetCommitResponse) {
	e := trace.Entry{Kind: trace.Committed, Client: client, Group: req.Group, Text: req.TransactionalID}
	for i, topic := range req.Topics {
		for j, p := range topic.Partitions {
			if resp.Topics[i].Partitions[j].ErrorCode == 0 {
				t.addOffset(e, topic.Topic, topic.TopicID, p.Partition, p.Offset)
			}
		}
	}
}

func (t tracer) resumed(client string, req *kmsg.OffsetFetchRequest, resp *kmsg.OffsetFetchResponse) {
	e := trace.Entry{Kind: trace.Resumed, Client: client, Group: req.Group}
	for _, topic := range resp.Topics { // before version 8
		for _, p := range topic.Partitions {
			t.addOffset(e, topic.Topic, [16]byte{}, p.Partition, p.Offset)
		}
	}
	for _, g := range resp.Groups {
		e.Group = g.Group
		for _, topic := range g.Topics {
			for _, p := range topic.Partitions {
				t.addOffset(e, topic.Topic, topic.TopicID, p.Partition, p.Offset)
			}
		}
	}
}
