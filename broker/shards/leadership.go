package shards

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/replication"
)

// A Leadership is this broker's leadership of one partition in one leader epoch.
type Leadership struct {
	Partition int32
	Epoch     int32
	Replica   *replication.Replica
	Context   context.Context // ends with the leadership, and with the broker

	cfg    *Config
	topic  *atomic.Pointer[metadata.Topic] // the newest state
	end    context.CancelFunc
	begun  time.Time
	loaded chan struct{} // closed once the shard has loaded all committed records
	outage outage
}

func (l *Leadership) leadership() *Leadership { return l }

// follow handles a new state of the topic, which may end an outage. If the topic is gone or the partition has
// another leader or leader epoch, follow ends the leadership and returns false.
func (l *Leadership) follow(topic *metadata.Topic) bool {
	if topic == nil || topic.ID != l.Replica.ID().Topic ||
		topic.Partitions[l.Partition].Leader != l.cfg.ID || topic.Partitions[l.Partition].LeaderEpoch != l.Epoch {
		l.end()
		return false
	}
	if l.outage.reported.Load() && l.outageReason() == "" {
		l.outage.reported.Store(false)
	}
	return true
}

func (l *Leadership) ready() bool {
	select {
	case <-l.loaded:
		return l.Context.Err() == nil
	default:
		return false
	}
}

// Err returns ErrNotCoordinator if the leadership is over as far as this broker has followed the
// metadata log, and nil otherwise.
func (l *Leadership) Err() error {
	if l.Context.Err() == nil {
		return nil
	}
	return l.notCoordinatorError()
}

// Leads returns ErrNotCoordinator if the replica does not lead in this epoch any more, and nil
// otherwise. It detects a new leader epoch slightly earlier than Err does.
func (l *Leadership) Leads() error {
	if epoch, ok := l.Replica.Leading(); !ok || epoch != l.Epoch {
		return l.notCoordinatorError()
	}
	return nil
}

func (l *Leadership) notCoordinatorError() error {
	return fmt.Errorf("%w: of %s-%d in leader epoch %d", metadata.ErrNotCoordinator, l.cfg.Topic, l.Partition, l.Epoch)
}

// CommitTimeout bounds how long a write waits for its replicas. It is Kafka's default of offsets.commit.timeout.ms
// and share.coordinator.write.timeout.ms.
const CommitTimeout = 5 * time.Second

// commitTimeout returns CommitTimeout, or the config that replaces it for committed offsets.
func (l *Leadership) commitTimeout() time.Duration {
	if l.cfg.Topic == metadata.OffsetsTopic {
		return l.cfg.Config().OffsetsCommitTimeout
	}
	return CommitTimeout
}

// AwaitCommitted waits until everything before an offset is committed and can no longer be lost, for
// the commit timeout at most. Errors are translated by ClientError.
func (l *Leadership) AwaitCommitted(ctx context.Context, offset int64) error {
	ctx, cancel := context.WithTimeout(ctx, l.commitTimeout())
	defer cancel()
	return l.waitError(l.Replica.AwaitPassed(ctx, l.Epoch, offset))
}

func (l *Leadership) waitError(err error) error {
	if err != nil {
		l.reportOutage()
	}
	return ClientError(err)
}

// An outage is a period in which the replicas of a shard's partition cannot commit anything, so that
// its clients have to wait. Each outage is reported once, and only if a client has requested the shard,
// because there are many partitions and most have no clients.
type outage struct {
	asked    atomic.Bool // a client has asked for the shard, since this broker leads
	reported atomic.Bool
	begun    atomic.Bool // the first record of the leader epoch is committed
}

// reportOutage is called when a wait for the shard has failed. It emits an event if the replicas are the
// cause and the outage has not been reported yet.
func (l *Leadership) reportOutage() {
	why := l.outageReason()
	if why == "" || !l.outage.asked.Load() || !l.outage.reported.CompareAndSwap(false, true) {
		return
	}
	l.cfg.Events.Emit(event.Event{
		Kind: l.cfg.Waits, Node: l.cfg.Node, Topic: l.cfg.Topic, Part: l.Partition,
		Because: []event.Key{event.LeaderKey(l.cfg.Topic, l.Partition, l.Epoch)},
		Data:    map[string]any{"why": why},
	})
}

// CheckMinISR returns the error that a write to a loaded shard would get because too few replicas are in sync, or nil.
// Like such a write, it reports the outage.
func (l *Leadership) CheckMinISR() error {
	why := l.outageReason()
	if why == "" {
		return nil
	}
	return l.waitError(fmt.Errorf("%w: %s-%d: %s", metadata.ErrNotEnoughReplicas, l.cfg.Topic, l.Partition, why))
}

// epochBegun is called when the first record of the leader epoch is committed.
func (l *Leadership) epochBegun() {
	l.outage.begun.Store(true)
	l.outage.reported.Store(false)
}

// outageReason returns why the replicas cannot commit anything, or "" if no reason is known.
func (l *Leadership) outageReason() string {
	topic := l.topic.Load()
	if topic == nil || int(l.Partition) >= len(topic.Partitions) {
		return ""
	}
	p := topic.Partitions[l.Partition]
	minISR := metadata.EffectiveMinISR(l.cfg.Config().Topic(topic.Configs).MinInsyncReplicas, len(p.Replicas))
	switch {
	case len(p.ISR) == 1 && minISR > 1:
		return fmt.Sprintf("1 replica is in sync, and min.insync.replicas is %d", minISR)
	case len(p.ISR) < minISR:
		return fmt.Sprintf("%d replicas are in sync, and min.insync.replicas is %d", len(p.ISR), minISR)
	case !l.outage.begun.Load() && time.Since(l.begun) >= loadTimeout: // A shorter delay is normal.
		return fmt.Sprintf("the first record of leader epoch %d is not on all replicas that are in sync", l.Epoch)
	}
	return ""
}
