package page

import (
	"cmp"
	"slices"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/internal/trace"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition/record"
)

// traffic is what the trace has reported about logs and clients. There are several entries for each batch, so they
// only update these fields. flush writes the changes to a line when they are needed.
type traffic struct {
	parts     map[brokersim.TopicPartition]*part
	producers map[string]*producer
	consumers map[string]*consumer
	sends     map[string]*send // by key
	killed    map[string]bool  // clients

	pending      map[string]map[pendingOffset]commit // by transactional id
	pendingCount int

	fetched   int64 // distinct records
	lostCount int64
	lost      []recordID           // the first of them
	score     func() []trace.Count // an example's own counts; nil: see run.score

	batchOwners       []*part // the partition of each batch that is kept, oldest first
	decoding, writing allowance
	notable           int

	changedAt, newestAt float64 // the times of the first and the newest change since the last flush; -1: none
	changedParts        []*part
	changedOffsets      map[pendingOffset]bool
	groupsMoved         bool                   // a partition of __consumer_offsets may have a new leader
	messages            [messageKinds]numbered // the newest of each kind since the last flush
	messageCount        int
}

func newTraffic() traffic {
	return traffic{
		parts: map[brokersim.TopicPartition]*part{}, producers: map[string]*producer{}, consumers: map[string]*consumer{},
		sends: map[string]*send{}, killed: map[string]bool{}, pending: map[string]map[pendingOffset]commit{},
		changedOffsets: map[pendingOffset]bool{}, changedAt: -1,
		decoding: allowance{most: 20_000, perSecond: 500}, // records
		writing:  allowance{most: 2_000, perSecond: 20},   // batches
	}
}

// touch notes that something has changed since the last flush.
func (tr *traffic) touch(ms float64) {
	if tr.newestAt = ms; tr.changedAt < 0 {
		tr.changedAt = ms
	}
}

// change marks a partition for the next flush.
func (tr *traffic) change(p *part, ms float64) {
	if tr.touch(ms); !p.changed {
		p.changed, tr.changedParts = true, append(tr.changedParts, p)
	}
}

// note takes an entry of the trace.
func (t *run) note(e *trace.Entry, ms float64) {
	tr := &t.traffic
	e.Client = shorten(e.Client)
	if e.Topic == "" {
		t.noteGeneral(e, ms)
		return
	}
	at := brokersim.TopicPartition{Topic: e.Topic, Partition: e.Partition}
	p := tr.parts[at]
	if p == nil {
		if metadata.InternalTopic(e.Topic) {
			return
		}
		t.addTopic(e.Topic, at.String(), cmp.Or(t.image, e.Image))
		if t.now.at("parts", at.String()) == nil {
			return // it is deleted
		}
		p = &part{name: at.String()}
		tr.parts[at] = p
	}
	tr.change(p, ms)
	switch e.Kind {
	case trace.Position:
		t.notePosition(p, e, ms)
	case trace.Appended:
		t.noteAppend(p, e, ms)
	case trace.Copied:
		t.noteCopy(p, e, ms)
	case trace.Advanced:
		t.advance(p, p.log(e.Broker), e.HighWatermark, ms)
	case trace.Answered:
		t.noteAnswer(p, e, ms)
	case trace.Fetched:
		t.noteFetch(p, e, ms)
	case trace.Processed:
		t.noteProcessed(p, e, ms)
	case trace.Committed:
		t.noteCommit(p, e, ms)
	case trace.Resumed:
		t.noteResume(p, e, ms)
	default:
	}
}

// noteGeneral takes an entry that is about no partition.
func (t *run) noteGeneral(e *trace.Entry, ms float64) {
	tr := &t.traffic
	switch e.Kind {
	case trace.Decided:
		if t.image == nil || e.Image.Offset() > t.image.Offset() {
			t.image = e.Image
		}
	case trace.Linked:
		if tr.killed[e.Client] {
			delete(tr.killed, e.Client)
			t.narrate(line{MS: ms, Set: nest(nil, "killed", e.Client)})
		}
	case trace.Sent, trace.Acked, trace.GaveUp:
		tr.touch(ms)
		t.noteSend(e, ms)
	case trace.Lost:
		tr.touch(ms)
		if s := tr.sends[e.Text]; s != nil && s.part != nil && !slices.Contains(tr.lost, s.id) {
			t.markLost(s.part, s.id.Epoch, span{s.id.Offset, s.id.Offset + 1}, "missing", ms)
		}
	case trace.Scored:
		tr.touch(ms)
		tr.score = e.Score
	default:
		t.noteNarration(e, ms)
	}
}

