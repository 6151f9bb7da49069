package broker

// Produce (key 0), versions 3 to 13; ApiVersions says 0 to 13, see api_versions.go.
//
// The handler appends each partition's batch before it returns, which fixes the order of batches. With acks=all the
// response then waits, in Reply.Later, until the high watermark has passed the batch, while the connection's next
// request begins. With acks=1 the response is sent after the append. If the append requires a sync (flush.messages),
// the response waits for it in the same way, so that one sync can cover later appends too. With acks=0 there is no
// response. An error then closes the connection, which is the only signal that such a producer can notice.
//
// The first batch of a transaction waits for the transaction coordinator (produce_transactional.go).
//
// From version 3, each partition has exactly one record batch, of format 2. Version 7 adds zstd; 8 error messages and
// the list of invalid records; 9 the flexible encoding; 10 the leader's address with NOT_LEADER_OR_FOLLOWER
// (KIP-951); 11 TRANSACTION_ABORTABLE; 12 transaction version 2 (KIP-890); and 13 topic ids instead of names.

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/broker/internal/fetch"
	"github.com/brokersim/brokersim/broker/internal/hosted"
	"github.com/brokersim/brokersim/broker/transactions"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition/record"
	"github.com/brokersim/brokersim/replication"
	"github.com/brokersim/brokersim/wire"
)

// maxProduceWait bounds the timeout that a producer may ask for.
const maxProduceWait = 5 * time.Minute

// A produceHandler handles Produce requests.
type produceHandler struct {
	tracer       produceTracer
	lookup       *hosted.Lookup
	fetches      *fetch.Server
	transactions *transactions.Transactions
}

// A produceResult is one partition of a produce request and the result of its append.
type produceResult struct {
	batch     []byte
	partition int32
	tp        metadata.TopicIDPartition
	replica   *replication.Replica
	appended  replication.AppendResult
	err       error
}

// produce appends each batch, and responds when the batch is replicated as acks requires. The batches alias the
// request's memory, which is valid until the response is built.
func (h *produceHandler) produce(ctx context.Context, r *wire.Request, req *kmsg.ProduceRequest) wire.Reply {
	if req.Acks < -1 || req.Acks > 1 {
		return reject(r, kerr.InvalidRequiredAcks.Code)
	}
	deadline := time.Now().Add(min(max(0, time.Duration(req.TimeoutMillis)*time.Millisecond), maxProduceWait))
	results, appended, failed := h.appendAll(h.tracer.producing(ctx, r), req)
	synced := awaitSynced(results)
	switch {
	case req.Acks == 0 && synced == nil:
		return wire.Reply{None: true, Close: failed}
	case req.Acks == 0:
		return wire.Reply{None: true, Close: failed, Later: func() kmsg.Response { synced(); return nil }}
	case !appended || req.Acks == 1 && synced == nil:
		return wire.Reply{Response: h.produceResponse(r, req, results)}
	case synced == nil && committedAlready(results):
		return wire.Reply{Response: h.produceResponse(r, req, results)}
	}
	return wire.Reply{Later: func() kmsg.Response {
		if synced != nil {
			synced()
		}
		if req.Acks != 1 {
			awaitProduced(ctx, r.Conn, results, deadline)
		}
		return h.produceResponse(r, req, results)
	}}
}

// appendAll appends every batch of req. It reports whether any was appended, so that there is
// something to wait for, and whether any failed.
func (h *produceHandler) appendAll(ctx context.Context, req *kmsg.ProduceRequest) (results []produceResult, appended, failed bool) {
	results, now, errorBudget := h.findReplicas(req), time.Now(), maxRecordErrors
	var waiting []transactionalBatch
	inAppendOrder(h.fetches, results, req.Acks, func(i int) {
		p := &results[i]
		if p.err == nil && metadata.InternalTopic(p.replica.Topic()) {
			p.err = fmt.Errorf("%w: %s is an internal topic", metadata.ErrInvalidTopic, p.replica.Topic())
		}
		if p.err == nil {
			p.err = checkBatch(p.batch, req.Version)
		}
		switch {
		case p.err != nil:
		case isTransactionalData(p.batch):
			waiting = append(waiting, transactionalBatch{p.batch, i})
		default:
			p.appended, p.err = p.replica.Append(ctx, p.batch, req.Acks, now)
			errorBudget = limitRecordErrors(p.err, errorBudget)
		}
	})
	if waiting != nil {
		h.appendTransactional(ctx, req, waiting, results)
	}
	for i := range results {
		appended = appended || results[i].err == nil
		failed = failed || results[i].err != nil
	}
	return results, appended, failed
}

