package broker

// Produce (key 0), versions 3 to 13; ApiVersions says 0 to 13, see api_versions.go.
//
// Each partition's batch is appended while the request is handled, which fixes the order. With
// acks=all the answer then waits, in Reply.Later, until the high watermark has passed the batch,
// and meanwhile the connection's next request begins. With acks=1 the answer is sent after the
// append. If the append owes a sync (flush.messages), the answer waits for that in the same way, so
// that one sync can serve later appends too. With acks=0 there is no answer. An error then closes
// the connection, which is all that such a producer can notice.
//
// The first batch of a transaction waits for the broker of its id (produce_transactional.go).
//
// Versions: 3 record batches of format 2 only, exactly one for each partition; 7 zstd; 8 error
// messages, and which records were bad; 9 flexible; 10 the leader's address beside
// NOT_LEADER_OR_FOLLOWER (KIP-951); 11 TRANSACTION_ABORTABLE; 12 TV2 (KIP-890); 13 topics
// by id instead of by name.

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition/record"
	"github.com/brokersim/brokersim/replication"
	"github.com/brokersim/brokersim/wire"
)

// maxProduceWait bounds the timeout that a producer may ask for.
const maxProduceWait = 5 * time.Minute

// produced is one partition of a produce request and what became of it.
type produced struct {
	batch     []byte
	partition int32
	tp        metadata.TopicIDPartition
	replica   *replication.Replica
	appended  replication.Appended
	err       error
}

// produce appends each batch, and answers when the replicas that the producer asked for have it.
// The batches alias the request, and none is used after produce returns.
func (b *Broker) produce(ctx context.Context, r *wire.Request, req *kmsg.ProduceRequest) wire.Reply {
	if req.Acks < -1 || req.Acks > 1 {
		return refusal(r, kerr.InvalidRequiredAcks.Code)
	}
	deadline := time.Now().Add(min(max(0, time.Duration(req.TimeoutMillis)*time.Millisecond), maxProduceWait))
	results, appended, failed := b.appendAll(ctx, req)
	synced := awaitSynced(results)
	switch {
	case req.Acks == 0 && synced == nil:
		return wire.Reply{None: true, Close: failed}
	case req.Acks == 0:
		return wire.Reply{None: true, Close: failed, Later: func() kmsg.Response { synced(); return nil }}
	case !appended || req.Acks == 1 && synced == nil:
		return wire.Reply{Response: b.produceResponse(r, req, results)}
	case synced == nil && committedAlready(results):
		return wire.Reply{Response: b.produceResponse(r, req, results)}
	}
	return wire.Reply{Later: func() kmsg.Response {
		if synced != nil {
			synced()
		}
		if req.Acks != 1 {
			awaitProduced(ctx, r.Conn, results, deadline)
		}
		return b.produceResponse(r, req, results)
	}}
}

// appendAll appends every batch of req. It reports whether any was appended, so that there is
// something to wait for, and whether any failed.
func (b *Broker) appendAll(ctx context.Context, req *kmsg.ProduceRequest) (results []produced, appended, failed bool) {
	results, now, named := b.findAll(req), time.Now(), maxNamedRecords
	var waiting []transactionalBatch
	b.fetches.wide.each(results, req.Acks, func(i int) {
		p := &results[i]
		if p.err == nil && metadata.InternalTopic(p.replica.Topic()) {
			p.err = fmt.Errorf("%w: %s is the cluster's own", metadata.ErrInvalidTopic, p.replica.Topic())
		}
		if p.err == nil {
			p.err = checkBatch(p.batch, req.Version)
		}
		switch {
		case p.err != nil:
		case transactional(p.batch):
			waiting = append(waiting, transactionalBatch{p.batch, i})
		default:
			p.appended, p.err = p.replica.Append(ctx, p.batch, req.Acks, now)
			named = nameFewer(p.err, named)
		}
	})
	if waiting != nil {
		b.appendTransactional(ctx, req, waiting, results)
	}
	for i := range results {
		appended = appended || results[i].err == nil
		failed = failed || results[i].err != nil
	}
	return results, appended, failed
}

