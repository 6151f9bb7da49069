package replication

import (
	"slices"
	"time"

	"github.com/brokersim/brokersim/internal/base/slab"
)

// A Throttle limits the bytes per second that a broker fetches for replicas that are catching up (KIP-73). All
// fetchers of the broker share it.
type Throttle interface {
	// On reports whether a rate is set.
	On() bool
	// Allow returns how many of n bytes may be asked for, or else how long to wait.
	Allow(n int, now time.Time) (allowed int, wait time.Duration)
	// Count notes that n bytes were copied.
	Count(n int, now time.Time)
}

// ThrottledFor reports whether the leader throttle applies to the data that this replica sends to a follower. It
// never applies if the high watermark waits for that follower, because that would throttle the producers.
func (r *Replica) ThrottledFor(follower int32, now time.Time) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	at := r.eventContextLocked(now)
	f := r.leader.followers.of(follower)
	return r.role == Leading && f != nil && !r.leader.inMaximalISR(follower) && !r.leader.aboutToJoin(f, at) &&
		r.cfg.Config().LeaderThrottled.Has(r.cfg.ID.Partition, r.cfg.Self)
}

// throttled reports whether the follower throttle applies to this replica. A replica that has all committed records
// is exempt, because it may be in the ISR without knowing it yet.
func (r *Replica) throttled() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return !slices.Contains(r.state.ISR, r.cfg.Self) && !r.catchUp.hasAllCommitted &&
		r.cfg.Config().FollowerThrottled.Has(r.cfg.ID.Partition, r.cfg.Self)
}

func (f *Fetcher) throttles(c *fetchedReplica) bool {
	return f.cfg.Throttle != nil && f.cfg.Throttle.On() && c.replica.throttled()
}

// allowedBytes returns how many bytes to fetch for a partition, or how long to leave it out of requests.
func (f *Fetcher) allowedBytes(c *fetchedReplica, now time.Time) (maxBytes int, wait time.Duration) {
	if !f.throttles(c) {
		return f.cfg.PartitionMaxBytes, 0
	}
	return f.cfg.Throttle.Allow(f.cfg.PartitionMaxBytes, now)
}

// recordThrottledBytes charges the fetched bytes to the throttle, if the partition is throttled.
func (f *Fetcher) recordThrottledBytes(c *fetchedReplica, resp *FetchedPartition) {
	if f.throttles(c) {
		f.cfg.Throttle.Count(slab.Size(resp.Records), time.Now())
	}
}
