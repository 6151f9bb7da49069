package replication

import (
	"fmt"
	"slices"

	"github.com/brokersim/brokersim/coordinator/state"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition"
)

// An oracle checks invariants across all replicas, and records what clients were told.
type oracle struct {
	w            *world
	ackedRecords map[int64]ackedRecord // acks=all, by offset
	leaders      map[int32]int32       // who led, by leader epoch
	watermarks   map[int32]int64       // the leader's high watermark, by leader epoch
	consumed     map[int64]string      // what consumers were given
	deleted      int64                 // clients were told that everything below is deleted
	end          int64                 // the highest end that ListOffsets has returned
	lossy        bool                  // an unclean election happened: acked records may be gone
}

// An ackedRecord is a record that was acked with acks=all.
type ackedRecord struct {
	value string
	epoch int32
}

func (o *oracle) init(w *world) {
	*o = oracle{w: w, ackedRecords: map[int64]ackedRecord{}, leaders: map[int32]int32{}, watermarks: map[int32]int64{}, consumed: map[int64]string{}}
}

// decided is called for every change of the partition state.
func (o *oracle) decided(before, after metadata.Partition, res state.Result) {
	for _, e := range res.Elections {
		if e.Unclean {
			o.lossy = true
			// An unclean election may lose records, so the oracle resets its expectations.
			o.ackedRecords, o.consumed, o.end, o.deleted = map[int64]ackedRecord{}, map[int64]string{}, 0, 0
		}
	}
}

// acked is called for every successful produce.
func (o *oracle) acked(p *produced) {
	if p.acks != acksAll {
		return
	}
	for i, value := range p.values {
		o.ackedRecords[p.at.BaseOffset+int64(i)] = ackedRecord{value, p.at.Epoch}
	}
}

// read is called for every response to a consumer.
func (o *oracle) read(raw []byte) (wrong []string) {
	batches, err := readBatches(raw)
	if err != nil {
		return []string{err.Error()}
	}
	for at, e := range entries(batches, func(string, ...any) {}, 0) {
		if old, ok := o.consumed[at]; ok && old != e.value {
			wrong = append(wrong, fmt.Sprintf("a consumer got %q at offset %d, another one %q", old, at, e.value))
		}
		o.consumed[at] = e.value
	}
	return wrong
}

// listed is called for every ListOffsets response.
func (o *oracle) listed(end int64) (wrong []string) {
	if end < o.end {
		wrong = append(wrong, fmt.Sprintf("the end of the partition went back from %d to %d", o.end, end))
	}
	o.end = max(o.end, end)
	return wrong
}

// check checks all invariants and returns the violations.
func (o *oracle) check() []string {
	var wrong []string
	bad := func(format string, args ...any) { wrong = append(wrong, fmt.Sprintf(format, args...)) }
	var alive []*node
	logs := map[int32]map[int64]entry{}
	for _, n := range o.w.nodes {
		if n.up && n.replica != nil {
			alive = append(alive, n)
			logs[n.id] = entries(n.batches(), bad, n.id)
		}
	}
	for _, n := range alive {
		s := n.replica.Status()
		if s.HighWatermark > s.LogEndOffset {
			bad("broker %d: high watermark %d above log end %d", n.id, s.HighWatermark, s.LogEndOffset)
		}
		o.checkEpochs(s, n, bad)
		if s.Role == Leading {
			o.checkLeader(s, n, logs, bad)
		}
	}
	o.checkMatching(alive, logs, bad)
	o.checkAcked(logs, bad)
	return wrong
}

// checkLeader checks that an epoch has only one leader, and that the leader's high watermark never decreases. When
// it advances, every member of the maximal ISR must have reached it. (A member may have less later: a broker that
// lost power restarts with a shorter log, and is removed from the ISR.)
func (o *oracle) checkLeader(s Status, n *node, logs map[int32]map[int64]entry, bad func(string, ...any)) {
	if other, ok := o.leaders[s.LeaderEpoch]; ok && other != n.id {
		bad("brokers %d and %d both lead in epoch %d", other, n.id, s.LeaderEpoch)
	}
	o.leaders[s.LeaderEpoch] = n.id
	before, known := o.watermarks[s.LeaderEpoch]
	if known && s.HighWatermark < before {
		bad("broker %d: high watermark went back from %d to %d in epoch %d", n.id, before, s.HighWatermark, s.LeaderEpoch)
	}
	o.watermarks[s.LeaderEpoch] = s.HighWatermark
	for _, f := range s.Followers {
		if known && s.HighWatermark > before && slices.Contains(s.MaximalISR, f.Broker) && s.HighWatermark > f.LogEndOffset {
			bad("broker %d: high watermark went to %d, past %d, where broker %d of the maximal ISR is", n.id, s.HighWatermark, f.LogEndOffset, f.Broker)
		}
	}
	p := o.w.partition()
	if s.LeaderEpoch != p.LeaderEpoch {
		return
	}
	for _, broker := range p.ISR {
		if !slices.Contains(s.MaximalISR, broker) {
			bad("broker %d: the coordinator has broker %d in the ISR %v, the maximal ISR is %v", n.id, broker, p.ISR, s.MaximalISR)
		}
	}
}

