package znode

import "time"

// A SessionTracker decides when sessions expire. It records when each session was last heard from, and exists only on the
// active node. The next active node starts with a zero SessionTracker, which gives every session its full timeout. It is not
// safe for concurrent use.
type SessionTracker struct {
	touches map[int64]lastTouch // keyed by Session.Attached, so that reconnecting also restarts the timeout
}

type lastTouch struct {
	at      time.Time
	expired bool
}

// Hear touches a session, which restarts its timeout. It returns false if the session has already expired.
func (s *SessionTracker) Hear(of Session, now time.Time) bool {
	if s.touches[of.Attached].expired {
		return false
	}
	if s.touches == nil {
		s.touches = map[int64]lastTouch{}
	}
	s.touches[of.Attached] = lastTouch{at: now}
	return true
}

// Forgive restarts the timeout of every session. The active node calls it when it was paused and may have missed
// touches.
func (s *SessionTracker) Forgive(now time.Time) {
	for attached, h := range s.touches {
		s.touches[attached] = lastTouch{now, h.expired}
	}
}

// GiveUp returns the sessions whose timeout has expired, each only once. It also forgets every session that is not in
// the given list.
func (s *SessionTracker) GiveUp(sessions []Session, now time.Time) (expired []Session) {
	next := make(map[int64]lastTouch, len(sessions))
	for _, session := range sessions {
		h, known := s.touches[session.Attached]
		if !known {
			h.at = now
		}
		if !h.expired && now.Sub(h.at) > session.Timeout {
			h.expired, expired = true, append(expired, session)
		}
		next[session.Attached] = h
	}
	s.touches = next
	return expired
}
