package replication

import (
	"fmt"
	"time"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/metadata"
)

// Tick runs the checks that depend on time, the topic's config and the state of the brokers. Call it every half of
// replica.lag.time.max.ms if ReplicaConfig.OnTickNeeded was called since the previous Tick, and whenever a broker's
// registration changes.
func (r *Replica) Tick(now time.Time) {
	r.tickRequested.Store(false)
	r.BeginPendingRole()
	r.Reconfigure(now)
	r.resignIfDamaged()
	r.mu.Lock()
	needsTick := r.needsTickLocked(r.eventContextLocked(now))
	r.mu.Unlock()
	if needsTick {
		r.requestTick()
	}
}

// Reconfigure makes a leader use the topic's current config. Call it when the config changes. It is the part of
// Tick that never waits for the disk.
func (r *Replica) Reconfigure(now time.Time) {
	r.withLeader(now, func(l *Leader, at EventContext) Actions {
		l.Configure(r.settingsLocked())
		return l.Tick(at)
	})
}

// Answered handles the coordinator's response to a proposal (AlterPartition). An accepted proposal takes effect
// only when it appears in the metadata log.
func (r *Replica) Answered(p Proposal, err error, now time.Time) {
	r.withLeader(now, func(l *Leader, at EventContext) Actions { return l.Answered(p, err, at) })
}

// withLeader calls what with the Leader, if this replica leads, and applies the resulting Actions.
func (r *Replica) withLeader(now time.Time, what func(*Leader, EventContext) Actions) {
	r.mu.Lock()
	at := r.eventContextLocked(now)
	if r.role != Leading {
		r.mu.Unlock()
		return
	}
	r.leader.StartsAt(r.cfg.Log.LogStartOffset())
	c := what(r.leader, at)
	r.publishLocked()
	r.publishLowLocked(at)
	needsTick := r.leader.NeedsTick(at)
	r.mu.Unlock()
	r.applyConsequence(c)
	if c.Advanced {
		r.notify(HighWatermarkMoved)
	}
	if needsTick {
		r.requestTick()
	}
}

// publishLowLocked publishes the low watermark to the callers that wait for it.
func (r *Replica) publishLowLocked(at EventContext) {
	if r.role == Leading {
		r.lowWatermark.set(watermarkState{leading: true, epoch: r.state.LeaderEpoch, offset: r.lowWatermarkLocked(at)})
	}
}

// applyConsequence emits the high watermark event and sends the proposal of c, if any. The caller must not hold mu.
func (r *Replica) applyConsequence(c Actions) {
	if c.Advanced {
		r.traceHighWatermark()
	}
	if c.Advanced && r.cfg.Events.Wants(event.HWAdvanced) {
		r.mu.Lock()
		epoch, hw := r.state.LeaderEpoch, r.highWatermarkLocked()
		r.mu.Unlock()
		r.emit(event.HWAdvanced, epoch, map[string]any{"hw": hw})
	}
	if c.Propose != nil {
		r.cfg.Propose(*c.Propose)
	}
}

func (r *Replica) emit(kind event.Kind, epoch int32, data map[string]any) {
	tp := r.cfg.ID.Partition
	r.cfg.Events.Emit(event.Event{
		Kind: kind, Node: r.cfg.Node, Topic: r.cfg.Topic, Part: tp, Data: data,
		Because: []event.Key{event.LeaderKey(r.cfg.Topic, tp, epoch)},
	})
}

// reportUnderMinISR emits the event that explains why producers get no acknowledgement. They retry, so the
// event is recorded only once for each partition epoch and value of min.insync.replicas.
func (r *Replica) reportUnderMinISR() {
	r.mu.Lock()
	if r.role != Leading || !r.leader.UnderMinISR() {
		r.mu.Unlock()
		return
	}
	state, minISR := r.leader.state, r.leader.settings.MinISR
	r.mu.Unlock()
	r.cfg.Events.Emit(event.Event{
		Kind: event.UnderMinISR, Node: r.cfg.Node, Topic: r.cfg.Topic, Part: r.cfg.ID.Partition,
		Data:    map[string]any{"isr": state.ISR, "min": minISR},
		Because: []event.Key{event.ISRKey(r.cfg.Topic, r.cfg.ID.Partition)},
		Once:    event.Key(fmt.Sprint(event.UnderMinISR, "/", r.cfg.ID, "/", state.PartitionEpoch, "/", minISR)),
	})
}

// eventContextLocked returns the EventContext for now. It reads the broker registrations under the lock, so that no decision
// uses older ones than an earlier Tick did. This matters because a broker change triggers only one Tick.
func (r *Replica) eventContextLocked(now time.Time) EventContext {
	return EventContext{Now: now, Brokers: r.cfg.Image()}
}

// settingsLocked returns the leader's current settings. It reads them under the lock so that they are at least as
// new as the partition state. With a stale, smaller min.insync.replicas, the leader could commit records that
// members of the ELR do not have.
func (r *Replica) settingsLocked() LeaderSettings {
	config := r.cfg.Config()
	return LeaderSettings{
		MinISR:     metadata.EffectiveMinISR(config.MinInsyncReplicas, len(r.state.Replicas)),
		LagTimeMax: r.cfg.LagTimeMax(),
		SelfEpoch:  r.cfg.SelfEpoch(),
	}
}

// fail closes the replica and reports err, which names the log, to the broker, because a disk that lost one write
// may lose the next. If the replica is already closed, fail ignores err, since the log may be closed too.
func (r *Replica) fail(err error) {
	if !r.closeOnce() {
		return
	}
	err = r.markForRecovery(err)
	if r.cfg.Failed != nil {
		r.cfg.Failed(err)
	}
}
