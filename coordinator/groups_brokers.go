package coordinator

import (
	"time"

	"github.com/brokersim/brokersim/metadata"
)

// probe checks now whether a broker is alive, so that a deadline need not wait for the broker's next heartbeat. It
// ends the broker's long poll of the metadata log, and a live broker fetches again immediately. It is called only
// after a deadline has passed, so it adds no traffic otherwise.
func (gm *groupManager) probe(broker int32) {
	gm.mu.Lock()
	defer gm.mu.Unlock()
	if gm.probes[broker] == nil {
		gm.probes[broker] = make(chan struct{})
	}
	if !isClosed(gm.probes[broker]) {
		close(gm.probes[broker])
	}
}

// recordFetch records that a broker fetched the metadata log. If the broker was probed, the fetch marks it as alive.
// The next probe closes the returned channel.
func (gm *groupManager) recordFetch(broker int32) (probe <-chan struct{}) {
	im, _ := gm.a.n.metadataLog.latest()
	if _, registered := im.Broker(broker); !registered {
		return nil
	}
	gm.mu.Lock()
	c := gm.probes[broker]
	probed := isClosed(c)
	if c == nil || probed {
		c = make(chan struct{})
		gm.probes[broker] = c
	}
	gm.mu.Unlock()
	if probed {
		gm.markAlive(broker, time.Now())
	}
	return c
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// processAlive processes the liveness signals that markAlive has collected, and then fires the deadlines that are
// due.
func (gm *groupManager) processAlive(now time.Time) {
	gm.mu.Lock()
	pendingAlive := gm.pendingAlive
	gm.pendingAlive = map[int32]time.Time{}
	gm.mu.Unlock()
	for broker, at := range pendingAlive {
		gm.recordContact(broker, at)
	}
	gm.tick(now)
}

// recordContact records that a broker was alive at the given time. Passed deadlines that were waiting for contact
// with this broker fire now, unless extendDeadlines has postponed them.
func (gm *groupManager) recordContact(broker int32, at time.Time) {
	before, known := gm.lastContact[broker]
	if known && !before.Before(at) {
		return
	}
	gm.lastContact[broker] = at
	if known {
		gm.extendDeadlines(broker, before, at)
	}
	for m := range gm.overdue {
		if leader, _ := gm.groupCoordinator(m.id); leader == broker {
			gm.applyDecision(m, m.group.Tick(at), at)
		}
	}
}

// extendDeadlines postpones the deadlines of a broker's groups after the broker was silent, because the heartbeats of
// their members could not reach this node during that time either.
func (gm *groupManager) extendDeadlines(broker int32, since, now time.Time) {
	every := gm.a.n.cfg.Broker.HeartbeatInterval
	silent := now.Sub(since)
	if silent <= every {
		return
	}
	for _, m := range gm.runners {
		excused := excusedSilence(silent, every, m.next, now)
		if leader, _ := gm.groupCoordinator(m.id); excused > 0 && leader == broker {
			m.group.Freeze(now.Add(-excused))
			gm.applyDecision(m, m.group.Thaw(now), now)
		}
	}
}

// silentHeartbeats is the number of heartbeat intervals after which a broker counts as silent.
const silentHeartbeats = 3

// excusedSilence returns by how much a broker's silence postpones the deadlines of a group whose next deadline is
// next. A silence of more than silentHeartbeats intervals is excused in full. After a shorter one the broker may
// still have member heartbeats to relay, so the group gets up to one interval for them. It gets no more, and one
// interval of each silence always counts; otherwise a slow network would keep dead members in their groups for a long
// time.
func excusedSilence(silent, every time.Duration, next, now time.Time) time.Duration {
	switch {
	case silent > silentHeartbeats*every:
		return silent
	case next.IsZero():
		return 0
	}
	return min(silent-every, every-next.Sub(now))
}

// applyImage notifies the runners whose topics, group coordinator or leader epoch may have changed in the new image.
func (gm *groupManager) applyImage(im *metadata.Image, now time.Time) {
	gm.followTopics(im, now)
	topic := im.TopicByName(metadata.OffsetsTopic)
	if topic == gm.topic {
		return
	}
	before := gm.topic
	gm.topic = topic
	for _, m := range gm.runners {
		if !sameLeadership(before, topic, m.id) {
			gm.applyDecision(m, m.group.Moved(now), now)
		}
	}
	for _, b := range im.Brokers() {
		if _, known := gm.lastContact[b.ID]; !known {
			gm.lastContact[b.ID] = now
		}
	}
}

// sameLeadership reports whether a group has the same group coordinator and leader epoch in a and b.
func sameLeadership(a, b *metadata.Topic, group string) bool {
	if a == nil || b == nil || len(a.Partitions) != len(b.Partitions) {
		return false
	}
	i := metadata.GroupPartition(group, len(a.Partitions))
	return a.Partitions[i].Leader == b.Partitions[i].Leader && a.Partitions[i].LeaderEpoch == b.Partitions[i].LeaderEpoch
}
