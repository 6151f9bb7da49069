package story

import (
	"fmt"
	"slices"
	"sync"
	"time"
)

// A Ledger records what happened to each order. It is safe for concurrent use.
type Ledger struct {
	mu        sync.Mutex
	placed    int // orders so far
	orders    map[string]*order
	read      map[position]string // the order that was seen at each position, by any reader
	conflicts int                 // how often two readers saw different orders at the same position

	countsWork bool // the result is the WorkVerdict
	finished   bool

	crash             time.Time
	crashedPartitions map[int32]bool // the partitions that the dead broker led
	recovered         time.Time      // first ack after the crash in one of them
}

// An order is the ledger's entry for one order. It is placed once and acknowledged at most once, but may be
// read at several positions and processed several times.
type order struct {
	placed    time.Time
	partition int32
	acked     bool
	failure   error
	positions []position
	processed int // how often
}

// A position is the partition and offset at which an order was seen.
type position struct {
	partition int32
	offset    int64
}

// NewLedger returns an empty ledger.
func NewLedger() *Ledger {
	return &Ledger{orders: map[string]*order{}, read: map[position]string{}}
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
	id = fmt.Sprintf("order-%04d", l.placed)
	l.placed++
	l.orders[id] = &order{placed: time.Now()}
	return id
}

// Acked notes that the cluster acknowledged an order. It returns true for the ack that ends
// the failover: the first one, in a partition that the crashed broker led, of an order that
// was placed after the crash, so that the dead broker cannot have acknowledged it.
func (l *Ledger) Acked(id string, partition int32) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	o := l.orders[id]
	o.acked, o.partition = true, partition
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

// Read notes that a reader saw an order at an offset.
func (l *Ledger) Read(id string, partition int32, offset int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	at := position{partition, offset}
	if seen, ok := l.read[at]; ok {
		if seen != id {
			l.conflicts++
		}
		return
	}
	l.read[at] = id
	o := l.orders[id]
	if o == nil { // from another run, or a record that was not placed through this ledger
		o = &order{}
		l.orders[id] = o
	}
	o.positions = append(o.positions, at)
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
	Lost       []string      // of those, which were not; sorted
	Duplicates int           // orders seen at more than one offset, and offsets at which two orders were seen
	Unacked    int           // orders read but never acknowledged: allowed, because the response may have been lost
	Failover   time.Duration // from the crash to the first ack in a partition that lost its leader; 0 if there was none
}

// Verdict sums up the ledger.
func (l *Ledger) Verdict() Verdict {
	l.mu.Lock()
	defer l.mu.Unlock()
	v := Verdict{Duplicates: l.conflicts}
	for id, o := range l.orders {
		switch {
		case o.acked && len(o.positions) > 0:
			v.Acked++
			v.Read++
		case o.acked:
			v.Acked++
			v.Lost = append(v.Lost, id)
		case len(o.positions) > 0:
			v.Unacked++
		}
		if len(o.positions) > 1 {
			v.Duplicates++
		}
	}
	slices.Sort(v.Lost)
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