// findReplicas finds the replica for each batch of req, in request order.
func (h *produceHandler) findReplicas(req *kmsg.ProduceRequest) (results []produceResult) {
	im := h.lookup.Image()
	for _, t := range req.Topics {
		ref := hosted.TopicRef{ID: t.TopicID, Name: t.Topic, ByID: req.Version >= 13}
		results = slices.Grow(results, len(t.Partitions))
		for _, p := range t.Partitions {
			one := produceResult{batch: p.Records, partition: p.Partition}
			one.replica, one.tp, one.err = h.lookup.Replica(im, ref, p.Partition)
			results = append(results, one)
		}
	}
	return results
}

// maxRecordErrors limits the invalid records that one response lists, because even a small request can have many.
const maxRecordErrors = 10_000

// limitRecordErrors shortens the list of invalid records in err to room entries (at least one), and returns the room
// left.
func limitRecordErrors(err error, room int) int {
	bad, ok := errors.AsType[*record.Error](err)
	if !ok {
		return room
	}
	if keep := max(1, room); len(bad.Records) > keep {
		bad.Records = slices.Clone(bad.Records[:keep])
	}
	return max(0, room-len(bad.Records))
}

// The byte offsets of the magic and attributes fields in a record batch, and the compression bits of the attributes.
const (
	magicAt      = 16
	attributesAt = 21
	codecMask    = 0x07
	zstdCodec    = 4
)

// checkBatch checks the rules that apply only to clients: those that depend on the request version, and that the base
// offset is 0, since the leader assigns offsets. The log checks everything else.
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

func (h *produceHandler) produceResponse(r *wire.Request, req *kmsg.ProduceRequest, results []produceResult) kmsg.Response {
	h.tracer.answered(r, req.Acks, results)
	resp := req.ResponseKind().(*kmsg.ProduceResponse)
	hints := h.lookup.LeaderHints(r)
	for _, t := range req.Topics {
		topic := kmsg.NewProduceResponseTopic()
		topic.Topic, topic.TopicID = t.Topic, t.TopicID
		topic.Partitions = slices.Grow(topic.Partitions, len(t.Partitions))
		for range t.Partitions {
			topic.Partitions = append(topic.Partitions, results[0].response(&hints, req.Version))
			results = results[1:]
		}
		resp.Topics = append(resp.Topics, topic)
	}
	for _, n := range hints.Nodes {
		node := kmsg.NewProduceResponseBroker()
		node.NodeID, node.Host, node.Port, node.Rack = n.ID, n.Endpoint.Host, n.Endpoint.Port, n.Rack
		resp.Brokers = append(resp.Brokers, node)
	}
	return resp
}

// response returns the partition's part of the Produce response.
func (p *produceResult) response(hints *hosted.LeaderHints, version int16) kmsg.ProduceResponseTopicPartition {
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
	if version >= 10 && hints.AppliesTo(a.ErrorCode) {
		a.CurrentLeader.LeaderID, a.CurrentLeader.LeaderEpoch = hints.Leader(p.tp)
	}
	return a
}

// widePartitions is the number of partitions from which a produce request counts as wide.
const widePartitions = 256

// inAppendOrder calls do with the index of each batch of a request. For a wide request it goes by partition number,
// which is the order in which the replicas were allocated in memory. Followers are then notified in the same order.
// Batches for one partition keep their order.
//
// Followers wait only for requests with acks=all, whose producers wait for the followers in turn. Other producers
// could make the followers fall behind.
func inAppendOrder(fetches *fetch.Server, batches []produceResult, acks int16, do func(i int)) {
	if len(batches) < widePartitions {
		for i := range batches {
			do(i)
		}
		return
	}
	order := make([]int64, len(batches))
	for i := range batches {
		order[i] = int64(batches[i].partition)<<32 | int64(i)
	}
	slices.Sort(order)
	if acks == -1 {
		fetches.BeginWideAppend()
		defer fetches.EndWideAppend()
	}
	for _, key := range order {
		do(int(int32(key)))
	}
}
