package replication

import (
	"slices"
	"sort"
	"time"

	"github.com/brokersim/brokersim/metadata"
)

// A remoteCopy is one partition of a Fetcher.
type remoteCopy struct {
	id        metadata.TopicIDPartition
	replica   *Replica
	sent      FetchPartition // what the leader was last told
	next      FetchPartition // where the newest answer has left the replica
	fresh     bool           // next is still to be sent
	inSession bool           // the leader's session has the partition
	looking   bool           // it is in Fetcher.look
	until     time.Time      // when its backoff ends; zero if it does not back off
	removed   bool
}

// A backoff is an entry in Fetcher.backoffs. It is void if c does not back off until then any more.
type backoff struct {
	c     *remoteCopy
	until time.Time
}

// applyQueued takes in the changes that Add, Remove and Queue have left.
func (f *Fetcher) applyQueued() {
	for id, r := range f.takeQueued() {
		c := f.copies[id]
		if c != nil && c.replica != r {
			f.forget(c)
			f.endBackoff(c)
			c.removed = true
			delete(f.copies, id)
			c = nil
		}
		if r == nil {
			continue
		}
		if c == nil {
			c = &remoteCopy{id: id, replica: r}
			f.copies[id] = c
		}
		f.endBackoff(c) // the new epoch may be what it waited for
		f.lookAt(c)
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

// endBackoffs ends those backoffs that have lasted long enough.
func (f *Fetcher) endBackoffs(now time.Time) {
	for len(f.backoffs) > 0 && !f.backoffs[0].until.After(now) {
		if r := f.backoffs[0]; r.c.until.Equal(r.until) {
			f.endBackoff(r.c)
			f.lookAt(r.c)
		}
		f.backoffs = f.backoffs[1:]
	}
}

func (f *Fetcher) lookAt(c *remoteCopy) {
	c.fresh = false
	if !c.looking && !c.removed {
		c.looking = true
		f.look = append(f.look, c)
	}
}

// backOff leaves a partition alone for a while. The leader must forget it, or it would repeat the
// error at once.
func (f *Fetcher) backOff(c *remoteCopy, d time.Duration) {
	if c.removed || !c.until.IsZero() {
		return
	}
	f.forget(c)
	f.backingOff++
	c.until = time.Now().Add(d)
	i := sort.Search(len(f.backoffs), func(i int) bool { return f.backoffs[i].until.After(c.until) })
	f.backoffs = slices.Insert(f.backoffs, i, backoff{c, c.until})
}

func (f *Fetcher) endBackoff(c *remoteCopy) {
	if !c.until.IsZero() {
		f.backingOff--
		c.until = time.Time{}
	}
}

func (f *Fetcher) forget(c *remoteCopy) {
	if c.inSession {
		c.inSession = false
		f.gone = append(f.gone, c.id)
	}
}

// request returns the next request: what is new since the previous one.
func (f *Fetcher) request(now time.Time) FetchRequest {
	req := FetchRequest{MinBytes: 1, MaxBytes: f.cfg.MaxBytes, Full: f.full, Partitions: f.asked[:0]}
	if f.full {
		for _, c := range f.copies {
			c.inSession = false
			if c.until.IsZero() {
				f.lookAt(c)
			}
		}
		f.gone = f.gone[:0]
	}
	f.look, f.looked = f.looked[:0], f.look
	for _, c := range f.looked {
		c.looking = false
		if c.removed || !c.until.IsZero() {
			continue
		}
		pos, ok := c.next, c.fresh
		if !ok {
			pos, ok = c.replica.position(f.cfg.Leader)
		}
		if !ok {
			f.backOff(c, f.cfg.Backoff) // its role has not begun yet
			continue
		}
		var wait time.Duration
		if pos.MaxBytes, wait = f.allow(c, now); wait > 0 {
			f.backOff(c, wait)
			continue
		}
		if c.inSession && pos == c.sent {
			continue
		}
		c.sent, c.inSession = pos, true
		req.Partitions = append(req.Partitions, pos)
	}
	clear(f.looked) // or it would keep removed replicas alive
	f.asked = req.Partitions
	req.Forgotten, f.gone = f.gone, nil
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
