package broker

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/brokersim/brokersim/internal/clock"
	"github.com/brokersim/brokersim/internal/guard"
	"github.com/brokersim/brokersim/internal/slab"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition"
	"github.com/brokersim/brokersim/partition/record"
	"github.com/brokersim/brokersim/replication"
)

// A fetch is one request on its way through a session: it looks at what is queued, and if that is
// not enough, it waits for news and looks again. It runs in the connection's own goroutine and
// starts no other.
type fetch struct {
	server  *fetchServer
	session *fetchSession

	noZstd        bool   // the fetcher knows no zstd
	anyReplica    bool   // a consumer that may read from followers
	rack          string // the consumer's
	full          bool   // the answer has every partition, not only those with news
	minBytes      int    // how many bytes of records to wait for
	maxBytes      int    // of records in the answer; only a first batch may be larger
	followerEpoch int64
	hurry         <-chan struct{} // the follower has more to ask; nil for clients
	patience      time.Duration   // how much longer it makes way for wideAppends
	standing      standing

	looks  int
	looked []*fetchPartition // the partitions that the answer may have, in the order of the queue
	buffer *recordBuffer     // holds the records; nil while there are none
	bytes  int               // of records
	ready  bool              // the answer must not wait: an error, a divergence, the limit
	held   time.Duration     // how long the throttle holds records back; 0: it does not
}

// A look is what one request saw of a partition.
type look struct {
	taken         bool // the partition is in fetch.looked
	heard         bool // the replica has taken in what the request says of the follower
	tp            metadata.TopicIDPartition
	records       []slab.Span
	aborted       []partition.Aborted // among the records, for read_committed
	highWatermark int64               // -1: not known
	lastStable    int64               // -1: not known
	logStart      int64               // -1: not known
	diverging     *partition.EpochEnd
	err           error
	starved       bool // records are there, but none fitted
	redirected    bool // the consumer is to read from nearest
	nearest       int32
}

// run looks and waits until there is an answer, maxWait has passed or ctx ends. Without partitions
// there is nothing to wait for.
func (f *fetch) run(ctx context.Context, maxWait time.Duration) {
	f.look()
	if f.refusesAll() {
		clock.Sleep(ctx, refusing)
	}
	if f.done() || maxWait <= 0 || len(f.session.parts) == 0 {
		return
	}
	if f.held > 0 {
		maxWait = min(maxWait, f.held)
	}
	end := time.Now().Add(maxWait)
	if !f.session.watching { // no session: subscribe now, and look at what was missed
		f.session.watching = true
		f.lookAtAll()
	}
	for !f.done() {
		f.release()
		select {
		case <-f.session.wake:
			if f.bytes > 0 && !gather(ctx, end) {
				return
			}
			f.lookAgain()
		case <-f.hurry:
			return
		case <-f.session.alarm.by(end):
			now := f.session.alarm.rang()
			if now.Before(end) {
				continue
			}
			if wait, ok := f.repeats(now); ok {
				end = now.Add(wait)
				continue
			}
			if f.session.follower >= 0 && f.server.cfg.config().NearestReplica {
				f.lookAgain() // its readers wait for the high watermark, whose moves wake no follower
			}
			return
		case <-ctx.Done():
			return
		}
	}
}

// refusing is how long a client waits for an answer that has nothing but errors. Some clients ask
// again at once until they know the new leader. Without a network to slow them down they would keep
// a processor busy. In virtual time, which stands still while any goroutine is busy, they would
// never get to know the new leader.
const refusing = time.Millisecond

// refusesAll reports whether the answer tells a client of an error and has no records.
func (f *fetch) refusesAll() bool { return f.ready && f.bytes == 0 && f.session.follower < 0 }

func (f *fetch) done() bool { return f.ready || f.bytes >= f.minBytes }

// gathering is how long a fetch that waits for more bytes lets them gather before it reads
// everything again.
const gathering = 5 * time.Millisecond

