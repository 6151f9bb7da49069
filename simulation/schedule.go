package simulation

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/brokersim/brokersim/internal/search/explore"
)

// A fault is one kind of fault. It chooses its targets itself, when it begins.
type fault struct {
	word string // in a schedule
	name string // in Plan.Faults and Coverage.Faults
	// inject injects the fault and undoes it. It returns the reason if the fault cannot take place.
	inject func(*injection) error
	// scale is the factor for the random duration, in percent. It is 0 for a fault that has no duration.
	scale time.Duration
}

// The scales of faults.
const (
	noDuration    = 0
	briefDuration = 1
	fullDuration  = 100
)

// enabledFaults returns the faults that Plan.Faults names.
func (p Plan) enabledFaults() []fault {
	return slices.DeleteFunc(slices.Concat(generalFaults, groupFaults, transactionFaults, securityFaults, rocketMQFaults), func(f fault) bool { return !slices.Contains(p.Faults, f.name) })
}

// allowedFaults returns the faults that a schedule for the plan may have. The plan's checks may rely on the absence of others.
func (p Plan) allowedFaults() []fault {
	if p.Moves {
		return append(p.enabledFaults(), moveFault)
	}
	return p.enabledFaults()
}

// schedule returns the random schedule for the plan's seed. Each fault gets its own seed, so that its choices do not
// depend on the faults that shrinking removes.
func (p Plan) schedule() explore.Schedule {
	s := explore.Schedule{Seed: p.Seed}
	rng, enabled := rand.New(rand.NewPCG(p.Seed, 2)), p.enabledFaults()
	for at := time.Duration(0); len(enabled) > 0; {
		if at += max(time.Millisecond, randomDuration(rng, p.Every/4, 2*p.Every)); at >= p.Length {
			break
		}
		f, seed, lasts := pickRandom(rng, enabled...), rng.Uint64(), millis(rng, 50, 6000)
		s.Faults = append(s.Faults, explore.Fault{At: at.Round(time.Millisecond), Kind: f.word, For: lasts * f.scale / 100, Seed: seed})
	}
	rng = rand.New(rand.NewPCG(p.Seed, 455)) // so that Plan.Moves does not change the other faults
	for at := millis(rng, 50, 1500); p.Moves && at < p.Length; at += millis(rng, 50, 1500) {
		s.Faults = append(s.Faults, explore.Fault{At: at, Kind: moveFault.word, Seed: rng.Uint64()})
	}
	slices.SortStableFunc(s.Faults, func(a, b explore.Fault) int { return cmp.Compare(a.At, b.At) })
	return s
}

// faultKinds returns the plan's faults in the form that package explore parses and executes.
func (r *run) faultKinds() (kinds []explore.Kind) {
	for _, f := range r.plan.allowedFaults() {
		kinds = append(kinds, explore.Kind{Name: f.word, Instant: f.scale == noDuration, Inject: func(i *explore.Injection) error {
			return f.inject(&injection{Injection: i, run: r, rng: rand.New(rand.NewPCG(i.Seed, 3))})
		}})
	}
	return kinds
}

// countFaults returns how many faults of each name took place.
func (p Plan) countFaults(o explore.Outcome) map[string]int {
	counts, allowed := map[string]int{}, p.allowedFaults()
	for _, injected := range o.Injected() {
		counts[allowed[slices.IndexFunc(allowed, func(f fault) bool { return f.word == injected.Kind })].name]++
	}
	return counts
}
