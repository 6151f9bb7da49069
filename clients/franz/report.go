package franz

import (
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim/history"
)

// An ID returns a string that identifies a record within its topic. Two records with the same id count as
// duplicates.
type ID func(*kgo.Record) string

// ByKey is the ID of records whose keys differ.
func ByKey(r *kgo.Record) string { return string(r.Key) }

// ByValue is the ID of records whose values differ.
func ByValue(r *kgo.Record) string { return string(r.Value) }

// Report returns an option that makes one client report to the history, under that name, what it sends, what is
// acknowledged, and what its polls return. Either all producers of a topic must report, or none.
//
// franz-go has no hook for the outcome of a transaction, so each transactional record counts as possibly committed.
// The history can still detect a duplicate of such a record. It detects the loss of one only if a consumer has read
// the record before. See [ReportTransactions].
func Report(h *history.Records, name string, id ID) kgo.Opt {
	return kgo.WithHooks(newReporter(h, name, id))
}

// A reporter implements the kgo hooks of one client.
type reporter struct {
	producer        *history.Producer
	reader          *history.Reader
	id              ID
	reportsOutcomes bool // transaction outcomes are reported through Transactions

	// Set before the client runs.
	client                *kgo.Client
	group                 string
	transactional, noAcks bool

	mu     sync.Mutex
	sends  map[*kgo.Record]*history.Send // records that await their acknowledgement
	open   *history.Transaction          // nil until it has a record
	polled []input                       // since the last transaction ended
}

type input struct {
	topic     string
	partition int32
	offset    int64
}

func newReporter(h *history.Records, name string, id ID) *reporter {
	return &reporter{producer: h.Producer(name), reader: h.Reader(name), id: id, sends: map[*kgo.Record]*history.Send{}}
}

// OnNewClient implements [kgo.HookNewClient].
func (rep *reporter) OnNewClient(cl *kgo.Client) {
	rep.client = cl
	rep.group, _ = cl.OptValue(kgo.ConsumerGroup).(string)
	rep.transactional, _ = cl.OptValues(kgo.TransactionalID)[1].(bool)
	rep.noAcks = cl.OptValue(kgo.RequiredAcks) == kgo.NoAck()
}

// OnProduceRecordPartitioned implements [kgo.HookProduceRecordPartitioned]. The client calls it under the
// partition's lock, so goroutines that share a client report in the order that the log must have.
func (rep *reporter) OnProduceRecordPartitioned(r *kgo.Record, _ int32) {
	id := rep.id(r)
	rep.mu.Lock()
	defer rep.mu.Unlock()
	switch {
	case !rep.transactional:
		rep.sends[r] = rep.producer.Sending(r.Topic, id)
	case rep.reportsOutcomes:
		rep.sends[r] = rep.openLocked().Sending(r.Topic, id)
	default:
		tx := rep.producer.Begin()
		rep.sends[r] = tx.Sending(r.Topic, id)
		tx.Committing()
	}
}

// OnProduceRecordUnbuffered implements [kgo.HookProduceRecordUnbuffered].
func (rep *reporter) OnProduceRecordUnbuffered(r *kgo.Record, err error) {
	rep.mu.Lock()
	defer rep.mu.Unlock()
	if s := rep.sends[r]; s != nil && err == nil && !rep.noAcks {
		s.Acked(r.Partition, r.Offset)
	}
	delete(rep.sends, r)
}

// OnFetchRecordUnbuffered implements [kgo.HookFetchRecordUnbuffered].
func (rep *reporter) OnFetchRecordUnbuffered(r *kgo.Record, polled bool) {
	if !polled || r.Attrs.IsControl() {
		return
	}
	rep.reader.Read(r.Topic, r.Partition, r.Offset, rep.id(r))
	if rep.reportsOutcomes {
		rep.mu.Lock()
		defer rep.mu.Unlock()
		rep.polled = append(rep.polled, input{r.Topic, r.Partition, r.Offset})
	}
}

func (rep *reporter) openLocked() *history.Transaction {
	if rep.open == nil {
		rep.open = rep.producer.Begin()
	}
	return rep.open
}