// gather waits that long. It returns false if ctx or the time of the fetch ends first.
func gather(ctx context.Context, end time.Time) bool {
	left := time.Until(end)
	return clock.Sleep(ctx, min(gathering, left)) == nil && left > gathering
}

// release gives the buffer back if nothing is in it.
func (f *fetch) release() {
	if f.bytes == 0 {
		f.server.buffers.put(f.buffer)
		f.buffer = nil
	}
}

// lookAgain looks at the partitions that have news. It also reads those again that gave records
// before, so that all records lie in one buffer.
func (f *fetch) lookAgain() {
	if f.bytes > 0 {
		f.buffer.startOver()
		f.bytes = 0
		for i := len(f.looked) - 1; i >= 0; i-- {
			if p := f.looked[i]; len(p.look.records) > 0 {
				p.look.records, p.look.aborted = nil, nil
				f.session.pushFront(p)
			}
		}
	}
	f.look()
}

// lookAtAll looks again at every partition of the session, in the same order as before.
func (f *fetch) lookAtAll() {
	for _, p := range f.looked {
		p.look.records, p.look.aborted = nil, nil
		f.session.push(p)
	}
	if f.buffer != nil {
		f.buffer.startOver()
		f.bytes = 0
	}
	f.look()
}

// look reads the queued partitions until the limit is reached. If the answer must name every
// partition, look then goes on without records.
func (f *fetch) look() {
	f.patience = f.server.wide.await(f.patience)
	for n := f.session.waiting(); n > 0; n-- {
		if !f.full && f.bytes > 0 && f.bytes >= f.maxBytes {
			break
		}
		p := f.session.pop()
		if p == nil {
			break
		}
		if len(p.look.records) == 0 { // else it has been read for this answer
			f.read(p)
		}
		if f.fullAt(p) {
			break
		}
	}
	f.looks++
}

// fullAt reports whether a follower's answer had no room left for p. A smaller batch might still fit, but to
// look for one among thousands of partitions costs more than the next fetch.
func (f *fetch) fullAt(p *fetchPartition) bool {
	return p.look.starved && f.session.follower >= 0 && !f.full && f.ready && f.bytes > 0 && f.maxBytes-f.bytes < p.maxBytes
}

// read looks at one partition.
func (f *fetch) read(p *fetchPartition) {
	if !p.look.taken {
		f.looked = append(f.looked, p)
	}
	p.look = look{taken: true, heard: p.look.heard, highWatermark: -1, lastStable: -1, logStart: -1}
	r, err := f.find(p)
	if f.session.watching {
		p.watch(r) // before the read, so that nothing is missed after it
	}
	if err != nil {
		p.look.err, f.ready = err, true
		return
	}
	// A partition that is as the fetcher was last told need not be read, unless that was an error.
	if !p.named && (f.looks > 0 || p.toldHW >= 0) && f.nothingNew(p, r) {
		return
	}
	if f.buffer == nil {
		f.buffer = f.server.buffers.get()
	}
	left := max(0, f.maxBytes-f.bytes)
	req := replication.ReadRequest{
		Offset: p.offset, MaxBytes: min(p.maxBytes, left), AtLeastOne: f.bytes == 0,
		CurrentLeaderEpoch: p.currentEpoch, LastFetchedEpoch: p.lastEpoch,
		Follower: f.session.follower, FollowerEpoch: f.followerEpoch, FollowerLogStart: p.logStart, Again: p.look.heard,
		FollowerSession: f.session.number, Committed: f.session.committed, AnyReplica: f.anyReplica, LendTo: f.buffer.spans,
	}
	if f.session.follower < 0 {
		f.readForConsumer(p, r, req, left)
		return
	}
	f.readForFollower(p, r, req, left)
}

