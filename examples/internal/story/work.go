package story

import "fmt"

// A WorkVerdict summarizes the ledger for examples in which consumers process orders.
type WorkVerdict struct {
	Orders    int      // acknowledged
	Processed int      // of those, how many were processed
	Twice     int      // orders processed more than once: at-least-once allows it
	Lost      []string // acknowledged and not processed before Finish; sorted
}

// WorkVerdict adds up what became of the orders that were acknowledged.
func (l *Ledger) WorkVerdict() WorkVerdict {
	read := l.Verdict()
	v := WorkVerdict{Orders: read.Acked, Processed: read.Read, Lost: read.Lost}
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, o := range l.orders {
		if o.reads > 1 {
			v.Twice++
		}
	}
	return v
}

// OK reports whether every acknowledged order was processed.
func (v WorkVerdict) OK() bool { return len(v.Lost) == 0 }

func (v WorkVerdict) String() string {
	return fmt.Sprintf("verdict: orders=%d processed=%d twice=%d lost=%d", v.Orders, v.Processed, v.Twice, len(v.Lost))
}
