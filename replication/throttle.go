package replication

import (
	"slices"
	"time"

	"github.com/brokersim/brokersim/internal/slab"
)

// A Throttle limits the bytes a second that a broker copies for replicas that are catching up (KIP-73).
// All fetchers of the broker share it.
type Throttle interface {
	// On reports whether a rate is set.
	On() bool
	// Allow returns how many of n bytes may be asked for, or else how long to wait.
	Allow(n int, now time.Time) (allowed int, wait time.Duration)
	// Count notes that n bytes were copied.
	Count(n int, now time.Time)
}

// ThrottledFor reports whether the leader's throttle applies to what this replica sends a follower. It
// never does if the high watermark waits for that follower: it would throttle the producers.
func (r *Replica) ThrottledFor(follower int32, now time.Time) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	at := r.momentLocked(now)
	f := r.leader.followers.of(follower)
	return r.role == Leading && f != nil && !r.leader.inMaximalISR(follower) && !r.leader.joinsSoon(f, at) &&
		r.cfg.Config().LeaderThrottled.Has(r.cfg.ID.Partition, r.cfg.Self)
}

// throttled reports whether the follower's throttle applies to this replica. One that has everything
// committed may be in the ISR without knowing it yet.
func (r *Replica) throttled() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return !slices.Contains(r.state.ISR, r.cfg.Self) && !r.catchUp.level &&
		r.cfg.Config().FollowerThrottled.Has(r.cfg.ID.Partition, r.cfg.Self)
}

func (f *Fetcher) throttles(c *remoteCopy) bool {
	return f.cfg.Throttle != nil && f.cfg.Throttle.On() && c.replica.throttled()
}

// allow returns how many bytes to ask for, or else how long to leave the partition out.
func (f *Fetcher) allow(c *remoteCopy, now time.Time) (maxBytes int, wait time.Duration) {
	if !f.throttles(c) {
		return f.cfg.PartitionMaxBytes, 0
	}
	return f.cfg.Throttle.Allow(f.cfg.PartitionMaxBytes, now)
}

// count tells the throttle of an answer.
func (f *Fetcher) count(c *remoteCopy, ans *FetchedPartition) {
	if f.throttles(c) {
		f.cfg.Throttle.Count(slab.Size(ans.Records), time.Now())
	}
}
