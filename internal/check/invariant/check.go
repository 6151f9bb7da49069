package invariant

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/brokersim/brokersim/metadata"
)

// Check returns every rule that the view breaks, each as an error that names the partition.
func Check(v View) []error {
	c := checker{view: v}
	c.checkMetadata()
	for _, r := range v.Replicas {
		c.replica(r)
		if r.Leads {
			c.leader(r)
		}
	}
	c.checkCandidatesComplete()
	for i, a := range v.Replicas {
		for _, b := range v.Replicas[i+1:] {
			if c.mayCompare(a) && c.mayCompare(b) {
				c.checkLogsEqual(a, b)
			}
		}
	}
	return c.broken
}

type checker struct {
	view   View
	broken []error
}

func (c *checker) must(ok bool, format string, args ...any) {
	if !ok {
		where := fmt.Sprintf("%s-%d: ", c.view.Topic, c.view.Partition)
		c.broken = append(c.broken, fmt.Errorf(where+format, args...))
	}
}

// checkMetadata checks the partition's replica list, ISR, ELR and leader, as the coordinator decided them.
func (c *checker) checkMetadata() {
	p := c.view.State
	for _, set := range []struct {
		name string
		ids  []int32
	}{{"replicas", p.Replicas}, {"ISR", p.ISR}, {"ELR", p.ELR}} {
		for i, id := range set.ids {
			c.must(slices.Contains(p.Replicas, id), "broker %d is in the %s %v but not assigned: %v", id, set.name, set.ids, p.Replicas)
			c.must(!slices.Contains(set.ids[:i], id), "broker %d is twice in the %s %v", id, set.name, set.ids)
		}
	}
	for _, id := range p.ISR {
		c.must(!slices.Contains(p.ELR, id), "broker %d is in the ISR %v and in the ELR %v", id, p.ISR, p.ELR)
		c.must(c.view.Unfenced == nil || c.view.Unfenced[id], "broker %d is fenced and in the ISR %v", id, p.ISR)
	}
	c.must(p.Leader == metadata.NoLeader || slices.Contains(p.ISR, p.Leader), "leader %d is not in the ISR %v", p.Leader, p.ISR)
	c.must(len(p.ISR) < c.view.MinISR || len(p.ELR) == 0, "ISR %v is no smaller than %d, yet the ELR is %v", p.ISR, c.view.MinISR, p.ELR)
	c.must(!p.Recovering || len(p.ISR) <= 1, "the leader is recovering, yet the ISR is %v", p.ISR)
}

// replica checks what one replica holds.
func (c *checker) replica(r Replica) {
	c.must(0 <= r.LogStart && r.LogStart <= r.HW && r.HW <= r.LEO,
		"broker %d: log start %d, high watermark %d and log end %d are out of order", r.Broker, r.LogStart, r.HW, r.LEO)
	c.must(r.LSO <= r.HW, "broker %d: last stable offset %d is above the high watermark %d", r.Broker, r.LSO, r.HW)
	for i, b := range r.Batches {
		c.must(b.Base <= b.Last, "broker %d: batch %d ends at %d", r.Broker, b.Base, b.Last)
		c.must(b.Epoch <= c.view.State.LeaderEpoch, "broker %d: batch %d is of epoch %d, and the newest is %d",
			r.Broker, b.Base, b.Epoch, c.view.State.LeaderEpoch)
		if i > 0 {
			before := r.Batches[i-1]
			c.must(b.Base == before.Last+1 || c.view.Compacted && b.Base > before.Last, "broker %d: batch %d does not follow offset %d", r.Broker, b.Base, before.Last)
			c.must(b.Epoch >= before.Epoch, "broker %d: batch %d of epoch %d follows epoch %d", r.Broker, b.Base, b.Epoch, before.Epoch)
		}
	}
}

