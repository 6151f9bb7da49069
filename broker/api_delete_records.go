package broker

// DeleteRecords (key 21), versions 0 to 2 (KIP-107): makes the log of each partition start at an
// offset; -1 means the high watermark.
//
// The handler moves the leader's log start offset and writes it to disk. The response then waits, in Reply.Later,
// until the other replicas have done the same: every live replica, and every replica in the ELR, which could
// otherwise be elected without knowing of the deletion. (Kafka waits only for the live ones.) After a successful
// response the records stay deleted, whichever broker dies, loses power or leads next. After REQUEST_TIMED_OUT the
// deletion may still take effect later. A partition with an error has the low watermark -1.
//
// A partition that is named more than once is handled once, with the last offset, as in Kafka. Not
// implemented: authorization.
//
// Version 2 uses the flexible encoding.

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/broker/internal/hosted"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/replication"
	"github.com/brokersim/brokersim/wire"
)

// maxDeleteRecordsWait bounds the timeout that a client may ask for.
const maxDeleteRecordsWait = 5 * time.Minute

// A deletion is one partition of a DeleteRecords request and its result.
type deletion struct {
	metadata.TopicPartition
	offset  int64
	replica *replication.Replica
	deleted replication.DeleteRecordsResult
	low     int64 // low watermark
	err     error
}

// deleteRecords deletes on the leader immediately, and responds when the other replicas have deleted too.
func (b *Broker) deleteRecords(ctx context.Context, req *kmsg.DeleteRecordsRequest) wire.Reply {
	deadline := time.Now().Add(min(max(0, time.Duration(req.TimeoutMillis)*time.Millisecond), maxDeleteRecordsWait))
	deletions := deletionsOf(req)
	im, waiting := b.Image(), false
	for i := range deletions {
		d := &deletions[i]
		deleteLocally(ctx, b.lookup, im, d)
		waiting = waiting || d.err == nil
	}
	if !waiting {
		return wire.Reply{Response: deleteRecordsResponse(req, deletions)}
	}
	if err := b.logs.LogStarts().SaveLogStarts(); err != nil {
		for i := range deletions {
			if d := &deletions[i]; d.err == nil {
				d.err = fmt.Errorf("%w: %w", metadata.ErrStorage, err)
			}
		}
	}
	return wire.Reply{Later: func() kmsg.Response {
		ctx, cancel := context.WithDeadline(ctx, deadline)
		defer cancel()
		for i := range deletions {
			if d := &deletions[i]; d.err == nil {
				d.low, d.err = d.replica.AwaitLowWatermark(ctx, d.deleted)
			}
		}
		return deleteRecordsResponse(req, deletions)
	}}
}

// deletionsOf returns each partition of a request once.
func deletionsOf(req *kmsg.DeleteRecordsRequest) []deletion {
	var all []deletion
	at := map[metadata.TopicPartition]int{}
	for _, t := range req.Topics {
		for _, p := range t.Partitions {
			tp := metadata.TopicPartition{Topic: t.Topic, Partition: p.Partition}
			if i, again := at[tp]; again {
				all[i].offset = p.Offset
				continue
			}
			at[tp] = len(all)
			all = append(all, deletion{TopicPartition: tp, offset: p.Offset})
		}
	}
	return all
}

// deleteLocally moves the start of the leader's log.
func deleteLocally(ctx context.Context, lookup *hosted.Lookup, im *metadata.Image, d *deletion) {
	d.replica, _, d.err = lookup.Replica(im, hosted.ByName(d.Topic), d.Partition)
	switch {
	case metadata.InternalTopic(d.Topic) && !errors.Is(d.err, metadata.ErrUnknownTopicOrPartition):
		d.err = fmt.Errorf("%w: %s is an internal topic", metadata.ErrInvalidTopic, d.Topic)
	case d.err == nil:
		d.deleted, d.err = d.replica.DeleteRecords(ctx, d.offset)
	}
}

func deleteRecordsResponse(req *kmsg.DeleteRecordsRequest, deletions []deletion) kmsg.Response {
	resp := req.ResponseKind().(*kmsg.DeleteRecordsResponse)
	at := map[string]int{}
	for _, d := range deletions {
		i, there := at[d.Topic]
		if !there {
			i = len(resp.Topics)
			at[d.Topic] = i
			t := kmsg.NewDeleteRecordsResponseTopic()
			t.Topic = d.Topic
			resp.Topics = append(resp.Topics, t)
		}
		p := kmsg.NewDeleteRecordsResponseTopicPartition()
		p.Partition, p.LowWatermark, p.ErrorCode = d.Partition, d.low, wire.Code(d.err)
		if d.err != nil {
			p.LowWatermark = -1
		}
		resp.Topics[i].Partitions = append(resp.Topics[i].Partitions, p)
	}
	return resp
}
