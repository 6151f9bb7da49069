package story

import (
	"fmt"
	"sync"
	"time"

	"github.com/brokersim/brokersim/history"
)

// A Ledger records what happened to each order. It reports to a history, whose checker says which orders are lost or
// duplicated. It is safe for concurrent use.
type Ledger struct {
	history   history.Records
	shop      *history.Producer
	consumers *history.Reader

	mu     sync.Mutex
	orders map[string]*order

	countsWork bool // the result is the WorkVerdict
	finished   bool

	crash             time.Time
	crashedPartitions map[int32]bool // the partitions that the dead broker led
	recovered         time.Time      // first ack after the crash in one of them
}

// An order is the ledger's entry for one order. It is placed once and acknowledged at most once.
type order struct {
	send    *history.Send
	placed  time.Time
	acked   bool
	failure error
	reads   int
}

// NewLedger returns an empty ledger.
func NewLedger() *Ledger {
	l := &Ledger{orders: map[string]*order{}}
	l.shop, l.consumers = l.history.Producer("shop"), l.history.Reader("the consumers")
	return l
}

// NewWorkLedger returns an empty ledger for an example whose result is the WorkVerdict.
func NewWorkLedger() *Ledger {
	l := NewLedger()
	l.countsWork = true
	return l
}

// Next returns the id of a new order and notes that the order is about to be produced.
func (l *Ledger) Next() (id string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	id = fmt.Sprintf("order-%04d", len(l.orders))
	l.orders[id] = &order{send: l.shop.Sending(Topic, id), placed: time.Now()}
	return id
}

// Acked notes that the cluster acknowledged an order. It returns true for the ack that ends
// the failover: the first one, in a partition that the crashed broker led, of an order that
// was placed after the crash, so that the dead broker cannot have acknowledged it.
func (l *Ledger) Acked(id string, partition int32) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	o := l.orders[id]
	o.acked = true
	o.send.Acked(partition, -1) // with acks=0 the client does not know the offset
	if l.crash.IsZero() || !l.recovered.IsZero() || !l.crashedPartitions[partition] || o.placed.Before(l.crash) {
		return false
	}
	l.recovered = time.Now()
	return true
}

// Refused records that the client failed to produce an order. The order may or may not be in the log.
func (l *Ledger) Refused(id string, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.orders[id].failure = err
}

// Read notes that a consumer has read an order at an offset, or has processed it if the result is the WorkVerdict.
func (l *Ledger) Read(id string, partition int32, offset int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.consumers.Read(Topic, partition, offset, id)
	if o := l.orders[id]; o != nil { // a record may come from another run
		o.reads++
	}
}

// Crashed starts the clock of a failover: a broker that led these partitions is gone.
func (l *Ledger) Crashed(partitions []int32) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.crash, l.recovered, l.crashedPartitions = time.Now(), time.Time{}, map[int32]bool{}
	for _, p := range partitions {
		l.crashedPartitions[p] = true
	}
}

// Counts returns how many orders were acknowledged and how many the client failed to produce.
func (l *Ledger) Counts() (acked, refused int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, o := range l.orders {
		if o.acked {
			acked++
		}
		if o.failure != nil {
			refused++
		}
	}
	return acked, refused
}

// An Outcome is the result of an example. String returns its last line of output, or "" if there is none,
// and OK reports whether every guarantee held.
type Outcome interface {
	fmt.Stringer
	OK() bool
}

// A Verdict sums up the ledger.
type Verdict struct {
	Acked      int           // orders acknowledged
	Read       int           // of those, how many were read
	Lost       []string      // orders that Finish found missing, or whose offset another order took; sorted
	Duplicates int           // surplus copies of orders, at other offsets
	Unacked    int           // orders read but never acknowledged: allowed, because the response may have been lost
	Failover   time.Duration // from the crash to the first ack in a partition that lost its leader; 0 if there was none
}

// Verdict sums up the ledger.
func (l *Ledger) Verdict() Verdict {
	l.mu.Lock()
	defer l.mu.Unlock()
	counts := l.history.Count(Topic)
	v := Verdict{Duplicates: counts.Doubled}
	if counts.Lost > 0 { // this saves the viewer, which asks often, a second check
		v.Lost = l.history.Lost(Topic)
	}
	for _, o := range l.orders {
		switch {
		case o.acked && o.reads > 0:
			v.Acked++
			v.Read++
		case o.acked:
			v.Acked++
		case o.reads > 0:
			v.Unacked++
		}
	}
	if !l.recovered.IsZero() {
		v.Failover = l.recovered.Sub(l.crash)
	}
	return v
}

// OK reports whether no acknowledged order was lost and no order was duplicated.
func (v Verdict) OK() bool { return len(v.Lost) == 0 && v.Duplicates == 0 }

// String returns the last line of a demo's output.
func (v Verdict) String() string {
	s := fmt.Sprintf("verdict: acked=%d read=%d lost=%d duplicates=%d", v.Acked, v.Read, len(v.Lost), v.Duplicates)
	if v.Failover > 0 {
		s += fmt.Sprintf(" failover=%v", v.Failover.Round(time.Millisecond))
	}
	return s
}
