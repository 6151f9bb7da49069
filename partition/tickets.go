package partition

import (
	"slices"
	"time"

	"github.com/brokersim/brokersim/internal/guard"
	"github.com/brokersim/brokersim/metadata"
)

// A Ticket admits the first batch of a transaction to a log (KIP-890). The leader takes one, asks the
// transaction's broker whether the partition belongs to the transaction, and appends with it. A marker
// that comes in between voids the ticket: the answer is out of date, and the batch would open a
// transaction that nobody ends. The zero value is no ticket.
type Ticket struct {
	issued     *ticket
	unverified bool
}

// Unverified is a ticket that every log accepts, for a broker that is configured not to ask.
var Unverified = Ticket{unverified: true}

// ticketLife is how long a ticket stands after it was last asked for. No request waits that long.
const ticketLife = 10 * time.Minute

// A ticket is known by its address, so that a void one is never taken for its successor.
type ticket struct {
	epoch  int16
	lowest int32 // the sequence number to begin with, if the log does not know the producer
	asked  time.Time
}

// tickets are those that stand, by producer id. Each epoch has its own, so that a request with a wrong
// one is in nobody's way. They are only in memory.
type tickets map[int64][]*ticket

// issue returns the producer's ticket. Batches that are in flight together share it.
func (ts *tickets) issue(p metadata.Producer, sequence int32, now time.Time) Ticket {
	t := ts.of(p)
	if t == nil {
		if *ts == nil {
			*ts = tickets{}
		}
		t = &ticket{epoch: p.Epoch, lowest: sequence}
		(*ts)[p.ID] = append((*ts)[p.ID], t)
	}
	t.lowest, t.asked = min(t.lowest, sequence), now
	return Ticket{issued: t}
}

// of returns the ticket that stands for a producer; nil if none does.
func (ts tickets) of(p metadata.Producer) *ticket {
	for _, t := range ts[p.ID] {
		if t.epoch == p.Epoch {
			return t
		}
	}
	return nil
}

// admit reports whether a producer may begin a transaction with the ticket that it shows.
func (ts tickets) admit(p metadata.Producer, shown Ticket) bool {
	if shown.unverified || !guard.Ticket.Holds() {
		return true
	}
	t := ts.of(p)
	return t != nil && (t == shown.issued || !guard.TicketUnique.Holds())
}

// void removes the tickets of a producer id up to an epoch.
func (ts tickets) void(id int64, epoch int16) {
	ts.remove(id, func(t *ticket) bool { return t.epoch <= epoch })
}

// expire removes the tickets with which no batch came.
func (ts tickets) expire(now time.Time) {
	for id := range ts {
		ts.remove(id, func(t *ticket) bool { return now.Sub(t.asked) >= ticketLife })
	}
}

func (ts tickets) remove(id int64, gone func(*ticket) bool) {
	if left := slices.DeleteFunc(ts[id], gone); len(left) > 0 {
		ts[id] = left
	} else {
		delete(ts, id)
	}
}
