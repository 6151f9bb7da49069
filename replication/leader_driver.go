package replication

import (
	"fmt"
	"time"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/metadata"
)

// Tick reacts to the passing of time, to the topic's config and to the state of the brokers. It
// must be called every half of replica.lag.time.max.ms if ReplicaConfig.OnTickNeeded was called
// since the previous Tick, and whenever the registration of a broker has changed.
func (r *Replica) Tick(now time.Time) {
	r.tickRequested.Store(false)
	r.BeginPendingRole()
	r.Reconfigure(now)
	r.resignIfDamaged()
	r.mu.Lock()
	needsTick := r.needsTickLocked(r.momentLocked(now))
	r.mu.Unlock()
	if needsTick {
		r.requestTick()
	}
}

// Reconfigure has a leader go by the topic's config, and must be called when that has changed. It is the
// part of Tick that never waits for the disk.
func (r *Replica) Reconfigure(now time.Time) {
	r.withLeader(now, func(l *Leader, at Moment) Consequence {
		l.Configure(r.settingsLocked())
		return l.Tick(at)
	})
}

// Answered takes the coordinator's answer to a proposal. Success counts only once the metadata log
// shows it.
func (r *Replica) Answered(p Proposal, err error, now time.Time) {
	r.withLeader(now, func(l *Leader, at Moment) Consequence { return l.Answered(p, err, at) })
}

// withLeader calls what with the Leader, if this replica leads, and carries out the consequence.
func (r *Replica) withLeader(now time.Time, what func(*Leader, Moment) Consequence) {
	r.mu.Lock()
	at := r.momentLocked(now)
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
	r.carryOut(c)
	if c.Advanced {
		r.notify(HighWatermarkMoved)
	}
	if needsTick {
		r.requestTick()
	}
}

// publishLowLocked publishes the low watermark to the callers that wait for it.
func (r *Replica) publishLowLocked(at Moment) {
	if r.role == Leading {
		r.lowWatermark.set(mark{open: true, epoch: r.state.LeaderEpoch, offset: r.lowWatermarkLocked(at)})
	}
}

// carryOut carries out a Consequence. The caller holds no lock.
func (r *Replica) carryOut(c Consequence) {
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

// momentLocked reads the brokers under the lock, so that no decision goes by older ones than a Tick before it
// did: a change of a broker is ticked for only once.
func (r *Replica) momentLocked(now time.Time) Moment { return Moment{Now: now, Brokers: r.cfg.Image()} }

// settingsLocked returns what the leader is to go by. They are read under the lock so that they are not
// older than the state: by a smaller min.insync.replicas of the past, a leader would commit what the
// replicas lack that have become eligible since.
func (r *Replica) settingsLocked() LeaderSettings {
	config := r.cfg.Config()
	return LeaderSettings{
		MinISR:     metadata.EffectiveMinISR(config.MinInsyncReplicas, len(r.state.Replicas)),
		LagTimeMax: r.cfg.LagTimeMax(),
		SelfEpoch:  r.cfg.SelfEpoch(),
	}
}

// failed ends the replica and reports err, which names the log, to the broker: a disk that lost a
// write cannot be trusted with the next one. If the replica is closed already, err is ignored, since
// the log may be closed, too.
func (r *Replica) failed(err error) {
	if !r.end() {
		return
	}
	err = r.distrust(err)
	if r.cfg.Failed != nil {
		r.cfg.Failed(err)
	}
}
