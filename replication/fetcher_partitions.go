package replication

import (
	"slices"
	"sort"
	"time"

	"github.com/brokersim/brokersim/metadata"
)

// A fetchedReplica is a Fetcher's state for one partition.
type fetchedReplica struct {
	id        metadata.TopicIDPartition
	replica   *Replica
	sent      FetchPartition // the position last sent to the leader
	next      FetchPartition // the position after the latest response
	nextValid bool           // next is up to date, so the replica need not be queried again
	inSession bool           // the leader's session has the partition
	dirty     bool           // it is in Fetcher.dirty
	until     time.Time      // when its backoff ends; zero if it does not back off
	removed   bool
}

// A backoff is an entry in Fetcher.backoffs. The entry is stale if until no longer equals c.until.
type backoff struct {
	c     *fetchedReplica
	until time.Time
}

// applyQueued applies the changes queued by Add, Remove and Queue.
func (f *Fetcher) applyQueued() {
	for id, r := range f.takeQueued() {
		c := f.partitions[id]
		if c != nil && c.replica != r {
			f.forget(c)
			f.endBackoff(c)
			c.removed = true
			delete(f.partitions, id)
			c = nil
		}
		if r == nil {
			continue
		}
		if c == nil {
			c = &fetchedReplica{id: id, replica: r}
			f.partitions[id] = c
		}
		f.endBackoff(c) // the new leader epoch may have fixed the error
		f.markDirty(c)
	}
}

// takeQueued returns the changes since the last call.
func (f *Fetcher) takeQueued() map[metadata.TopicIDPartition]*Replica {
	f.mu.Lock()
	defer f.mu.Unlock()
	if len(f.queued) == 0 {
		return nil // the empty map stays in use
	}
	queued := f.queued
	f.urgent = false
	f.queued = map[metadata.TopicIDPartition]*Replica{}
	return queued
}

// endBackoffs ends the backoffs that have expired.
func (f *Fetcher) endBackoffs(now time.Time) {
	for len(f.backoffs) > 0 && !f.backoffs[0].until.After(now) {
		if r := f.backoffs[0]; r.c.until.Equal(r.until) {
			f.endBackoff(r.c)
			f.markDirty(r.c)
		}
		f.backoffs = f.backoffs[1:]
	}
}

func (f *Fetcher) markDirty(c *fetchedReplica) {
	c.nextValid = false
	if !c.dirty && !c.removed {
		c.dirty = true
		f.dirty = append(f.dirty, c)
	}
}

// backOff stops fetching a partition for d. It also removes the partition from the fetch session, or the leader
// would repeat the error immediately.
func (f *Fetcher) backOff(c *fetchedReplica, d time.Duration) {
	if c.removed || !c.until.IsZero() {
		return
	}
	f.forget(c)
	f.backingOff++
	c.until = time.Now().Add(d)
	i := sort.Search(len(f.backoffs), func(i int) bool { return f.backoffs[i].until.After(c.until) })
	f.backoffs = slices.Insert(f.backoffs, i, backoff{c, c.until})
}

func (f *Fetcher) endBackoff(c *fetchedReplica) {
	if !c.until.IsZero() {
		f.backingOff--
		c.until = time.Time{}
	}
}

func (f *Fetcher) forget(c *fetchedReplica) {
	if c.inSession {
		c.inSession = false
		f.forgotten = append(f.forgotten, c.id)
	}
}

// request builds the next request, which lists the changes since the previous one.
func (f *Fetcher) request(now time.Time) FetchRequest {
	req := FetchRequest{MinBytes: 1, MaxBytes: f.cfg.MaxBytes, Full: f.full, Partitions: f.sentPartitions[:0]}
	if f.full {
		for _, c := range f.partitions {
			c.inSession = false
			if c.until.IsZero() {
				f.markDirty(c)
			}
		}
		f.forgotten = f.forgotten[:0]
	}
	f.dirty, f.spareDirty = f.spareDirty[:0], f.dirty
	for _, c := range f.spareDirty {
		c.dirty = false
		if c.removed || !c.until.IsZero() {
			continue
		}
		pos, ok := c.next, c.nextValid
		if !ok {
			pos, ok = c.replica.position(f.cfg.Leader)
		}
		if !ok {
			f.backOff(c, f.cfg.Backoff) // its role has not begun yet
			continue
		}
		var wait time.Duration
		if pos.MaxBytes, wait = f.allowedBytes(c, now); wait > 0 {
			f.backOff(c, wait)
			continue
		}
		if c.inSession && pos == c.sent {
			continue
		}
		c.sent, c.inSession = pos, true
		req.Partitions = append(req.Partitions, pos)
	}
	clear(f.spareDirty) // or it would keep removed replicas alive
	f.sentPartitions = req.Partitions
	req.Forgotten, f.forgotten = f.forgotten, nil
	req.MaxWait = min(f.cfg.MaxWait, f.untilBackoffEnds(now))
	req.Standing = len(req.Partitions)+len(req.Forgotten)+len(f.backoffs) == 0
	return req
}

// untilBackoffEnds returns how long it is until the first backoff ends, and MaxWait
// if there is none.
func (f *Fetcher) untilBackoffEnds(now time.Time) time.Duration {
	if len(f.backoffs) == 0 {
		return f.cfg.MaxWait
	}
	return max(f.backoffs[0].until.Sub(now), time.Millisecond)
}