// include takes the result of a read into the answer. left is how many bytes of records still fitted.
func (f *fetch) include(p *fetchPartition, res replication.ReadResult, left int) {
	l := &p.look
	l.highWatermark, l.lastStable, l.logStart = res.HighWatermark, res.LastStableOffset, res.LogStartOffset
	l.diverging, l.err = res.Diverging, res.Err
	if l.err != nil || l.diverging != nil {
		f.ready = true
		return
	}
	p.named, l.heard = false, true
	l.records, l.aborted = f.buffer.add(res), res.Aborted
	if f.noZstd && !f.beforeZstd(l) {
		return
	}
	f.bytes += slab.Size(l.records)
	f.ready = f.ready || f.startIsNews(p)
	end := f.readable(l, res.LogEndOffset)
	l.starved = len(l.records) == 0 && p.offset < end
	if left < p.maxBytes && !f.done() { // the answer may be as full as it gets
		f.ready = f.ready || following(l.records, p.offset) < end
	}
}

// beforeZstd leaves out the first batch that is compressed with zstd and everything behind it. If
// nothing is left, it sets an error and returns false.
func (f *fetch) beforeZstd(l *look) bool {
	for i, span := range l.records {
		readable := 0
		for batch := range record.Batches(span.Bytes()) {
			if batch.Attributes()&codecMask == zstdCodec {
				f.ready = true
				break
			}
			readable += len(batch)
		}
		switch {
		case readable == span.Len():
			continue
		case i == 0 && readable == 0:
			l.records, l.err = nil, fmt.Errorf("%w: zstd needs version 10 of Fetch", metadata.ErrUnsupportedCompressionType)
			return false
		case readable == 0:
			l.records = l.records[:i]
		default:
			l.records[i] = span.Cut(0, readable)
			l.records = l.records[:i+1]
		}
		break
	}
	return true
}

// following returns the offset after the last of records, or offset if there are none.
func following(records []slab.Span, offset int64) int64 {
	if len(records) == 0 {
		return offset
	}
	for batch := range record.Batches(records[len(records)-1].Bytes()) {
		offset = batch.NextOffset()
	}
	return offset
}

// readable returns the end of what this fetcher may read.
func (f *fetch) readable(l *look, logEnd int64) int64 {
	switch {
	case f.session.follower >= 0:
		return logEnd
	case f.session.committed && guard.ReadStable.Holds():
		return l.lastStable
	}
	return l.highWatermark
}

// nothingNew reports, without a read, whether there are no new records: at most the high watermark
// or the log start has moved. A follower's read also tells the leader that the follower is alive,
// and one request must not say that twice.
func (f *fetch) nothingNew(p *fetchPartition, r *replication.Replica) bool {
	epoch, leading := r.Leading()
	if !leading || p.currentEpoch >= 0 && p.currentEpoch != epoch {
		return false
	}
	p.look.highWatermark, p.look.logStart = r.HighWatermark(), r.Log().LogStartOffset()
	p.look.lastStable = r.Log().LastStableOffset(p.look.highWatermark)
	f.ready = f.ready || f.startIsNews(p)
	end := r.Log().LogEndOffset()
	return p.offset >= f.readable(&p.look, end) && p.offset <= end // else a read says what is wrong
}

// startIsNews reports whether a follower must hear at once that the log starts later than its own:
// it was not told yet, and a DeleteRecords may be waiting for it.
func (f *fetch) startIsNews(p *fetchPartition) bool {
	return f.session.follower >= 0 && p.look.logStart > max(p.logStart, 0) && p.look.logStart != p.toldLogStart
}

// find returns the replica that the partition is fetched from.
func (f *fetch) find(p *fetchPartition) (*replication.Replica, error) {
	im := f.server.lookup.image()
	r, tp, err := f.server.lookup.replica(im, topicRef{p.key.id, p.key.name, f.session.byID}, p.key.partition)
	p.look.tp = tp
	if err == nil && p.name == "" {
		p.name = r.Topic()
	}
	if errors.Is(err, metadata.ErrUnknownTopicID) && p.name != "" && im.TopicByName(p.name) != nil {
		err = fmt.Errorf("%w: %s is not the id of %s any more", metadata.ErrInconsistentTopicID, p.key.id, p.name)
	}
	return r, err
}
