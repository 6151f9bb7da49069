package raftnet

import (
	"time"

	"github.com/hashicorp/raft"
)

// Progress is what a leader has learned of a follower from its answers. Raft knows it too, and tells nobody.
type Progress struct {
	Has   uint64    // it has the log up to this index
	Heard time.Time // when it last accepted a request; heartbeats count only in a lull
}

// Progress returns that of a peer. Heard is zero if this node has never led it.
func (t *Transport) Progress(addr string) Progress {
	p := t.peer(raft.ServerAddress(addr))
	t.mu.Lock()
	defer t.mu.Unlock()
	return p.progress
}

// learn takes in what became of a request.
func (t *Transport) learn(p *peer, req *raft.AppendEntriesRequest, sent time.Time, accepted bool) {
	now := time.Now()
	t.mu.Lock()
	defer t.mu.Unlock()
	if !accepted || now.Sub(sent) > t.cfg.Timeout/prompt {
		p.lull.end()
	}
	switch s := standingOf(req); {
	case accepted && !isHeartbeat(req):
		if s != p.lull.known {
			p.lull.end()
		}
		p.progress, p.lull.known = Progress{s.last, now}, s
		p.lull.repeats++
	case p.lull.over != nil:
		p.progress.Heard = now
	}
}
