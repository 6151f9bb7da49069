package network

import "time"

// A transit is the delay of a chunk on a slow link. The bandwidth and latency parts are stored separately, so that
// a change of one fault adjusts only its own part.
type transit struct {
	sent  sendTime      // when the link's bandwidth has let the chunk through
	delay time.Duration // the latency after that
}

func (t *transit) arrivalTime() time.Time { return t.sent.at.Add(t.delay) }

// adapt applies the link's new faultState. A lower latency applies to the chunk, but a higher one does not.
func (t *transit) adapt(s *faultState, now time.Time) {
	t.sent.adapt(s.bytesPerSec, now)
	t.delay = min(t.delay, s.maxLatency())
}

// A sendTime is the time at which a link's bandwidth limit has let some bytes through.
type sendTime struct {
	at   time.Time
	rate int // the bandwidth that at was calculated with; 0: no limit
}

// adapt applies a new bandwidth to the bytes that have not been let through yet.
func (t *sendTime) adapt(rate int, now time.Time) {
	if rate == t.rate {
		return
	}
	if left := t.at.Sub(now); left > 0 {
		if rate == 0 {
			left = 0
		} else {
			left = time.Duration(float64(left) * float64(t.rate) / float64(rate))
		}
		t.at = now.Add(left)
	}
	t.rate = rate
}
