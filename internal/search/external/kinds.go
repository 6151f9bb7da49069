package external

import (
	"slices"
	"time"

	"github.com/brokersim/brokersim/internal/base/clock"
	"github.com/brokersim/brokersim/internal/search/explore"
)

// kinds returns the faults of package explore, with the signals and the shortened waits of this run.
func (r *run) kinds() []explore.Kind {
	kinds := slices.Clone(explore.Kinds)
	for n, kind := range kinds {
		kinds[n].Inject = func(i *explore.Injection) error {
			outlastsSession := i.For > i.Run.SessionTimeout()
			if !r.realTimeouts {
				i.For = min(i.For, longestShortened)
			}
			if kind.Name == "crash" && i.Point == explore.Sends(i.Target, "Produce") {
				r.holdUntilCommit(i)
			}
			p := r.processOf(i.Target)
			if p == nil {
				return kind.Inject(i)
			}
			switch kind.Name {
			case "crash":
				p.kill()
			case "restart":
				p.terminate()
			case "pause":
				p.signal(sigStop)
				defer p.signal(sigCont)
			}
			if outlastsSession && (kind.Name == "pause" || kind.Name == "cut") {
				r.goroutines.Go(func() { r.expire(p.client, false) })
			}
			return kind.Inject(i)
		}
	}
	return kinds
}

// maxHold is how long a Produce request waits for a commit before a crash. Clients commit automatically every 5 seconds.
const maxHold = 6 * time.Second

// holdUntilCommit keeps a Produce request from its broker, as a slow network would, until the program has committed
// a record whose result is not stored. A program that waits for its writes never does.
func (r *run) holdUntilCommit(i *explore.Injection) {
	began := time.Now()
	for time.Since(began) < maxHold && clock.Sleep(i.Context(), tick) == nil {
		r.traffic.mu.Lock()
		overtaken := slices.ContainsFunc(r.traffic.records, func(f *recordHistory) bool { return f.committed && f.write == sent })
		r.traffic.mu.Unlock()
		if overtaken {
			clock.Sleep(i.Context(), 3*tick) // the commit is on its way
			break
		}
	}
	i.Run.Notef("a Produce request of %s has been on its way for %v", i.Target, time.Since(began).Round(tick))
}

// processOf returns the running process of the instance with that name, or nil.
func (r *run) processOf(name string) *process {
	r.starting.RLock()
	defer r.starting.RUnlock()
	for _, in := range r.instances {
		if in.name == name {
			return in.current.Load()
		}
	}
	return nil
}
