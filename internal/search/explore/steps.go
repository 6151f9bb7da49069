package explore

import (
	"context"
	"io"
	"net"
	"time"
)

// This file has the single steps of a search and a run, for a driver whose programs are processes of the operating system.

// Draw returns a schedule with random faults, for a story whose run without faults had that survey.
func (s Search) Draw(baseline Survey, seed uint64) Schedule {
	return drawer{baseline: baseline, kinds: s.Kinds, durations: s.Durations}.draw(0, seed, nil)
}

// Shrink is the package's [Shrink] with the search's durations.
func (s Search) Shrink(failed Outcome) (smallest Outcome, runs int) {
	play := func(schedule Schedule) Outcome { return s.Play(schedule, MaxLength) }
	return drawer{durations: s.Durations}.shrink(&shrinker{play: play, expired: func() bool { return s.expired(true) }, best: failed})
}

// Sends returns the point at which a program sends a request of that API.
func Sends(program, api string) Point { return Point{program, sends, api} }

// Gets returns the point at which a program receives a response of that API.
func Gets(program, api string) Point { return Point{program, gets, api} }

// Outstanding returns how many faults of the schedule wait for their triggers, and how many are in force.
func (r *Run) Outstanding() (waiting, inForce int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, f := range r.outcome.Faults {
		if !f.Injected && f.Reason == "" {
			waiting++
		}
	}
	return waiting, r.inForce
}

// SessionTimeout returns the longest session timeout with which a program has joined a group so far.
func (r *Run) SessionTimeout() time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.outcome.Survey.SessionTimeout
}

// DialThrough is Dial with a filter through which the responses pass before their points. So the filter also sees a
// response that a fault keeps from the program.
func (p *Process) DialThrough(ctx context.Context, addr string, filter func(io.Reader) io.Reader) (net.Conn, error) {
	c, err := p.dial(ctx, "tcp", addr)
	if err != nil {
		return nil, err
	}
	c.reader = filter(c.Conn)
	return c, nil
}
