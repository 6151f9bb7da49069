package raftnet

import (
	"errors"
	"time"

	"github.com/hashicorp/raft"
)

// Raft does not remember whether a follower knows what is committed. So it says that again after each
// CommitTimeout, for ever, beside its heartbeats. In a lull such a repetition is held back: the follower has
// accepted the same several times, and answers heartbeats promptly. Anything else ends the lull. To Raft this
// is a request that takes long; no answer is made up, so its lease rests only on what followers said.
// That takes a tenth off an idle hour (TestAnIdleHourIsCheap in bench).
const (
	lullAfter = 4   // repetitions
	lullLasts = 120 // Timeouts at most
	prompt    = 100 // a round trip is prompt if this many fit into a Timeout: an entry that ends a lull waits for one
)

var errDeposed = errors.New("the leadership ended before the request was sent")

// A standing is all that a request without entries says.
type standing struct{ term, last, committed uint64 }

func standingOf(req *raft.AppendEntriesRequest) standing {
	return standing{req.Term, req.PrevLogEntry + uint64(len(req.Entries)), req.LeaderCommitIndex}
}

// A lull is that of one follower. Transport.mu guards it.
type lull struct {
	known   standing      // by the follower
	repeats int           // how often it has accepted that since anything else happened
	over    chan struct{} // nil outside a lull
}

func (l *lull) end() {
	if l.over != nil {
		close(l.over)
	}
	l.repeats, l.over = 0, nil
}

// Expect says that Raft is about to get an entry. There is no lull until done is called.
func (t *Transport) Expect() (done func()) {
	t.expect(1)
	return func() { t.expect(-1) }
}

func (t *Transport) expect(entries int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.expected += entries
	for _, p := range t.peers {
		p.lull.end()
	}
}

// awaitNews holds a request back for as long as there is a lull.
func (t *Transport) awaitNews(p *peer, req *raft.AppendEntriesRequest) error {
	over := t.beginLull(p, req)
	if over == nil {
		return nil
	}
	timer := time.NewTimer(lullLasts * t.cfg.Timeout)
	defer timer.Stop()
	select {
	case <-over:
	case <-timer.C:
	case <-t.ctx.Done():
	}
	if !t.cfg.Leads(req.Term) {
		return errDeposed
	}
	return nil
}

// beginLull returns a channel that is closed at the end of the lull, or nil if there is none.
func (t *Transport) beginLull(p *peer, req *raft.AppendEntriesRequest) <-chan struct{} {
	t.mu.Lock()
	defer t.mu.Unlock()
	l := &p.lull
	if s := standingOf(req); s != l.known || s.committed < s.last || l.repeats < lullAfter || t.expected > 0 {
		return nil
	}
	if l.over == nil {
		l.over = make(chan struct{})
	}
	return l.over
}
