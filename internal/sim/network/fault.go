package network

import (
	"math"
	"math/rand/v2"
	"slices"
	"sync"
	"time"
)

// A fault is a rule that is in force on the links that it matches.
type fault struct {
	matches func(from, to string) bool
	apply   func(*faultState)
	end     func() // called when the fault ends
}

// Cut holds every byte between a and b, in both directions. Nothing is lost: as with TCP, what was
// sent arrives after the heal. Dials hang.
func (n *Network) Cut(a, b []string) (heal func()) {
	return n.add(&fault{matches: matchBothDirections(a, b), apply: func(s *faultState) { s.cut = true }})
}

// Isolate is a Cut between a host and all others but one, including hosts that do not exist yet.
func (n *Network) Isolate(host, except string) (heal func()) {
	matches := func(from, to string) bool {
		return (from == host) != (to == host) && !matchesHost(except, from) && !matchesHost(except, to)
	}
	return n.add(&fault{matches: matches, apply: func(s *faultState) { s.cut = true }})
}

// OneWay holds every byte on its way from one side to the other, but not back. Dials hang.
func (n *Network) OneWay(from, to []string) (heal func()) {
	return n.add(&fault{matches: inDirection(from, to), apply: func(s *faultState) { s.cut = true }})
}

// Latency delays every byte between a and b by d plus up to jitter, in each direction. The order is
// kept. Several latencies add up.
func (n *Network) Latency(a, b []string, d, jitter time.Duration) (heal func()) {
	return n.add(&fault{matches: matchBothDirections(a, b), apply: func(s *faultState) {
		s.delay += max(d, 0)
		s.jitter += max(jitter, 0)
	}})
}

// Bandwidth limits each link between a and b, in each direction, to bytesPerSec, or to 1 if that is
// less. Of several limits the smallest applies.
func (n *Network) Bandwidth(a, b []string, bytesPerSec int) (heal func()) {
	limit := max(bytesPerSec, 1)
	return n.add(&fault{matches: matchBothDirections(a, b), apply: func(s *faultState) {
		if s.bytesPerSec == 0 || limit < s.bytesPerSec {
			s.bytesPerSec = limit
		}
	}})
}

// Intercept calls do for every request with the given API key on its way from one side to the
// other. The verdict may name an Action for the response. Intercept sees the messages of TCP
// connections, and of memory connections whose listener is framed.
func (n *Network) Intercept(from, to []string, apiKey int16, do Action) (heal func()) {
	hook := &interceptor{key: apiKey, do: do}
	return n.add(&fault{matches: inDirection(from, to), apply: func(s *faultState) { s.interceptors = append(s.interceptors, hook) }})
}

// lossTick is the interval at which Loss randomly picks connections to reset.
const lossTick = 100 * time.Millisecond

// Loss resets each connection between a and b with probability perSecond in every second.
func (n *Network) Loss(a, b []string, perSecond float64) (heal func()) {
	matches := matchBothDirections(a, b)
	rng := rand.New(rand.NewPCG(n.seed, 0x1055+n.losses.Add(1)<<32)) // each fault has its own random sequence
	p := 1 - math.Pow(1-min(max(perSecond, 0), 1), lossTick.Seconds())

	var mu sync.Mutex // guards ended, timer and rng
	var timer *time.Timer
	ended := false
	tick := func() {
		mu.Lock()
		defer mu.Unlock()
		if ended {
			return
		}
		for _, e := range n.matching(matches) {
			if rng.Float64() < p {
				e.abort()
			}
		}
		timer.Reset(lossTick)
	}
	mu.Lock()
	timer = time.AfterFunc(lossTick, tick)
	mu.Unlock()
	return n.add(&fault{matches: matches, apply: func(*faultState) {}, end: func() {
		mu.Lock()
		defer mu.Unlock()
		ended = true
		timer.Stop()
	}})
}

// add puts a fault in force. The returned function heals it; calling that again does nothing.
func (n *Network) add(f *fault) (heal func()) {
	if f.end == nil {
		f.end = func() {}
	}
	n.mu.Lock()
	if n.closed {
		n.mu.Unlock()
		f.end()
		return func() {}
	}
	n.faults = append(n.faults, f)
	n.mu.Unlock()
	n.applyFaults()
	return sync.OnceFunc(func() {
		n.mu.Lock()
		n.faults = slices.DeleteFunc(n.faults, func(g *fault) bool { return g == f })
		n.mu.Unlock()
		f.end()
		n.applyFaults()
	})
}

// applyFaults recomputes the faultState of every link. It wakes the waiting dials, and the readers and
// writers on links that have or had a fault.
func (n *Network) applyFaults() {
	n.mu.Lock()
	var touched []*link
	for _, l := range n.links {
		now := n.faultStateLocked(l.from, l.to)
		if now == nil && l.faultState.Load() == nil {
			continue
		}
		l.faultState.Store(now)
		touched = append(touched, l)
	}
	n.wakeDialsLocked()
	n.mu.Unlock()
	for _, l := range touched {
		l.changed()
	}
}

// faultStateLocked returns the combined effect of the faults on one direction, or nil if there are none.
func (n *Network) faultStateLocked(from, to string) *faultState {
	var s *faultState
	for _, f := range n.faults {
		if f.matches(from, to) {
			if s == nil {
				s = &faultState{}
			}
			f.apply(s)
		}
	}
	return s
}

// matching returns one end of every connection whose route matches, in a fixed order, so that the
// same seed always selects the same connections.
func (n *Network) matching(matches func(from, to string) bool) []endpoint {
	n.mu.Lock()
	defer n.mu.Unlock()
	var ends []endpoint
	for _, h := range n.hosts {
		for e := range h.ends {
			if from, to := e.route(); e.dialed() && matches(from, to) {
				ends = append(ends, e)
			}
		}
	}
	slices.SortFunc(ends, func(a, b endpoint) int { return a.serial() - b.serial() })
	return ends
}

func inDirection(from, to []string) func(from, to string) bool {
	from, to = slices.Clone(from), slices.Clone(to)
	among := func(names []string, host string) bool {
		return slices.ContainsFunc(names, func(name string) bool { return matchesHost(name, host) })
	}
	return func(a, b string) bool { return among(from, a) && among(to, b) }
}

func matchBothDirections(a, b []string) func(from, to string) bool {
	there, back := inDirection(a, b), inDirection(b, a)
	return func(from, to string) bool { return there(from, to) || back(from, to) }
}
