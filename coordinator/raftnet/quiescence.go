package raftnet

import (
	"errors"
	"time"

	"github.com/hashicorp/raft"
)

// Raft does not track whether a follower knows the commit index, so it resends the index after every CommitTimeout,
// in addition to its heartbeats. The transport delays these duplicates while a follower is quiescent: the follower
// has accepted the same request several times and responds to heartbeats quickly. Any other activity ends the
// quiescence. Raft sees only a slow request. No response is fabricated, so the leader's lease depends only on real
// responses. This makes an idle cluster cheaper (TestAnIdleHourIsCheap in bench).
const (
	quiesceAfter   = 4   // accepted duplicates before quiescence starts
	maxQuiescence  = 120 // the longest delay of a duplicate, in multiples of Config.Timeout
	fastRoundTrips = 100 // a round trip above Config.Timeout/fastRoundTrips ends quiescence, since a new entry may wait for one round trip
)

var errDeposed = errors.New("the leadership ended before the request was sent")

// A logPosition is all the information that an AppendEntries request without entries carries.
type logPosition struct{ term, last, committed uint64 }

func positionOf(req *raft.AppendEntriesRequest) logPosition {
	return logPosition{req.Term, req.PrevLogEntry + uint64(len(req.Entries)), req.LeaderCommitIndex}
}

// A quiescence tracks whether duplicate requests to one follower are being delayed. Transport.mu guards it.
type quiescence struct {
	known   logPosition   // the position that the follower last accepted
	repeats int           // how often the follower has accepted that position since the last other activity
	ended   chan struct{} // closed when the quiescence ends; nil while the follower is not quiescent
}

func (q *quiescence) end() {
	if q.ended != nil {
		close(q.ended)
	}
	q.repeats, q.ended = 0, nil
}

// Expect notifies the transport that an entry is about to be submitted to Raft. No request is delayed as a duplicate
// until done is called.
func (t *Transport) Expect() (done func()) {
	t.expect(1)
	return func() { t.expect(-1) }
}

func (t *Transport) expect(entries int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.expected += entries
	for _, p := range t.peers {
		p.quiescence.end()
	}
}

// waitWhileQuiescent delays a duplicate request until the follower's quiescence ends or maxQuiescence has passed.
func (t *Transport) waitWhileQuiescent(p *peer, req *raft.AppendEntriesRequest) error {
	ended := t.beginQuiescence(p, req)
	if ended == nil {
		return nil
	}
	timer := time.NewTimer(maxQuiescence * t.cfg.Timeout)
	defer timer.Stop()
	select {
	case <-ended:
	case <-timer.C:
	case <-t.ctx.Done():
	}
	if !t.cfg.Leads(req.Term) {
		return errDeposed
	}
	return nil
}

// beginQuiescence returns a channel that is closed when the quiescence ends, or nil if req must be sent now.
func (t *Transport) beginQuiescence(p *peer, req *raft.AppendEntriesRequest) <-chan struct{} {
	t.mu.Lock()
	defer t.mu.Unlock()
	l := &p.quiescence
	if s := positionOf(req); s != l.known || s.committed < s.last || l.repeats < quiesceAfter || t.expected > 0 {
		return nil
	}
	if l.ended == nil {
		l.ended = make(chan struct{})
	}
	return l.ended
}
