package broker

import (
	"sync"
	"time"

	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/replication"
)

// A fetchSession remembers between the requests of one fetcher which partitions it wants (KIP-227),
// and which of them may have news: those are in the queue. A replica that changes puts its
// partition into the queue, and a request looks only at what is queued. So a follower of ten
// thousand partitions pays only for the few that change.
//
// A fetch without a session uses one too, for as long as the request lasts.
//
// One request uses a session at a time. Only the queue is shared with the replicas, and mu guards
// it. Nothing outside this file is called with mu held.
type fetchSession struct {
	id         int32 // 0: it lasts for one request only
	byID       bool  // its topics have ids (Fetch version 13 and above)
	follower   int32 // the broker that fetches; -1: a consumer
	registered int64 // the follower's broker epoch, -1 if it gives none
	number     int64 // counts this broker's sessions, in the order in which they began

	// Guarded by fetchSessions.mu.
	epoch   int32 // the session epoch that the next request must have
	busy    bool  // a request is using it
	gone    bool  // removed while busy: the request that uses it closes it
	created time.Time
	used    time.Time // when the last request ended
	size    int       // partitions, as of the last request

	// Memory of the request that uses the session, which the next one uses again.
	alarm            alarm
	looked, answered []*fetchPartition

	parts     map[fetchKey]*fetchPartition
	committed bool          // the newest request was a consumer's with read_committed
	filled    bool          // the newest answer was about as large as it could be: the fetcher is behind
	watching  bool          // the replicas report their news
	wake      chan struct{} // one slot: something was queued

	mu    sync.Mutex
	queue []*fetchPartition
	head  int // where the queue begins; what lies before is free
}

// A fetchKey names a partition as the session's requests do.
type fetchKey struct {
	id        metadata.UUID // zero if the session goes by names
	name      string        // "" if it goes by ids
	partition int32
}

// A fetchPartition is one partition of a session.
type fetchPartition struct {
	session *fetchSession
	key     fetchKey

	// As the fetcher has asked.
	offset       int64
	logStart     int64 // the follower's
	maxBytes     int
	currentEpoch int32 // -1: not said
	lastEpoch    int32 // of the record before offset; -1: not said

	// What the fetcher was told last; -1 after an error or a divergence, so that the end of that is
	// news, and in a follower's next leader epoch.
	toldHW, toldLogStart int64

	name    string               // the topic's name, if it was ever known
	replica *replication.Replica // the replica that reports news; nil if none is hosted

	look look // of the request that is being answered

	named bool // a request has named it, and it was not read since without an error

	queued    bool // guarded by session.mu
	forgotten bool // guarded by session.mu; it may still be in the queue
}

func newFetchSession(byID bool, follower int32) *fetchSession {
	return &fetchSession{
		byID: byID, follower: follower,
		parts: map[fetchKey]*fetchPartition{}, wake: make(chan struct{}, 1),
	}
}

// want returns the partition with this key, and adds it if there is none.
func (s *fetchSession) want(key fetchKey) *fetchPartition {
	p := s.parts[key]
	if p == nil {
		p = &fetchPartition{session: s, key: key, name: key.name, toldHW: -1, toldLogStart: -1}
		s.parts[key] = p
	}
	return p
}

// forget drops a partition.
func (s *fetchSession) forget(key fetchKey) {
	p := s.parts[key]
	if p == nil {
		return
	}
	delete(s.parts, key)
	p.watch(nil)
	s.mu.Lock()
	defer s.mu.Unlock()
	p.forgotten = true
}

// close ends every subscription to a replica. No request may be using the session.
func (s *fetchSession) close() {
	s.watching = false
	s.alarm.stop()
	for _, p := range s.parts {
		p.watch(nil)
	}
}

// watch moves the partition's subscription to r.
func (p *fetchPartition) watch(r *replication.Replica) {
	if p.replica == r {
		return
	}
	if p.replica != nil {
		p.replica.Unsubscribe(p)
	}
	if p.replica = r; r != nil {
		r.Subscribe(p)
	}
}

// News queues the partition and wakes a request that waits for news. The goroutine that changed the
// replica calls it. The log end does not matter to consumers, which may read only what is
// committed. The high watermark is no reason to wake followers, which learn it with the next
// answer.
func (p *fetchPartition) News(_ *replication.Replica, what replication.Change) {
	s := p.session
	consumer := s.follower < 0
	if consumer && what == replication.LogEndMoved {
		return
	}
	s.push(p)
	if !consumer && what == replication.HighWatermarkMoved {
		return
	}
	signal(s.wake)
}

// push puts p at the end of the queue, unless it is queued already.
func (s *fetchSession) push(p *fetchPartition) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if p.queued || p.forgotten {
		return
	}
	p.queued = true
	if s.head > len(s.queue)/2 { // at most half of it is free space
		s.queue = s.queue[:copy(s.queue, s.queue[s.head:])]
		s.head = 0
	}
	s.queue = append(s.queue, p)
}

// pushFront puts p at the head of the queue, unless it is queued already.
func (s *fetchSession) pushFront(p *fetchPartition) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if p.queued || p.forgotten {
		return
	}
	p.queued = true
	if s.head == 0 { // make room for as many as are queued, so that few calls copy the queue
		room := len(s.queue) + 8
		queue := make([]*fetchPartition, room+len(s.queue), 2*(room+len(s.queue)))
		copy(queue[room:], s.queue)
		s.queue, s.head = queue, room
	}
	s.head--
	s.queue[s.head] = p
}

// pop takes the partition at the head of the queue; nil if the queue is empty.
func (s *fetchSession) pop() *fetchPartition {
	s.mu.Lock()
	defer s.mu.Unlock()
	for s.head < len(s.queue) {
		p := s.queue[s.head]
		s.queue[s.head] = nil
		s.head++
		if p.queued = false; !p.forgotten {
			return p
		}
	}
	s.queue, s.head = s.queue[:0], 0
	return nil
}

// waiting returns the length of the queue.
func (s *fetchSession) waiting() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.queue) - s.head
}
