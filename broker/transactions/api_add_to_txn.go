package transactions

// AddPartitionsToTxn (key 24), versions 0 to 5, and AddOffsetsToTxn (25), versions 0 to 4, which adds a
// group's partition of __consumer_offsets. If one partition is rejected, the others are not attempted.
//
// Versions of both: 2 PRODUCER_FENCED; 3 flexible. From 4 on AddPartitionsToTxn is what a partition's
// leader sends (admit.go): it can name several transactions, and verify partitions without adding them.

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/transaction"
	"github.com/brokersim/brokersim/wire"
)

// AddPartitionsToTxn adds partitions to transactions, or says whether they are part of them.
func (t *Transactions) AddPartitionsToTxn(ctx context.Context, req *kmsg.AddPartitionsToTxnRequest) kmsg.Response {
	resp := req.ResponseKind().(*kmsg.AddPartitionsToTxnResponse)
	if req.Version >= 4 {
		for _, tx := range req.Transactions {
			resp.Transactions = append(resp.Transactions, t.addPartitions(ctx, req, tx))
		}
		return resp
	}
	tx := kmsg.AddPartitionsToTxnRequestTransaction{TransactionalID: req.TransactionalID, ProducerID: req.ProducerID, ProducerEpoch: req.ProducerEpoch}
	for _, topic := range req.Topics {
		tx.Topics = append(tx.Topics, kmsg.AddPartitionsToTxnRequestTransactionTopic(topic))
	}
	for _, topic := range t.addPartitions(ctx, req, tx).Topics {
		a := kmsg.AddPartitionsToTxnResponseTopic{Topic: topic.Topic}
		for _, p := range topic.Partitions {
			a.Partitions = append(a.Partitions, kmsg.AddPartitionsToTxnResponseTopicPartition(p))
		}
		resp.Topics = append(resp.Topics, a)
	}
	return resp
}

// addPartitions returns the response for one transaction.
func (t *Transactions) addPartitions(ctx context.Context, req *kmsg.AddPartitionsToTxnRequest, tx kmsg.AddPartitionsToTxnRequestTransaction) kmsg.AddPartitionsToTxnResponseTransaction {
	p, v := metadata.Producer{ID: tx.ProducerID, Epoch: tx.ProducerEpoch}, wire.TransactionVersion(req)
	partitions, errs := findPartitions(t.cfg.Image(), tx.Topics, v >= metadata.TV2)
	var e transaction.Entry
	var err error
	switch {
	case slices.ContainsFunc(errs, func(err error) bool { return err != nil }):
		err = metadata.ErrOperationNotAttempted
	case tx.VerifyOnly:
		e, err = t.verify(ctx, tx.TransactionalID, p)
	default:
		e, err = t.add(ctx, tx.TransactionalID, p, partitions, v)
	}
	a := kmsg.AddPartitionsToTxnResponseTransaction{TransactionalID: tx.TransactionalID}
	i := 0
	for _, topic := range tx.Topics {
		one := kmsg.AddPartitionsToTxnResponseTransactionTopic{Topic: topic.Topic}
		for _, n := range topic.Partitions {
			switch {
			case errs[i] != nil:
			case err != nil:
				errs[i] = err
			case !e.Has(partitions[i]):
				errs[i] = metadata.ErrTransactionAbortable
			}
			one.Partitions = append(one.Partitions, kmsg.AddPartitionsToTxnResponseTransactionTopicPartition{Partition: n, ErrorCode: errorCodeForClient(errs[i], req.Version >= 2)})
			i++
		}
		a.Topics = append(a.Topics, one)
	}
	return a
}

// findPartitions returns the partitions that a request names, and for each nil or why it cannot be part
// of a transaction.
func findPartitions(im *metadata.Image, topics []kmsg.AddPartitionsToTxnRequestTransactionTopic, fromLeader bool) (partitions []transaction.Partition, errs []error) {
	for _, t := range topics {
		id := wire.ExpectedTopicOf(&t.UnknownTags).Topic
		topic := im.TopicByName(t.Topic)
		for _, n := range t.Partitions {
			p := transaction.Partition{TopicPartition: metadata.TopicPartition{Topic: t.Topic, Partition: n}}
			var err error
			switch {
			case metadata.InternalTopic(t.Topic) && !fromLeader:
				err = kerr.TopicAuthorizationFailed
			case topic == nil || n < 0 || int(n) >= len(topic.Partitions) || !id.IsZero() && id != topic.ID:
				err = metadata.ErrUnknownTopicOrPartition
			default:
				p.TopicID = topic.ID
			}
			partitions, errs = append(partitions, p), append(errs, err)
		}
	}
	return partitions, errs
}

// verify returns the committed entry of an id if p may write to the entry's partitions. It can ignore an
// uncommitted step: if that step ends the transaction, its markers have not been sent yet.
func (t *Transactions) verify(ctx context.Context, id string, p metadata.Producer) (e transaction.Entry, err error) {
	s, err := t.shardOf(ctx, id)
	if err != nil {
		return e, err
	}
	s.View(func(t *table) { e = t.committed(id) })
	return e, e.Verify(p)
}

func (t *Transactions) add(ctx context.Context, id string, p metadata.Producer, partitions []transaction.Partition, v metadata.TransactionVersion) (transaction.Entry, error) {
	timeout := t.clientMarkerWait()
	if v >= metadata.TV2 {
		timeout = markerWaitLimit
	}
	return t.decide(ctx, id, timeout, func(e transaction.Entry, at transaction.StepContext) (transaction.Step, error) {
		return e.Add(p, partitions, v, at)
	})
}

// AddOffsetsToTxn adds a group's partition of __consumer_offsets to a transaction.
func (t *Transactions) AddOffsetsToTxn(ctx context.Context, req *kmsg.AddOffsetsToTxnRequest) kmsg.Response {
	err := t.cfg.EnsureOffsetsTopic(ctx)
	if topic := t.cfg.Image().TopicByName(metadata.OffsetsTopic); topic != nil {
		place := metadata.TopicPartition{Topic: topic.Name, Partition: metadata.GroupPartition(req.Group, len(topic.Partitions))}
		p := metadata.Producer{ID: req.ProducerID, Epoch: req.ProducerEpoch}
		_, err = t.add(ctx, req.TransactionalID, p, []transaction.Partition{{TopicPartition: place, TopicID: topic.ID}}, metadata.TV0)
	}
	resp := req.ResponseKind().(*kmsg.AddOffsetsToTxnResponse)
	resp.ErrorCode = errorCodeForClient(err, req.Version >= 2)
	return resp
}