// findAll finds the replica for each batch of req, in the order of the request.
func (b *Broker) findAll(req *kmsg.ProduceRequest) (results []produced) {
	im := b.Image()
	for _, t := range req.Topics {
		ref := topicRef{t.TopicID, t.Topic, req.Version >= 13}
		results = slices.Grow(results, len(t.Partitions))
		for _, p := range t.Partitions {
			one := produced{batch: p.Records, partition: p.Partition}
			one.replica, one.tp, one.err = b.lookup.replica(im, ref, p.Partition)
			results = append(results, one)
		}
	}
	return results
}

// maxNamedRecords is how many bad records an answer names at most. A small request can have many.
const maxNamedRecords = 10_000

// nameFewer shortens the list of bad records in err to room, and returns how much room is left.
func nameFewer(err error, room int) int {
	bad, ok := errors.AsType[*record.Error](err)
	if !ok {
		return room
	}
	if keep := max(1, room); len(bad.Records) > keep {
		bad.Records = slices.Clone(bad.Records[:keep])
	}
	return max(0, room-len(bad.Records))
}

// The positions of the format and the attributes in a record batch, and the meaning of some of the
// latter's bits.
const (
	magicAt      = 16
	attributesAt = 21
	codecMask    = 0x07
	zstdCodec    = 4
)

// checkBatch checks what only clients have to respect: what depends on the version of the request,
// and that offsets are the leader's business. The log checks everything else.
func checkBatch(batch []byte, version int16) error {
	if len(batch) == 0 {
		return fmt.Errorf("%w: no record batch", metadata.ErrInvalidRecord)
	}
	if len(batch) < attributesAt+2 || batch[magicAt] != 2 {
		return nil
	}
	attributes := binary.BigEndian.Uint16(batch[attributesAt:])
	switch {
	case binary.BigEndian.Uint64(batch) != 0:
		return fmt.Errorf("%w: the base offset is not 0", metadata.ErrInvalidRecord)
	case attributes&codecMask == zstdCodec && version < 7:
		return fmt.Errorf("%w: zstd needs version 7 of Produce", metadata.ErrUnsupportedCompressionType)
	}
	return nil
}

func (b *Broker) produceResponse(r *wire.Request, req *kmsg.ProduceRequest, results []produced) kmsg.Response {
	resp := req.ResponseKind().(*kmsg.ProduceResponse)
	hints := b.lookup.leaderHints(r)
	for _, t := range req.Topics {
		topic := kmsg.NewProduceResponseTopic()
		topic.Topic, topic.TopicID = t.Topic, t.TopicID
		topic.Partitions = slices.Grow(topic.Partitions, len(t.Partitions))
		for range t.Partitions {
			topic.Partitions = append(topic.Partitions, results[0].answer(&hints, req.Version))
			results = results[1:]
		}
		resp.Topics = append(resp.Topics, topic)
	}
	for _, n := range hints.nodes {
		node := kmsg.NewProduceResponseBroker()
		node.NodeID, node.Host, node.Port, node.Rack = n.id, n.endpoint.Host, n.endpoint.Port, n.rack
		resp.Brokers = append(resp.Brokers, node)
	}
	return resp
}

// answer returns the partition's part of the response.
func (p *produced) answer(hints *leaderHints, version int16) kmsg.ProduceResponseTopicPartition {
	a := kmsg.NewProduceResponseTopicPartition()
	a.Partition = p.partition
	if p.err == nil {
		a.BaseOffset = p.appended.BaseOffset
		a.LogAppendTime = p.appended.Timestamp
		a.LogStartOffset = p.appended.LogStartOffset
		return a
	}
	a.ErrorCode, a.ErrorMessage, a.BaseOffset = wire.Code(p.err), wire.Message(p.err), -1
	if bad, ok := errors.AsType[*record.Error](p.err); ok {
		for i := range bad.Records {
			r := &bad.Records[i]
			a.ErrorRecords = append(a.ErrorRecords, kmsg.ProduceResponseTopicPartitionErrorRecord{RelativeOffset: r.Index, ErrorMessage: &r.Why})
		}
	}
	if version >= 10 && hints.wanted(a.ErrorCode) {
		a.CurrentLeader.LeaderID, a.CurrentLeader.LeaderEpoch = hints.leader(p.tp)
	}
	return a
}
