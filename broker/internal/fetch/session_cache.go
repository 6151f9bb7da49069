package fetch

import (
	"math"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
)

// sessionIdleMax is the idle time, or the age, from which a client's session may be evicted, as in Kafka.
const sessionIdleMax = 2 * time.Minute

// Session epochs with a special meaning.
const (
	newSessionEpoch int32 = 0  // creates a session, and closes the one that the request names
	noSessionEpoch  int32 = -1 // uses no session, and closes the one that the request names
)

// sessionCache holds the fetch sessions of one broker. Clients share its slots. If no slot is free, a new session
// evicts a session that was idle for two minutes, or a smaller session that is at least two minutes old. If it can
// evict none, it is declined, and the client names all partitions in each fetch. Each follower broker always gets
// one session, which uses no slot.
type sessionCache struct {
	mu        sync.Mutex
	byID      map[int32]*fetchSession
	followers map[int32]*fetchSession // by broker
	clients   int
	slots     int // max.incremental.fetch.session.cache.slots
	rng       *rand.Rand
	begun     atomic.Int64 // number of sessions so far, including those for one request
}

// init seeds the session ids so that they differ from those of the broker's previous incarnation.
// Otherwise a session of that incarnation could be mistaken for a new one.
func (c *sessionCache) init(slots int, seed uint64, now time.Time) {
	c.slots = slots
	c.byID, c.followers = map[int32]*fetchSession{}, map[int32]*fetchSession{}
	c.rng = rand.New(rand.NewPCG(seed, uint64(now.UnixNano())))
}

// open gives s a slot and an id, and marks it as in use. It returns false if the session is
// declined.
func (c *sessionCache) open(s *fetchSession, now time.Time) bool {
	c.mu.Lock()
	evicted, ok := c.openLocked(s, now)
	c.mu.Unlock()
	if evicted != nil {
		evicted.close()
	}
	return ok
}

func (c *sessionCache) openLocked(s *fetchSession, now time.Time) (evicted *fetchSession, ok bool) {
	switch {
	case s.follower >= 0:
		evicted = c.removeLocked(c.followers[s.follower])
		c.followers[s.follower] = s
	case c.clients >= c.slots:
		victim := c.victimLocked(s, now)
		if victim == nil {
			return nil, false
		}
		evicted = c.removeLocked(victim)
	}
	for s.id == 0 || c.byID[s.id] != nil {
		s.id = 1 + c.rng.Int32N(math.MaxInt32-1)
	}
	c.byID[s.id] = s
	if s.follower < 0 {
		c.clients++
	}
	s.busy, s.epoch, s.created, s.used, s.size = true, 1, now, now, len(s.parts)
	return evicted, true
}

// victimLocked returns the session that has to make room for s, or nil.
func (c *sessionCache) victimLocked(s *fetchSession, now time.Time) *fetchSession {
	var stalest, smallest *fetchSession
	for _, v := range c.byID {
		if v.busy || v.follower >= 0 {
			continue
		}
		if stalest == nil || v.used.Before(stalest.used) {
			stalest = v
		}
		old := now.Sub(v.created) > sessionIdleMax
		if old && v.size < len(s.parts) && (smallest == nil || v.size < smallest.size) {
			smallest = v
		}
	}
	if stalest != nil && now.Sub(stalest.used) > sessionIdleMax {
		return stalest
	}
	return smallest
}

// begin returns the session that a request names, and marks it as in use. The request must be the
// one that follows the session's last one.
func (c *sessionCache) begin(id, epoch int32, byID bool, follower int32) (*fetchSession, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := c.byID[id]
	switch {
	case s == nil || s.follower != follower:
		return nil, metadata.ErrFetchSessionIDNotFound
	case s.busy || s.epoch != epoch:
		return nil, metadata.ErrInvalidFetchSessionEpoch
	case s.byID != byID:
		return nil, errFetchSessionTopicID
	}
	if s.epoch++; s.epoch <= 0 {
		s.epoch = 1
	}
	s.busy = true
	return s, nil
}

// end marks a session as no longer in use, and closes it if it was removed meanwhile.
func (c *sessionCache) end(s *fetchSession, now time.Time) {
	c.mu.Lock()
	s.busy, s.used, s.size = false, now, len(s.parts)
	gone := s.removed
	c.mu.Unlock()
	if gone {
		s.close()
	}
}

// remove removes the session that has this id, if it is the fetcher's.
func (c *sessionCache) remove(id, follower int32) {
	c.mu.Lock()
	s := c.byID[id]
	if s != nil && s.follower == follower {
		s = c.removeLocked(s)
	} else {
		s = nil
	}
	c.mu.Unlock()
	if s != nil {
		s.close()
	}
}

// removeLocked removes s and returns it for the caller to close, once it holds no lock. It returns
// nil if a request is using s, which will then close it.
func (c *sessionCache) removeLocked(s *fetchSession) *fetchSession {
	if s == nil {
		return nil
	}
	delete(c.byID, s.id)
	if s.follower < 0 {
		c.clients--
	} else if c.followers[s.follower] == s {
		delete(c.followers, s.follower)
	}
	s.removed = true
	if s.busy {
		return nil
	}
	return s
}

// InSequence reports whether a request is a full fetch, or the next one of its session. Any other, such as a delayed request
// of a session that the client has replaced, does not show where the client reads.
func (server *Server) InSequence(req *kmsg.FetchRequest) bool {
	if req.SessionEpoch == newSessionEpoch || req.SessionEpoch == noSessionEpoch {
		return true
	}
	c := &server.sessions
	c.mu.Lock()
	defer c.mu.Unlock()
	s := c.byID[req.SessionID]
	return s != nil && s.epoch == req.SessionEpoch
}

// A SessionStatus describes a fetch session at one moment.
type SessionStatus struct {
	Follower int32 // the id of the broker that fetches; -1 for a consumer
	Epoch    int32 // the session epoch that the next request must have
	InUse    bool  // a request is using the session
	Queued   int   // how many partitions the next request will read
}

// Sessions returns the status of each session, by session id.
func (server *Server) Sessions() map[int32]SessionStatus {
	c := &server.sessions
	c.mu.Lock()
	defer c.mu.Unlock()
	all := make(map[int32]SessionStatus, len(c.byID))
	for id, s := range c.byID {
		all[id] = SessionStatus{Follower: s.follower, Epoch: s.epoch, InUse: s.busy, Queued: s.queueLen()}
	}
	return all
}
