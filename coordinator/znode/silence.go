package znode

import "time"

// Silence is what the active node alone knows of sessions: when each was last heard. The next active
// node begins with a zero Silence, and so gives every session its whole timeout. It is not safe for
// concurrent use.
type Silence struct {
	heard map[int64]heard // by attachment: a session that has moved was heard then
}

type heard struct {
	at      time.Time
	givenUp bool
}

// Hear notes a sign of life. It returns false if that comes too late.
func (s *Silence) Hear(of Session, now time.Time) bool {
	if s.heard[of.Attached].givenUp {
		return false
	}
	if s.heard == nil {
		s.heard = map[int64]heard{}
	}
	s.heard[of.Attached] = heard{at: now}
	return true
}

// Forgive lets all silence begin anew, because it was the active node that did not listen.
func (s *Silence) Forgive(now time.Time) {
	for attached, h := range s.heard {
		s.heard[attached] = heard{now, h.givenUp}
	}
}

// GiveUp returns those sessions that have been silent for their timeout, each once. It forgets what is not
// among them.
func (s *Silence) GiveUp(sessions []Session, now time.Time) (expired []Session) {
	next := make(map[int64]heard, len(sessions))
	for _, session := range sessions {
		h, known := s.heard[session.Attached]
		if !known {
			h.at = now
		}
		if !h.givenUp && now.Sub(h.at) > session.Timeout {
			h.givenUp, expired = true, append(expired, session)
		}
		next[session.Attached] = h
	}
	s.heard = next
	return expired
}