// checkEpochs checks that a log's leader epoch cache matches the epochs of its records.
func (o *oracle) checkEpochs(s Status, n *node, bad func(string, ...any)) {
	last := int32(-1)
	for _, b := range n.batches() {
		if b.epoch < last {
			bad("broker %d: epoch %d after %d at offset %d", n.id, b.epoch, last, b.base)
		}
		if b.epoch > last {
			last = b.epoch
			i := slices.IndexFunc(s.EpochStarts, func(e partition.EpochStart) bool { return e.Epoch == b.epoch })
			if i < 0 || s.EpochStarts[i].Offset > max(b.base, s.LogStartOffset) || b.base > s.LogStartOffset && s.EpochStarts[i].Offset != b.base {
				bad("broker %d: epoch %d begins at %d, its cache says %v", n.id, b.epoch, b.base, s.EpochStarts)
			}
		}
	}
}

// checkMatching checks that two logs that agree on the epoch of a record agree on everything before
// it, and that they agree on everything below both high watermarks.
func (o *oracle) checkMatching(alive []*node, logs map[int32]map[int64]entry, bad func(string, ...any)) {
	for i, a := range alive {
		for _, b := range alive[i+1:] {
			from := max(a.log.LogStartOffset(), b.log.LogStartOffset())
			to := min(a.log.LogEndOffset(), b.log.LogEndOffset())
			committed := min(a.replica.HighWatermark(), b.replica.HighWatermark())
			divergedAt := int64(-1)
			for at := from; at < to; at++ {
				x, y := logs[a.id][at], logs[b.id][at]
				switch {
				case x == y && divergedAt >= 0:
					bad("brokers %d and %d share offset %d of epoch %d, but not %d", a.id, b.id, at, x.epoch, divergedAt)
				case x != y && x.epoch == y.epoch:
					bad("brokers %d and %d have %q and %q at offset %d of epoch %d", a.id, b.id, x.value, y.value, at, x.epoch)
				case x != y && at < committed && !o.lossy:
					bad("brokers %d and %d differ at offset %d, committed on both", a.id, b.id, at)
				}
				if x != y && divergedAt < 0 {
					divergedAt = at
				}
			}
		}
	}
}

// checkAcked checks that the leader of the latest epoch has every record that was acked or consumed, and none that
// was deleted.
func (o *oracle) checkAcked(logs map[int32]map[int64]entry, bad func(string, ...any)) {
	p := o.w.partition()
	if p.Leader == metadata.NoLeader || logs[p.Leader] == nil {
		return
	}
	leader := o.w.node(p.Leader)
	if start := leader.log.LogStartOffset(); start < o.deleted {
		bad("broker %d leads from offset %d on, and everything below %d was deleted", leader.id, start, o.deleted)
	}
	for at, record := range o.ackedRecords {
		if got := logs[leader.id][at]; got.value != record.value && at >= leader.log.LogStartOffset() {
			bad("broker %d leads without %q, acked at offset %d in epoch %d; it has %q", leader.id, record.value, at, record.epoch, got.value)
		}
	}
	for at, value := range o.consumed {
		if got := logs[leader.id][at]; got.value != value && at >= leader.log.LogStartOffset() {
			bad("broker %d leads without %q, which a consumer got at offset %d; it has %q", leader.id, value, at, got.value)
		}
	}
}

// An entry is one record.
type entry struct {
	value string
	epoch int32
}

func entries(batches []storedBatch, bad func(string, ...any), broker int32) map[int64]entry {
	all := map[int64]entry{}
	next := int64(-1)
	for _, b := range batches {
		if next >= 0 && b.base != next {
			bad("broker %d: offset %d follows %d", broker, b.base, next-1)
		}
		for i, value := range b.values {
			all[b.base+int64(i)] = entry{value, b.epoch}
		}
		next = b.base + int64(len(b.values))
	}
	return all
}