// leader checks a replica that believes that it leads.
func (c *checker) leader(r Replica) {
	for _, id := range r.MaximalISR {
		if end, ok := r.FollowerEnds[id]; ok {
			c.must(r.HW <= end, "leader %d: high watermark %d is above the log end %d of broker %d, of its maximal ISR %v",
				r.Broker, r.HW, end, id, r.MaximalISR)
		}
	}
	p := c.view.State
	if r.LeaderEpoch != p.LeaderEpoch {
		return // a former leader that has not learned of its successor yet
	}
	c.must(r.Broker == p.Leader, "broker %d leads in epoch %d, whose leader is %d", r.Broker, r.LeaderEpoch, p.Leader)
}

// checkCandidatesComplete checks that every replica that may be elected next holds all committed records.
func (c *checker) checkCandidatesComplete() {
	p := c.view.State
	i := slices.IndexFunc(c.view.Replicas, func(r Replica) bool {
		return r.Leads && r.LeaderEpoch == p.LeaderEpoch && r.Broker == p.Leader
	})
	if i < 0 {
		return
	}
	leader := c.view.Replicas[i]
	for _, r := range c.view.Replicas {
		candidate := slices.Contains(p.ISR, r.Broker) || slices.Contains(p.ELR, r.Broker)
		// A replica that is still in another leader epoch is not checked: it may be about to leave.
		if candidate && r.LeaderEpoch == p.LeaderEpoch {
			c.must(r.LEO >= leader.HW, "broker %d may lead next (ISR %v, ELR %v) but its log ends at %d, below the high watermark %d",
				r.Broker, p.ISR, p.ELR, r.LEO, leader.HW)
		}
	}
}

// mayCompare reports whether r's log may be compared with others. After an unclean election, only ISR members in
// the current epoch may.
func (c *checker) mayCompare(r Replica) bool {
	return !c.view.Unclean || slices.Contains(c.view.State.ISR, r.Broker) && r.LeaderEpoch == c.view.State.LeaderEpoch
}

// checkLogsEqual checks that two logs are equal where both replicas consider the records committed.
func (c *checker) checkLogsEqual(a, b Replica) {
	below := min(a.HW, b.HW)
	from := max(firstKnownOffset(a), firstKnownOffset(b))
	as, bs := batchesWithin(a.Batches, from, below), batchesWithin(b.Batches, from, below)
	if c.view.Compacted {
		c.agreeCompacted(a.Broker, as, b.Broker, bs)
		return
	}
	for i := range min(len(as), len(bs)) {
		if as[i] != bs[i] {
			c.must(false, "logs differ below both high watermarks (%d and %d): broker %d has %+v, broker %d has %+v",
				a.HW, b.HW, a.Broker, as[i], b.Broker, bs[i])
			return
		}
	}
	c.must(len(as) == len(bs), "below offset %d broker %d has %d batches, broker %d has %d", below, a.Broker, len(as), b.Broker, len(bs))
}

// agreeCompacted checks that batches with the same base offset in two compacted logs also have the same last offset
// and epoch. Either log may lack records that the other one has.
func (c *checker) agreeCompacted(a int32, as []Batch, b int32, bs []Batch) {
	for _, x := range as {
		i, found := slices.BinarySearchFunc(bs, x.Base, func(b Batch, at int64) int { return cmp.Compare(b.Base, at) })
		if found {
			y := bs[i]
			c.must(x.Last == y.Last && x.Epoch == y.Epoch, "logs differ below both high watermarks: broker %d has %+v, broker %d has %+v", a, x, b, y)
		}
	}
}

// firstKnownOffset returns the first offset from which r's batches are known.
func firstKnownOffset(r Replica) int64 {
	if len(r.Batches) == 0 {
		return r.HW
	}
	return max(r.LogStart, r.Batches[0].Base)
}

// batchesWithin returns the batches that lie entirely in [from, to).
func batchesWithin(batches []Batch, from, to int64) []Batch {
	i, _ := slices.BinarySearchFunc(batches, from, func(b Batch, at int64) int { return cmp.Compare(b.Base, at) })
	j, _ := slices.BinarySearchFunc(batches, to, func(b Batch, at int64) int { return cmp.Compare(b.Last, at) })
	return batches[min(i, j):j]
}
