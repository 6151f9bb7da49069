package network

import (
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// A link is one direction between two hosts. All connections between the two share it, and with it
// the faults in force and the bandwidth.
type link struct {
	network  *Network
	from, to string
	shape    atomic.Pointer[shape] // nil if no fault is in force, the usual case
	drops    drops

	mu    sync.Mutex
	pipes map[*pipe]struct{}
	busy  turn // of the bytes accepted so far
	rng   *rand.Rand
}

// A shape is the sum of the faults in force on a link. It is immutable.
type shape struct {
	held        bool
	delay       time.Duration
	jitter      time.Duration
	bytesPerSec int // 0: no limit
	hooks       []*interceptor
}

// slow reports whether the shape makes bytes arrive late.
func (s *shape) slow() bool { return s != nil && (s.delay > 0 || s.jitter > 0 || s.bytesPerSec > 0) }

// limit returns the bandwidth; 0 means that there is no limit.
func (s *shape) limit() int {
	if s == nil {
		return 0
	}
	return s.bytesPerSec
}

// longest returns the longest latency that a packet may meet.
func (s *shape) longest() time.Duration {
	if s == nil {
		return 0
	}
	return s.delay + s.jitter
}

// held reports whether the link is cut, so that no byte arrives.
func (l *link) held() bool {
	s := l.shape.Load()
	return s != nil && s.held
}

// hooks returns the interceptors for the messages of this direction.
func (l *link) hooks() []*interceptor {
	if s := l.shape.Load(); s != nil {
		return s.hooks
	}
	return nil
}

// transit returns the way of n bytes that are sent now; nil means that they arrive at once.
func (l *link) transit(n int) *transit {
	s := l.shape.Load()
	if !s.slow() {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	l.busy.adapt(s.bytesPerSec, now)
	if l.busy.at.Before(now) {
		l.busy.at = now
	}
	if s.bytesPerSec > 0 {
		l.busy.at = l.busy.at.Add(time.Duration(float64(n) / float64(s.bytesPerSec) * float64(time.Second)))
	}
	return &transit{sent: l.busy, delay: l.delayLocked(s)}
}

// delay draws how long one packet that is sent now takes.
func (l *link) delay() time.Duration {
	s := l.shape.Load()
	if s == nil {
		return 0
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.delayLocked(s)
}

func (l *link) delayLocked(s *shape) time.Duration {
	d := s.delay
	if s.jitter > 0 {
		d += time.Duration(l.rng.Int64N(int64(s.jitter)))
	}
	return d
}

func (l *link) add(p *pipe) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.pipes[p] = struct{}{}
}

func (l *link) remove(p *pipe) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.pipes, p)
}

// changed applies the link's new shape to everything under way.
func (l *link) changed() {
	l.mu.Lock()
	l.busy.adapt(l.shape.Load().limit(), time.Now())
	pipes := slices.Collect(maps.Keys(l.pipes))
	l.mu.Unlock()
	for _, p := range pipes {
		p.reshape()
	}
}
