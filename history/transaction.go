package history

import (
	"cmp"
	"fmt"
)

// A Transaction is one transaction of a producer. Until Committing is reported, none of its records may be read.
// From then until Committed or Aborted is reported, either outcome is allowed, but it must be atomic. A program
// that crashes therefore needs to report nothing.
type Transaction struct {
	by     *Producer
	number int // among those of its producer, from 1
	sends  []*Send
	inputs []input
	// When these were first reported, on the history's clock; 0 if they were not.
	commitRequested, committed, aborted int
}

// A source is a partition as one group consumes it.
type source struct {
	group     string
	topic     *topic
	partition int32
}

type input struct {
	source
	offset int64
}

// Begin reports that the producer begins a transaction.
func (p *Producer) Begin() *Transaction {
	h := p.history
	h.mu.Lock()
	defer h.mu.Unlock()
	p.begun++
	t := &Transaction{by: p, number: p.begun}
	h.transactions = append(h.transactions, t)
	return t
}

// Sending reports that a record of the transaction is about to be handed to the client.
func (t *Transaction) Sending(topic, id string) *Send { return t.by.sending(topic, id, t) }

// Consumed reports that the transaction processes the record at an offset, so its commit moves the group past that
// record. Report every record that a poll returned, even one that produces no output.
func (t *Transaction) Consumed(group, topic string, partition int32, offset int64) {
	h := t.by.history
	h.mu.Lock()
	defer h.mu.Unlock()
	t.inputs = append(t.inputs, input{source{group, h.topic(topic), partition}, offset})
}

// Committing reports that the client is about to be asked to commit.
func (t *Transaction) Committing() { t.note(&t.commitRequested) }

// Committed reports that the commit was acknowledged.
func (t *Transaction) Committed() { t.note(&t.commitRequested); t.note(&t.committed) }

// Aborted reports that the transaction is certain not to commit. Do not call it for an abort that follows a commit
// without a response, because that commit may have taken effect. After Committed it does nothing.
func (t *Transaction) Aborted() { t.note(&t.aborted) }

func (t *Transaction) note(when *int) {
	h := t.by.history
	h.mu.Lock()
	defer h.mu.Unlock()
	if t.committed == 0 && t.aborted == 0 {
		*when = cmp.Or(*when, h.tick())
	}
}

func (t *Transaction) name() string { return fmt.Sprintf("transaction %d of %s", t.number, t.by.name) }
