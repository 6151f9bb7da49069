package replication

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition"
)

// readFailed deals with a failed read of the replica's own log in leader epoch `epoch`, and returns
// the error to answer with.
//
// A disk that fails takes the broker down. So does a disk that returns what was never written to
// it, as soon as another replica can lead: the broker stops, checks everything on its disk at its
// next start, and fetches again what is damaged, while clients go on with the new leader. A leader
// whose log nobody can replace has the best one there is. It goes on, and answers CORRUPT_MESSAGE
// where the damage is and nowhere else. So does a follower that has no leader.
func (r *Replica) readFailed(err error, epoch int32) error {
	damage, ok := errors.AsType[*partition.CorruptError](err)
	switch {
	case !ok:
		if diskBroke(err) {
			r.failed(err)
		}
	case r.mayResign(epoch):
		r.reportDamage(damage, epoch, false)
		r.failed(damage)
		return fmt.Errorf("%s: %w: %s", r, metadata.ErrStorage, damage.Error()) // this makes the client look for the next leader
	default:
		r.reportDamage(damage, epoch, true)
	}
	return fmt.Errorf("%s: %w", r, err)
}

// distrust makes the next start read and check all of the log, if err says that the log is damaged:
// the log might not do so by itself.
func (r *Replica) distrust(err error) error {
	if _, damaged := errors.AsType[*partition.CorruptError](err); !damaged {
		return err
	}
	return errors.Join(err, r.cfg.Log.Distrust())
}

// resignIfDamaged ends a replica that went on in spite of damage, since there was no better one, as
// soon as the partition can do without it.
func (r *Replica) resignIfDamaged() {
	r.mu.Lock()
	damage, epoch := r.damage, r.state.LeaderEpoch
	r.mu.Unlock()
	if damage != nil && r.mayResign(epoch) {
		r.failed(damage)
	}
}

// mayResign reports whether the partition can do without this replica in this epoch: it leads and
// another replica can take over, or it follows an active leader.
func (r *Replica) mayResign(epoch int32) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch at := r.momentLocked(time.Now()); {
	case r.state.LeaderEpoch != epoch:
		return false
	case r.role == Leading:
		return r.leader.MayResign(at)
	case r.role == Following:
		leader, ok := at.Brokers.Broker(r.state.Leader)
		return ok && leader.Active()
	}
	return false
}

// reportDamage remembers damage, and emits an event unless it was known. stays says whether the
// replica goes on.
func (r *Replica) reportDamage(damage *partition.CorruptError, epoch int32, stays bool) {
	r.mu.Lock()
	known := r.damage != nil && *r.damage == *damage
	r.damage = damage
	r.mu.Unlock()
	r.requestTick()
	if !known {
		r.emit(event.LogDamaged, epoch, map[string]any{"error": damage, "stays": stays})
	}
}

// MayResign reports whether the partition gets another leader if this one stops now: whether
// another member of the committed ISR or of the ELR, which has everything that is committed, is on
// an active broker. If only those of the ELR are left, they could not return to the ISR otherwise:
// the damage lies between them and the end of the log.
func (l *Leader) MayResign(at Moment) bool {
	for _, f := range l.followers {
		eligible := l.inISR(f.broker) || slices.Contains(l.state.ELR, f.broker)
		if b, ok := at.Brokers.Broker(f.broker); ok && b.Active() && eligible {
			return true
		}
	}
	return false
}