func (t *run) notePosition(p *part, e *trace.Entry, ms float64) {
	l := p.log(e.Broker)
	old := *l
	l.Log, l.changed, p.minISR = *e.Log, true, e.Log.MinISR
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
		t.traffic.markNotable(b)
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
			t.markLost(p, epoch, gone, "lost", ms)
		}
	}
	t.traffic.lostCount += found.count
	t.tellRemoval(p, &old, l, found, ms)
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
func (t *run) markLost(p *part, epoch int64, s span, what string, ms float64) {
	tr := &t.traffic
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

var acksNames = map[int16]string{0: "0", 1: "1", -1: "all"}

func (t *run) noteAppend(p *part, e *trace.Entry, ms float64) {
	tr, l, s, data := &t.traffic, p.log(e.Broker), span{e.First, e.Next}, record.Batch(e.Batch)
	l.End, l.changed, l.cut = max(l.End, e.Next), true, nil
	if e.Marker != nil {
		t.noteMarker(p, l, e, ms)
		return
	}
	by, retry := tr.producer(e.Client), p.repeats(data) || e.Duplicate
	by.use(p, e.Broker)
	by.acks, by.idempotent, by.transactional = acksNames[e.Acks], data.ProducerID() >= 0, data.Transactional()
	m := message{Kind: produceMessage, Part: p.name, Broker: e.Broker, Client: e.Client, First: e.First, Count: e.Next - e.First}
	if retry {
		by.retried, m.Kind = by.retried+m.Count, retryMessage
	}
	tr.count(m)
	if e.Duplicate {
		for b := range p.batchesIn(l, s) {
			b.add(happening{span: s, ms: ms, what: "deduplicated", number: int64(e.Broker)})
			t.tellAppend(p, b, m, true, ms)
		}
		return
	}
	by.appended += m.Count
	b := &batch{span: s, epoch: int64(e.Epoch), client: e.Client, acks: e.Acks, producer: -1}
	if data.Transactional() {
		b.producer = data.ProducerID()
		if p.openTransaction(b.producer) == nil && len(p.transactions) < maxClients {
			p.transactions = append(p.transactions, transactionSpan{b.producer, e.First, -1})
		}
	}
	if tr.decoding.take(float64(max(m.Count, int64(len(data)/maxValueBytes))), ms) {
		b.records = decode(data)
		tr.match(p, b)
	}
	tr.keep(p, b)
	what := "appended"
	if retry {
		what = "retried"
	}
	b.add(happening{span: s, ms: ms, what: what, number: int64(e.Broker)})
	t.tellAppend(p, b, m, false, ms)
}

func (p *part) openTransaction(producer int64) *transactionSpan {
	for i, tx := range p.transactions {
		if tx.producer == producer && tx.marker < 0 {
			return &p.transactions[i]
		}
	}
	return nil
}

func (t *run) noteMarker(p *part, l *replicaLog, e *trace.Entry, ms float64) {
	b := &batch{span: span{e.First, e.Next}, epoch: int64(e.Epoch), acks: -1, producer: -1, marker: "abort"}
	if e.Marker.Commit {
		b.marker = "commit"
	}
	if tx := p.openTransaction(e.Marker.ID); tx != nil {
		tx.marker = e.First
		for in := range p.batchesIn(l, span{tx.first, e.First}) {
			if in.producer == e.Marker.ID && !e.Marker.Commit {
				in.aborted = true
				in.add(happening{span: in.span, ms: ms, what: "aborted"})
			}
		}
	}
	t.traffic.keep(p, b)
	b.add(happening{span: b.span, ms: ms, what: "appended", number: int64(e.Broker)})
}

func (t *run) noteCopy(p *part, e *trace.Entry, ms float64) {
	l, s := p.log(e.Broker), span{e.First, e.Next}
	l.End, l.HighWatermark, l.changed, l.cut = e.Next, e.HighWatermark, true, nil
	if e.Log != nil {
		l.Epochs = e.Log.Epochs
	}
	m := message{Kind: replicateMessage, Part: p.name, Broker: e.Broker, From: e.Peer, First: e.First, Count: e.Next - e.First}
	t.traffic.count(m)
	t.happen(p, l, happening{span: s, ms: ms, what: "replicated", number: int64(e.Broker)}, m)
}

// happen adds a happening to the history of the batches that it concerns in a log.
func (t *run) happen(p *part, l *replicaLog, h happening, m message) {
	followed := false
	for b := range p.batchesIn(l, h.span) {
		b.add(h)
		followed = followed || b == t.guide.followed
	}
	if followed {
		t.tellMessage(p, m, h.ms)
	}
}

// advance moves a high watermark. Reports of it can overtake each other, and a response can overtake them all.
func (t *run) advance(p *part, l *replicaLog, hw int64, ms float64) {
	if hw <= l.HighWatermark {
		return
	}
	l.HighWatermark, l.changed = min(hw, l.End), true
	if l.Leads {
		p.transactions = slices.DeleteFunc(p.transactions, func(tx transactionSpan) bool { return 0 <= tx.marker && tx.marker < hw })
		t.tellFirstCommit(p, l, ms)
	}
}

func (t *run) noteAnswer(p *part, e *trace.Entry, ms float64) {
	l, s, by := p.log(e.Broker), span{e.First, e.Next}, t.traffic.producer(e.Client)
	m := message{Kind: ackMessage, Part: p.name, Broker: e.Broker, Client: e.Client, First: e.First, Count: e.Next - e.First}
	h := happening{span: s, ms: ms, what: "acknowledged", number: int64(e.Broker)}
	switch {
	case e.Err != nil:
		m.Kind, m.Error, h.what = errorMessage, errorName(e.Err), "rejected"
		if m.Count == 0 && p.repeats(e.Batch) {
			by.retried += int64(max(0, min(record.Batch(e.Batch).Count(), int32(len(e.Batch)))))
		}
	case e.Acks == -1:
		t.advance(p, l, e.Next, ms)
	}
	t.traffic.count(m)
	epoch, followed := int64(e.Epoch), false
	if at := p.recordAt(l, e.First); e.Err == nil && at != nil && at.Epoch < epoch {
		epoch = at.Epoch // the batch is a duplicate of one from an earlier leader
	}
	if e.Err == nil && !by.own {
		by.acked += p.ack(epoch, s)
		by.list(p, epoch, s)
	}
	for b := range p.batchesOf(epoch, s) {
		b.add(h)
		followed = followed || b == t.guide.followed
	}
	if followed {
		t.tellMessage(p, m, ms)
	}
}

func (t *run) noteFetch(p *part, e *trace.Entry, ms float64) {
	tr := &t.traffic
	if tr.killed[e.Client] {
		return // its last fetch was still waiting at the broker
	}
	l, s, by := p.log(e.Broker), span{e.First, e.Next}, tr.consumer(e.Client)
	t.advance(p, l, e.HighWatermark, ms)
	by.use(p, e.Broker)
	by.fetched, by.member = by.fetched+e.Count, by.member || t.isMember(e.Client, p.name)
	tr.fetched += min(e.Count, p.fetched.add(s))
	if by.processed == 0 {
		for epoch, in := range l.byEpoch(s) {
			by.list(p, epoch, in)
		}
	}
	m := message{Kind: fetchMessage, Part: p.name, Broker: e.Broker, Client: e.Client, First: e.First, Count: e.Next - e.First}
	tr.count(m)
	t.happen(p, l, happening{span: s, ms: ms, what: "fetched", client: e.Client}, m)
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

func (t *run) noteProcessed(p *part, e *trace.Entry, ms float64) {
	l, s, by := p.leaderLog(), span{e.First, e.First + 1}, t.traffic.consumer(e.Client)
	if by.processed++; by.processed == 1 {
		by.listed = 0 // the list had fetched records
	}
	for epoch, in := range l.byEpoch(s) {
		by.list(p, epoch, in)
	}
	for b := range p.batchesIn(l, s) {
		b.add(happening{span: s, ms: ms, what: "processed", client: e.Client})
	}
}

func (t *run) noteCommit(p *part, e *trace.Entry, ms float64) {
	tr := &t.traffic
	m := message{Kind: commitMessage, Part: p.name, Broker: e.Broker, Client: e.Client, First: e.Next}
	tr.count(m)
	if e.Text == "" {
		if t.commit(p, e.Group, e.Client, e.Next, ms) {
			t.tellMessage(p, m, ms)
		}
		return
	}
	at := pendingOffset{e.Group, p}
	if _, known := tr.pending[e.Text][at]; !known {
		if tr.pendingCount >= maxPendingOffsets {
			return
		}
		tr.pendingCount++
	}
	if tr.pending[e.Text] == nil {
		tr.pending[e.Text] = map[pendingOffset]commit{}
	}
	tr.pending[e.Text][at] = commit{e.Client, e.Next, ms}
}

// commit sets a group's offset, and reports whether it has passed the batch that the steps follow.
func (t *run) commit(p *part, group, client string, offset int64, ms float64) (followed bool) {
	h := happening{span: span{p.committed[group].offset, offset}, ms: ms, what: "committed", client: client, number: offset}
	for b := range p.batchesIn(p.leaderLog(), h.span) {
		b.add(h)
		followed = followed || b == t.guide.followed
	}
	t.setOffset(p, group, commit{client, offset, ms})
	return followed
}

func (t *run) setOffset(p *part, group string, c commit) {
	if p.committed == nil {
		p.committed = map[string]commit{}
	}
	p.committed[group] = c
	t.traffic.changedOffsets[pendingOffset{group, p}] = true
	t.traffic.change(p, c.ms)
}

func (t *run) noteResume(p *part, e *trace.Entry, ms float64) {
	before, c := p.committed[e.Group], commit{e.Client, e.Next, ms}
	if before.offset != e.Next { // it comes from a data directory, or its commit got no response
		t.setOffset(p, e.Group, commit{before.client, e.Next, ms})
	}
	if t.now.at("groups", e.Group, "owners", p.name) != e.Client {
		return // an administrator only looks at it
	}
	p.resumed = append(p.resumed[max(0, len(p.resumed)-maxHistory+1):], c)
	if before.client != "" && before.client != e.Client {
		t.tellTakeover(p, message{Kind: offsetMessage, Part: p.name, Broker: e.Broker, Client: e.Client, First: e.Next}, before.client, ms)
	}
}
