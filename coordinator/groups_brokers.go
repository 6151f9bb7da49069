package coordinator

import (
	"time"

	"github.com/brokersim/brokersim/metadata"
)

// probe asks a broker for a sign of life now, so that a deadline need not wait for the broker's next heartbeat.
// It ends the broker's long poll of the metadata log, and the broker fetches again at once. Nothing is sent
// unless a deadline has passed.
func (t *groups) probe(broker int32) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.probes[broker] == nil {
		t.probes[broker] = make(chan struct{})
	}
	if !closed(t.probes[broker]) {
		close(t.probes[broker])
	}
}

// fetched notes a broker's fetch of the metadata log, which is a sign of life if the broker was probed. The
// next probe closes the returned channel.
func (t *groups) fetched(broker int32) (probe <-chan struct{}) {
	im, _ := t.a.n.history.latest()
	if _, registered := im.Broker(broker); !registered {
		return nil
	}
	t.mu.Lock()
	c := t.probes[broker]
	probed := closed(c)
	if c == nil || probed {
		c = make(chan struct{})
		t.probes[broker] = c
	}
	t.mu.Unlock()
	if probed {
		t.alive(broker, time.Now())
	}
	return c
}

func closed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// listen processes the signs of life that brokers have given.
func (t *groups) listen(now time.Time) {
	t.mu.Lock()
	signs := t.signs
	t.signs = map[int32]time.Time{}
	t.mu.Unlock()
	for broker, at := range signs {
		t.hear(broker, at)
	}
	t.tick(now)
}

// hear records that a broker was alive at a time. Deadlines that have passed and were waiting for a
// sign of this broker take effect now, unless they are excused by its silence.
func (t *groups) hear(broker int32, at time.Time) {
	before, known := t.heard[broker]
	if known && !before.Before(at) {
		return
	}
	t.heard[broker] = at
	if known {
		t.excuse(broker, before, at)
	}
	for m := range t.late {
		if leader, _ := t.broker(m.id); leader == broker {
			t.decided(m, m.group.Tick(at), at)
		}
	}
}

// excuse excludes a broker's silence from the time of its groups, because their members could not
// be heard either.
func (t *groups) excuse(broker int32, since, now time.Time) {
	every := t.a.n.cfg.Broker.HeartbeatInterval
	silent := now.Sub(since)
	if silent <= every {
		return
	}
	for _, m := range t.machines {
		excused := excusedSilence(silent, every, m.next, now)
		if leader, _ := t.broker(m.id); excused > 0 && leader == broker {
			m.group.Freeze(now.Add(-excused))
			t.decided(m, m.group.Thaw(now), now)
		}
	}
}

// silentHeartbeats is the number of heartbeat intervals after which a broker counts as silent.
const silentHeartbeats = 3

// excusedSilence returns how much of a broker's silence does not count for a group whose next
// deadline is given: all of it, if the broker was silent for longer than silentHeartbeats intervals.
// After a shorter silence the broker may still have to tell of members that it has heard, so the
// group gets up to one interval for that. It does not get more, and one interval of each silence
// always counts. Else a slow network would keep dead members in their groups for long.
func excusedSilence(silent, every time.Duration, next, now time.Time) time.Duration {
	switch {
	case silent > silentHeartbeats*every:
		return silent
	case next.IsZero():
		return 0
	}
	return min(silent-every, every-next.Sub(now))
}

// follow tells the machines whose groups have moved to another broker.
func (t *groups) follow(im *metadata.Image, now time.Time) {
	topic := im.TopicByName(metadata.OffsetsTopic)
	if topic == t.topic {
		return
	}
	before := t.topic
	t.topic = topic
	for _, m := range t.machines {
		if !sameLeadership(before, topic, m.id) {
			t.decided(m, m.group.Moved(now), now)
		}
	}
	for _, b := range im.Brokers() {
		if _, known := t.heard[b.ID]; !known {
			t.heard[b.ID] = now
		}
	}
}

// sameLeadership reports whether a group has the same broker in a and b, in the same epoch.
func sameLeadership(a, b *metadata.Topic, group string) bool {
	if a == nil || b == nil || len(a.Partitions) != len(b.Partitions) {
		return false
	}
	i := metadata.GroupPartition(group, len(a.Partitions))
	return a.Partitions[i].Leader == b.Partitions[i].Leader && a.Partitions[i].LeaderEpoch == b.Partitions[i].LeaderEpoch
}
