package partition

import (
	"slices"
	"time"

	"github.com/brokersim/brokersim/internal/base/guard"
	"github.com/brokersim/brokersim/metadata"
)

// A VerificationGuard is the token (KIP-890) that a log requires for the first batch of a transaction. The
// leader takes a guard, verifies with the transaction coordinator that the partition belongs to the transaction,
// and appends with the guard. A marker that arrives in between invalidates the guard, because the verification
// is then out of date, and the batch would open a transaction that never ends. The zero value means no guard.
type VerificationGuard struct {
	issued     *verificationGuard
	unverified bool
}

// SkipVerification is a guard that every log accepts, for a broker that has transaction verification turned off.
var SkipVerification = VerificationGuard{unverified: true}

// guardLifetime is how long a guard stays valid after it was last requested. No request waits that long.
const guardLifetime = 10 * time.Minute

// A verificationGuard is compared by address, so that an invalidated guard never matches its successor.
type verificationGuard struct {
	epoch          int16
	lowestSequence int32 // the sequence number to begin with, if the log does not know the producer
	lastRequested  time.Time
}

// verificationGuards holds the valid guards, by producer id. Each producer epoch has its own guard, so that a
// request with a wrong epoch does not disturb other requests. Guards exist only in memory.
type verificationGuards map[int64][]*verificationGuard

// issue returns the producer's guard, and creates it if necessary. Batches that are in flight together share it.
func (g *verificationGuards) issue(p metadata.Producer, sequence int32, now time.Time) VerificationGuard {
	t := g.of(p)
	if t == nil {
		if *g == nil {
			*g = verificationGuards{}
		}
		t = &verificationGuard{epoch: p.Epoch, lowestSequence: sequence}
		(*g)[p.ID] = append((*g)[p.ID], t)
	}
	t.lowestSequence, t.lastRequested = min(t.lowestSequence, sequence), now
	return VerificationGuard{issued: t}
}

// of returns the valid guard of a producer, or nil if there is none.
func (g verificationGuards) of(p metadata.Producer) *verificationGuard {
	for _, t := range g[p.ID] {
		if t.epoch == p.Epoch {
			return t
		}
	}
	return nil
}

// admit reports whether a producer may begin a transaction with the guard that it presents.
func (g verificationGuards) admit(p metadata.Producer, presented VerificationGuard) bool {
	if presented.unverified || !guard.VerificationGuard.Holds() {
		return true
	}
	t := g.of(p)
	return t != nil && (t == presented.issued || !guard.VerificationGuardUnique.Holds())
}

// invalidate removes the guards of a producer id up to and including an epoch.
func (g verificationGuards) invalidate(id int64, epoch int16) {
	g.remove(id, func(t *verificationGuard) bool { return t.epoch <= epoch })
}

// expire removes the guards that have not been requested for guardLifetime.
func (g verificationGuards) expire(now time.Time) {
	for id := range g {
		g.remove(id, func(t *verificationGuard) bool { return now.Sub(t.lastRequested) >= guardLifetime })
	}
}

func (g verificationGuards) remove(id int64, gone func(*verificationGuard) bool) {
	if left := slices.DeleteFunc(g[id], gone); len(left) > 0 {
		g[id] = left
	} else {
		delete(g, id)
	}
}
