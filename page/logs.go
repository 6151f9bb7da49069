package page

import (
	"cmp"
	"iter"
	"slices"

	"github.com/brokersim/brokersim/internal/observe/trace"
)

// A recordID identifies a record. All replicas that have an offset in the same leader epoch have the same record there.
type recordID struct {
	Part   string `json:"part"`
	Epoch  int64  `json:"epoch"`
	Offset int64  `json:"offset"`
}

// A part is what the trace has reported about one partition.
type part struct {
	name    string
	changed bool // it is in traffic.changedParts
	minISR  int
	logs    []*replicaLog
	batches []*batch // the newest ones, sorted by epoch and offset

	acked        map[int64]*spans // by leader epoch
	fetched      spans
	processed    spans
	sequences    map[int64]sequence // by producer id
	transactions []transactionSpan  // those that may still hold back the last stable offset
	committed    map[string]commit  // by group
	resumed      []commit           // the newest offsets that group coordinators have returned
}

// A commit is an offset of a group, and the client that has committed or fetched it.
type commit struct {
	client string
	offset int64
	ms     float64
}

// A transactionSpan is where a producer's transaction begins and ends in a partition.
type transactionSpan struct {
	producer, first int64
	marker          int64 // -1 while the transaction is open
}

// A replicaLog is the state of one replica's log.
type replicaLog struct {
	trace.Log
	broker  int32
	changed bool
	gaps    spans // offsets whose records compaction has removed
	cut     *cut  // what the last truncation has removed, until the log grows again
}

// A cut is the part of a log that was truncated.
type cut struct {
	From   int64      `json:"from"`
	To     int64      `json:"to"`
	Epochs [][2]int64 `json:"epochs"`
}

// log returns the log on a broker, which is empty if nothing is known about it.
func (p *part) log(broker int32) *replicaLog {
	for _, l := range p.logs {
		if l.broker == broker {
			return l
		}
	}
	p.logs = append(p.logs, &replicaLog{broker: broker})
	return p.logs[len(p.logs)-1]
}

func (p *part) removeLog(broker string) {
	p.logs = slices.DeleteFunc(p.logs, func(l *replicaLog) bool { return key(l.broker) == broker })
}

// byEpoch yields the parts of a span that the log has, with their leader epochs.
func (l *replicaLog) byEpoch(s span) iter.Seq2[int64, span] {
	return func(yield func(int64, span) bool) {
		for i, e := range l.Epochs {
			in := span{max(s.first, e[1]), min(s.next, l.End)}
			if i+1 < len(l.Epochs) {
				in.next = min(in.next, l.Epochs[i+1][1])
			}
			if in.first < in.next && !yield(e[0], in) {
				return
			}
		}
	}
}

// recordAt returns the record that a log has at an offset, or nil.
func (p *part) recordAt(l *replicaLog, offset int64) *recordID {
	for epoch := range l.byEpoch(span{offset, offset + 1}) {
		return &recordID{p.name, epoch, offset}
	}
	return nil
}

// unheld returns the offsets of a span, written in an epoch, that no replica has.
func (p *part) unheld(epoch int64, s span) span {
	for _, l := range p.logs {
		for e, held := range l.byEpoch(s) {
			if e == epoch {
				s.first = max(s.first, held.next)
			}
		}
	}
	return s
}

// lastStable returns the first offset of the oldest transaction that is undecided at a high watermark, or else hw.
func (p *part) lastStable(hw int64) int64 {
	stable := hw
	for _, tx := range p.transactions {
		if tx.marker < 0 || tx.marker >= hw {
			stable = min(stable, tx.first)
		}
	}
	return stable
}

// tree returns the state of a log.
func (p *part) tree(l *replicaLog) tree {
	log := tree{"start": l.Start, "end": l.End, "hw": l.HighWatermark, "epochs": append([][2]int64{}, l.Epochs...)}
	if l.Leads {
		log["leads"] = true
		if stable := p.lastStable(l.HighWatermark); stable < l.HighWatermark {
			log["stable"] = stable
		}
	}
	if len(l.gaps) > 0 {
		log["gaps"] = l.gapsIn(span{l.Start, l.End})
	}
	if l.cut != nil {
		log["cut"] = l.cut
	}
	return log
}

// leaderLog returns the log with the newest leader epoch, which is the one that consumers read.
func (p *part) leaderLog() *replicaLog {
	best := &replicaLog{}
	for _, l := range p.logs {
		if cmp.Or(cmp.Compare(l.newestEpoch(), best.newestEpoch()), cmp.Compare(l.End, best.End)) > 0 {
			best = l
		}
	}
	return best
}

func (l *replicaLog) newestEpoch() int64 {
	if len(l.Epochs) == 0 {
		return -1
	}
	return l.Epochs[len(l.Epochs)-1][0]
}

// maxGaps is how many ranges of compacted offsets are kept for a replica.
const maxGaps = 500

func (l *replicaLog) addGaps(gaps [][2]int64) {
	for _, gap := range gaps {
		l.gaps.add(span{gap[0], gap[1]})
		l.changed = true
	}
	l.gaps = l.gaps[max(0, len(l.gaps)-maxGaps):]
}

// gapsIn returns the ranges of compacted offsets in a span.
func (l *replicaLog) gapsIn(s span) [][2]int64 {
	gaps := [][2]int64{}
	for gap := range l.gaps.within(s) {
		gaps = append(gaps, [2]int64{gap.first, gap.next})
	}
	return gaps
}
