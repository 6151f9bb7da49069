package page

import (
	"github.com/brokersim/brokersim/internal/observe/trace"
)

// This file takes the trace entries of consumers: fetches, processed records and committed offsets.

func (r *run) noteFetch(p *part, e *trace.Entry, ms float64) {
	tr := &r.traffic
	if tr.killed[e.Client] {
		return // its last fetch was still waiting at the broker
	}
	l, s := p.log(e.Broker), span{e.First, e.Next}
	r.advance(p, l, e.HighWatermark, ms)
	r.tellCommitted(p, l, s, ms)
	by := tr.consumer(e.Client)
	by.use(p, e.Broker)
	by.fetched, by.member = by.fetched+e.Count, by.member || r.isMember(e.Client, p.name)
	tr.fetched += min(e.Count, p.fetched.add(s))
	if by.processed == 0 {
		for epoch, in := range l.byEpoch(s) {
			by.list(p, epoch, in)
		}
	}
	m := message{Kind: fetchMessage, Part: p.name, Broker: e.Broker, Client: e.Client, First: e.First, Count: e.Next - e.First}
	tr.count(m)
	r.happen(p, l, happening{span: s, ms: ms, what: "fetched", client: e.Client}, m)
}

func (r *run) noteProcessed(p *part, e *trace.Entry, ms float64) {
	l, s, by := p.leaderLog(), span{e.First, e.First + 1}, r.traffic.consumer(e.Client)
	r.traffic.processed += p.processed.add(s)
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

func (r *run) noteCommit(p *part, e *trace.Entry, ms float64) {
	tr := &r.traffic
	m := message{Kind: commitMessage, Part: p.name, Broker: e.Broker, Client: e.Client, First: e.Next}
	tr.count(m)
	if e.Text == "" {
		if r.commit(p, e.Group, e.Client, e.Next, ms) {
			r.tellMessage(p, m, ms)
		}
		return
	}
	at := groupPartition{e.Group, p}
	if _, known := tr.pending[e.Text][at]; !known {
		if tr.pendingCount >= maxPendingOffsets {
			return
		}
		tr.pendingCount++
	}
	if tr.pending[e.Text] == nil {
		tr.pending[e.Text] = map[groupPartition]commit{}
	}
	tr.pending[e.Text][at] = commit{e.Client, e.Next, ms}
}

// commit sets a group's offset, and reports whether it has passed the batch that the steps follow.
func (r *run) commit(p *part, group, client string, offset int64, ms float64) (followed bool) {
	return r.moveOffset(p, group, happening{ms: ms, what: "committed", client: client, number: offset})
}

// moveOffset sets a group's offset to h.number, and adds h to the histories of the batches that the offset passes.
func (r *run) moveOffset(p *part, group string, h happening) (followed bool) {
	h.span = span{p.committed[group].offset, h.number}
	for b := range p.batchesIn(p.leaderLog(), h.span) {
		b.add(h)
		followed = followed || b == r.guide.followed
	}
	r.setOffset(p, group, commit{h.client, h.number, h.ms})
	return followed
}

func (r *run) setOffset(p *part, group string, c commit) {
	if p.committed == nil {
		p.committed = map[string]commit{}
	}
	p.committed[group] = c
	r.traffic.changedOffsets[groupPartition{group, p}] = true
	r.traffic.change(p, c.ms)
}

func (r *run) noteResume(p *part, e *trace.Entry, ms float64) {
	before, c := p.committed[e.Group], commit{e.Client, e.Next, ms}
	if before.offset != e.Next { // it comes from a data directory, or its commit got no response
		r.setOffset(p, e.Group, commit{before.client, e.Next, ms})
	}
	if r.now.at("groups", e.Group, "owners", p.name) != e.Client {
		return // an administrator only looks at it
	}
	p.resumed = append(p.resumed[max(0, len(p.resumed)-maxHistory+1):], c)
	if before.client != "" && before.client != e.Client {
		r.tellTakeover(p, message{Kind: offsetMessage, Part: p.name, Broker: e.Broker, Client: e.Client, First: e.Next}, before.client, ms)
	}
}
