package page

import (
	"cmp"
	"slices"

	"github.com/brokersim/brokersim/internal/observe/trace"
)

// This file finds the records that disappear from a log, and decides which of them are lost.

func (r *run) notePosition(p *part, e *trace.Entry, ms float64) {
	l := p.log(e.Broker)
	old := *l
	l.Log, l.changed, p.minISR = *e.Log, true, e.Log.MinISR
	l.gaps = slices.Collect(old.gaps.within(span{l.Start, l.End}))
	l.addGaps(e.Log.Gaps)
	removed := span{l.End, old.End}
	if removed.first >= removed.next {
		return
	}
	l.cut = &cut{removed.first, removed.next, old.Epochs}
	what := "dropped" // the broker has restarted without them
	if l.Truncated {
		what = "truncated"
	}
	for b := range p.batchesIn(&old, removed) {
		r.traffic.markNotable(b)
		b.add(happening{span: removed, ms: ms, what: what, number: int64(e.Broker)})
	}
	var found loss
	for epoch, s := range old.byEpoch(removed) {
		if p.acked[epoch] == nil {
			continue
		}
		for gone := range p.acked[epoch].within(p.unheld(epoch, s)) {
			found.first = cmp.Or(found.first, &recordID{p.name, epoch, gone.first})
			found.count += gone.next - gone.first
			r.markLost(p, epoch, gone, "lost", ms)
		}
	}
	r.traffic.lostCount += found.count
	r.tellRemoval(p, &old, l, found, ms)
}

// A loss is the acknowledged records that have disappeared with the last replica that had them.
type loss struct {
	first *recordID
	count int64
}

func (tr *traffic) markNotable(b *batch) {
	if !b.notable && tr.notable < maxNotable {
		b.notable = true
		tr.notable++
	}
}

// markLost adds records to the list of lost ones. what says how they were lost.
func (r *run) markLost(p *part, epoch int64, s span, what string, ms float64) {
	tr := &r.traffic
	tr.change(p, ms)
	for offset := s.first; offset < s.next && len(tr.lost) < maxNotable; offset++ {
		tr.lost = append(tr.lost, recordID{p.name, epoch, offset})
	}
	for b := range p.batchesOf(epoch, s) {
		tr.markNotable(b)
		b.add(happening{span: s, ms: ms, what: what})
		if by := tr.producers[b.client]; by != nil && what != "unprocessed" {
			for offset := max(s.first, b.first); offset < min(s.next, b.next) && len(by.lost) < traySize; offset++ {
				by.lost, by.changed = append(by.lost, recordID{p.name, epoch, offset}), true
			}
		}
	}
}
