package coordinator

import (
	"context"
	"time"

	"github.com/brokersim/brokersim/coordinator/state"
	"github.com/brokersim/brokersim/metadata"
)

// awaitLeaders waits until every partition of the created topics has a leader that accepts writes, or until the
// deadline. It needs no extra request: a broker that fetches the metadata log after an offset has created all its
// replicas up to that offset (see broker.metadataFollower). Kafka's controller responds as soon as the topics are
// committed.
func (a *activeCoordinator) awaitLeaders(created []state.CreatedTopic, until time.Time) {
	ctx, cancel := context.WithDeadline(a.ctx, until)
	defer cancel()
	_, at := a.n.metadataLog.latest()
	for {
		im, changed := a.n.metadataLog.watch()
		ready, progress := a.appliedByBrokers(leadersOf(im, created), at)
		if ready {
			return
		}
		select {
		case <-progress:
		case <-changed: // check again, so as not to wait for a leader that has been fenced
		case <-ctx.Done():
			return
		}
	}
}

// leadersOf returns the brokers that lead partitions of new topics.
func leadersOf(im *metadata.Image, created []state.CreatedTopic) map[int32]metadata.Broker {
	leaders := map[int32]metadata.Broker{}
	for _, c := range created {
		t := im.TopicByID(c.ID)
		if c.Err != nil || t == nil {
			continue
		}
		for i := range t.Partitions {
			if b, ok := im.Broker(t.Partitions[i].Leader); ok {
				leaders[b.ID] = b
			}
		}
	}
	return leaders
}

// appliedByBrokers reports whether all the brokers have applied the metadata log up to an offset. If not, it also
// returns a channel that is closed when a broker may have made progress.
func (a *activeCoordinator) appliedByBrokers(brokers map[int32]metadata.Broker, offset int64) (all bool, progress <-chan struct{}) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, b := range brokers {
		if a.sessions.appliedOffset(b.ID, b.Epoch) < offset {
			if a.progress == nil {
				a.progress = make(chan struct{})
			}
			return false, a.progress
		}
	}
	return true, nil
}

// recordApplied records the metadata offset that a broker has applied, as derived from its fetch offset.
func (a *activeCoordinator) recordApplied(id int32, epoch, offset int64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.sessions.recordApplied(id, epoch, offset) {
		a.notifyProgressLocked()
	}
}

// notifyProgressLocked wakes the goroutines that wait for a broker to apply more of the metadata log.
func (a *activeCoordinator) notifyProgressLocked() {
	if a.progress != nil {
		close(a.progress)
		a.progress = nil
	}
}
