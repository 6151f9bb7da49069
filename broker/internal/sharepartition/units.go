package sharepartition

// This file holds the rules of Config.InUnits. Kafka keeps the records that one fetch has acquired together. Such a unit
// is delivered again as a whole, is halved when it fails often, and never shares a range of a response with another.

import (
	"slices"
	"sort"
	"time"

	"github.com/brokersim/brokersim/internal/base/guard"
)

// A unit is a run of offsets that were first acquired together, or were stored together by an earlier leader.
type unit struct{ first, last int64 }

// unitFrom returns the index of the first unit that ends at or after an offset.
func (p *Partition) unitFrom(offset int64) int {
	return sort.Search(len(p.units), func(i int) bool { return p.units[i].last >= offset })
}

func (p *Partition) beginsUnit(offset int64) bool {
	i := p.unitFrom(offset)
	return p.Config.InUnits && i < len(p.units) && p.units[i].first == offset
}

// addToUnit puts the new records of a batch into a unit. The units from the index own on belong to the same fetch.
func (p *Partition) addToUnit(d *Demand, b Batch, own int) {
	switch n := len(p.units) - 1; {
	case n >= 0 && p.units[n].last >= b.Last: // An earlier fetch has acquired a part of the batch.
	case n >= own && (d.Strict || b.First-p.units[n].first < d.BatchSize):
		p.units[n].last = b.Last
	case n >= 0:
		p.units = append(p.units, unit{max(p.end, p.units[n].last+1), b.Last})
	default:
		p.units = append(p.units, unit{p.end, b.Last})
	}
}

// acquireUnits locks the available records of the batches that were fetched before, unit by unit.
func (p *Partition) acquireUnits(d *Demand, from int64, batches []Batch, deadline time.Time) (acquired []Range) {
	p.units = slices.Delete(p.units, 0, p.unitFrom(p.start))
	next := from
	for _, b := range batches {
		if b.Skip {
			p.skip(next, min(b.Last, p.end-1))
		} else {
			p.skip(next, min(b.First, p.end)-1)
		}
		next = max(next, b.Last+1)
	}
	for _, u := range p.units[p.unitFrom(from):] {
		if d.Left <= 0 || u.first >= next {
			break
		}
		acquired = p.acquireUnit(d, u, max(from, u.first), min(next-1, u.last), deadline, acquired)
	}
	return acquired
}

// acquireUnit locks the available records of a unit from first to last. If one of them has failed often, the response
// gets no other unit, and only a part of this one, which is halved with every further delivery.
func (p *Partition) acquireUnit(d *Demand, u unit, first, last int64, deadline time.Time, acquired []Range) []Range {
	limit, often := p.Config.DeliveryLimit, p.failedOften()
	suspect := guard.LastAttemptAlone.Holds() && slices.ContainsFunc(p.between(first, last), func(s span) bool { return p.acquirable(&s) && s.Deliveries >= often })
	if suspect && d.Taken > 0 {
		d.Left = 0
		return acquired
	}
	most, halved, before := last-first+1, false, d.Taken
	if d.Strict {
		most = min(most, d.Left)
	}
	for i := p.find(first); i < len(p.spans) && p.spans[i].First <= last; i++ {
		s := p.spans[i]
		if !p.acquirable(&s) {
			continue
		}
		switch {
		case !suspect || s.Deliveries < often:
		case s.Deliveries >= limit-1: // The record is alone on its last delivery.
			most = 1
		case !halved:
			most, halved = min(most, max(1, (u.last-u.first+1)>>(s.Deliveries-often+1))), true
		}
		n := min(s.Len(), most-(d.Taken-before))
		if n <= 0 {
			break
		}
		p.split(s.First + n)
		acquired = p.lock(d, &p.spans[i], deadline, acquired)
	}
	if suspect {
		d.Left = 0
	}
	return acquired
}
