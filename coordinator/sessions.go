package coordinator

import (
	"slices"
	"time"
)

// sessions tracks on the active coordinator which brokers are alive. It is pure: the caller passes in the time. A
// session belongs to one broker epoch, and each heartbeat restarts its timeout. Whether a broker is fenced is
// recorded in the image, not here.
//
// The coordinator ignores the heartbeat of an unfenced broker that lags, because all other brokers would have to wait
// for it. A broker lags if it has not applied the metadata that another broker had applied one timeout ago. Metadata
// that no broker has applied yet does not count: creating the logs of a large topic may take all brokers many session
// timeouts, and fencing them all would leave every partition without a leader.
type sessions struct {
	timeout time.Duration
	live    map[int32]*session
	marks   []offsetMark // the highest metadata offset that any broker had applied at certain times, oldest first
}

type session struct {
	epoch int64
	until time.Time // when the session expires without another heartbeat
	since time.Time // the last heartbeat that counted, or the beginning of the session
	// applied is the newest metadata offset that the broker reported; -1 before its first
	// heartbeat.
	applied int64
}

type offsetMark struct {
	at     time.Time
	offset int64
}

// An expiry describes a session that has timed out.
type expiry struct {
	id     int32
	epoch  int64
	silent time.Duration
}

func newSessions(timeout time.Duration) *sessions {
	return &sessions{timeout: timeout, live: map[int32]*session{}}
}

// begin starts a full session, replacing any older one.
func (s *sessions) begin(id int32, epoch int64, now time.Time) {
	s.live[id] = &session{epoch: epoch, since: now, until: now.Add(s.timeout), applied: -1}
}

// heartbeat records a heartbeat under the broker's current epoch.
func (s *sessions) heartbeat(id int32, epoch, applied int64, fenced bool, now time.Time) {
	b := s.live[id]
	if b == nil || b.epoch != epoch {
		s.begin(id, epoch, now)
		b = s.live[id]
	}
	b.applied = max(b.applied, applied)
	s.addMark(applied, now)
	if !fenced && b.applied < s.requiredOffset(now) {
		return
	}
	b.since, b.until = now, now.Add(s.timeout)
}

// recordApplied records the metadata offset that a broker has applied, without extending its session. It reports
// whether the offset has advanced.
func (s *sessions) recordApplied(id int32, epoch, applied int64) bool {
	b := s.live[id]
	if b == nil || b.epoch != epoch || applied <= b.applied {
		return false
	}
	b.applied = applied
	return true
}

// end removes the session of that epoch, if there is one.
func (s *sessions) end(id int32, epoch int64) {
	if b := s.live[id]; b != nil && b.epoch == epoch {
		delete(s.live, id)
	}
}

// liveEpoch returns the epoch of a broker's session, if the session has not expired.
func (s *sessions) liveEpoch(id int32, now time.Time) (epoch int64, ok bool) {
	b := s.live[id]
	if b == nil || !now.Before(b.until) {
		return 0, false
	}
	return b.epoch, true
}

// appliedOffset returns the newest metadata offset that a broker reported under epoch,
// -1 if it reported none.
func (s *sessions) appliedOffset(id int32, epoch int64) int64 {
	if b := s.live[id]; b != nil && b.epoch == epoch {
		return b.applied
	}
	return -1
}

// addMark records the time at which an offset was first applied by any broker, and drops obsolete marks.
func (s *sessions) addMark(applied int64, now time.Time) {
	if n := len(s.marks); n == 0 || s.marks[n-1].offset < applied {
		s.marks = append(s.marks, offsetMark{now, applied})
	}
	// Of the marks that are at least one timeout old, only the newest matters.
	for len(s.marks) > 1 && !now.Before(s.marks[1].at.Add(s.timeout)) {
		s.marks = s.marks[1:]
	}
}

// requiredOffset returns the metadata offset that an unfenced broker must have applied by now.
func (s *sessions) requiredOffset(now time.Time) int64 {
	due := int64(-1)
	for _, m := range s.marks {
		if now.Before(m.at.Add(s.timeout)) {
			break
		}
		due = m.offset
	}
	return due
}

// expired removes and returns the sessions that have timed out by now, sorted by broker id.
func (s *sessions) expired(now time.Time) []expiry {
	var gone []expiry
	for id, b := range s.live {
		if !now.Before(b.until) {
			gone = append(gone, expiry{id, b.epoch, now.Sub(b.since)})
			delete(s.live, id)
		}
	}
	slices.SortFunc(gone, func(a, b expiry) int { return int(a.id - b.id) })
	return gone
}

// next returns when the next session expires without further heartbeats, or the zero time if there is no session.
func (s *sessions) next() time.Time {
	var first time.Time
	for _, b := range s.live {
		if first.IsZero() || b.until.Before(first) {
			first = b.until
		}
	}
	return first
}

// renew restarts the timeout of every session. It is called when this node may have missed heartbeats.
func (s *sessions) renew(now time.Time) {
	for _, b := range s.live {
		b.until = now.Add(s.timeout)
	}
	if n := len(s.marks); n > 0 {
		s.marks = []offsetMark{{now, s.marks[n-1].offset}}
	}
}
