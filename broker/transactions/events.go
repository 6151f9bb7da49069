package transactions

import (
	"fmt"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/transaction"
)

type data = map[string]any

// emitStep emits the events of a committed step. Each event names the previous one as its cause, from the
// beginning of a transaction to its end.
func (s *shard) emitStep(before transaction.Entry, step transaction.Step) {
	last := event.TransactionKey(step.ID)
	switch step.Cause {
	case transaction.TakenOver:
		s.emit(event.ProducerFenced, before, data{})
	case transaction.TimedOut:
		s.emit(event.TransactionTimedOut, before, data{"timeout": before.Timeout}, last)
	case transaction.Expired:
		s.emit(event.TransactionalIDExpired, before, data{})
	default:
	}
	switch {
	case step.State == transaction.Ongoing && before.State != transaction.Ongoing:
		s.emit(event.TransactionBegun, before, data{})
	case step.State.Prepared():
		s.emit(event.TransactionPrepared, before, outcomeEventData(step.Entry), last)
	case step.State.Complete():
		s.emit(event.TransactionEnded, before, outcomeEventData(before), last)
	}
}

// emitResumed reports that this broker finishes a transaction that a previous transaction coordinator prepared.
func (s *shard) emitResumed(e transaction.Entry) {
	d := outcomeEventData(e)
	d["resumed"] = true
	s.emit(event.TransactionPrepared, e, d, s.electionKey())
}

// reportTooLarge explains a MESSAGE_TOO_LARGE once for each id, because the responses have no room for a message.
func (s *shard) reportTooLarge(id string) {
	const what = "a transaction of this size"
	client := fmt.Sprintf("with transactional id %.100q", id)
	s.t.cfg.Events.Emit(event.Event{
		Kind: event.ClientRefused, Node: s.t.cfg.Node, Part: -1, Once: event.RefusalKey("", client, what),
		Data: data{"client": client, "what": what, "why": fmt.Sprintf(
			"the id and the partitions of a transaction must fit into a batch of %d bytes; use fewer partitions, or raise max.message.bytes and segment.bytes of %s",
			s.Replica.Log().MaxBatchBytes(), metadata.TransactionsTopic)},
	})
}

func outcomeEventData(prepared transaction.Entry) data {
	return data{"commit": prepared.State.Commits(), "partitions": len(prepared.Partitions)}
}

func (s *shard) emit(kind event.Kind, e transaction.Entry, d data, because ...event.Key) {
	p := e.Producer
	if e.State.Prepared() && e.Last != metadata.NoProducer {
		p = e.Last // Report the epoch of the transaction's records, not that of its markers.
	}
	d["id"], d["producer"], d["epoch"] = e.ID, p.ID, p.Epoch
	s.t.cfg.Events.Emit(event.Event{
		Kind: kind, Node: s.t.cfg.Node, Topic: metadata.TransactionsTopic, Part: s.Partition,
		Key: event.TransactionKey(e.ID), Because: because, Data: d,
	})
}

// emitLoaded emits a TransactionsLoaded event, unless the shard has no transactional ids.
func (s *shard) emitLoaded(t *table) {
	if len(t.entries) == 0 {
		return
	}
	open := t.entriesWhere(func(e transaction.Entry) bool { return e.State == transaction.Ongoing || e.State.Prepared() })
	s.t.cfg.Events.Emit(event.Event{
		Kind: event.TransactionsLoaded, Node: s.t.cfg.Node, Topic: metadata.TransactionsTopic, Part: s.Partition,
		Because: []event.Key{s.electionKey()}, Data: data{"ids": len(t.entries), "open": len(open), "epoch": s.Epoch},
	})
}

func (s *shard) electionKey() event.Key {
	return event.LeaderKey(metadata.TransactionsTopic, s.Partition, s.Epoch)
}
