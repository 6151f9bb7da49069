package coordinator

import (
	"cmp"
	"context"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/brokersim/brokersim/coordinator/state"
	"github.com/brokersim/brokersim/event"
)

// startRaft starts Raft on the node's store, transport and fsm.
func (n *Node) startRaft() error {
	log := newRaftLogger(n.logger, n.isStopping)
	notices := make(chan bool)
	// Raft is started on a separate goroutine, because a disk failure during the start ends the calling goroutine
	// (see store.Set).
	begun := make(chan error, 1)
	go func() {
		err := errStoreClosed
		defer func() { begun <- err }()
		err = n.newRaft(n.raftConfig(log, notices))
	}()
	if err := <-begun; err != nil {
		n.mu.Lock()
		defer n.mu.Unlock()
		return cmp.Or(n.failure, err)
	}
	n.spawn(func() { n.receiveLeadership(notices) })
	return nil
}

func (n *Node) raftConfig(log hclog.Logger, notices chan<- bool) *raft.Config {
	c := raft.DefaultConfig()
	c.LocalID = serverID(n.cfg.ID)
	c.HeartbeatTimeout = n.cfg.RaftTimeout
	c.ElectionTimeout = n.cfg.RaftTimeout
	c.LeaderLeaseTimeout = n.cfg.RaftTimeout
	c.CommitTimeout = n.cfg.RaftTimeout
	c.SnapshotThreshold = n.cfg.SnapshotEvery
	c.SnapshotInterval = 2 * n.cfg.RaftTimeout
	c.TrailingLogs = n.maxTrailing() // until the first snapshot; see log_trim.go
	c.NotifyCh = notices
	c.Logger = log
	c.NoLegacyTelemetry = true
	c.ShutdownOnRemove = false
	return c
}

func (n *Node) newRaft(c *raft.Config) error {
	snaps := n.store.Snapshots()
	if err := n.bootstrap(c, snaps); err != nil {
		return err
	}
	r, err := raft.NewRaft(c, n.fsm, &retainingLog{LogStore: n.store, n: n}, n.store, snaps, n.transport)
	if err != nil {
		return err
	}
	leader := func() int32 {
		_, id := r.LeaderWithID()
		return nodeID(id)
	}
	// The filter function sees everything as it happens; nothing is ever sent to a channel.
	r.RegisterObserver(raft.NewObserver(nil, false, func(o *raft.Observation) bool {
		if _, ok := o.Data.(raft.LeaderObservation); ok {
			n.quorum.updateLeader(leader)
			n.metadataLog.wake() // brokers that wait here learn which node leads
		}
		return false
	}))
	n.quorum.updateLeader(leader)
	n.raft.Store(r)
	return nil
}

// bootstrap writes the first entry, which is the same on every node: the list of voters. A first
// start that was interrupted may have left a term but no entry. Without the entry such a node would
// know no other node, and could neither be elected nor make itself known to the others.
func (n *Node) bootstrap(c *raft.Config, snaps raft.SnapshotStore) error {
	old, err := raft.HasExistingState(n.store, n.store, snaps)
	if err != nil {
		return err
	}
	if !old {
		return raft.BootstrapCluster(c, n.store, n.store, snaps, n.transport, n.voters())
	}
	last, err := n.store.LastIndex()
	if err != nil || last > 0 {
		return err
	}
	if list, err := snaps.List(); err != nil || len(list) > 0 {
		return err
	}
	return n.store.StoreLog(&raft.Log{Index: 1, Term: 1, Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(n.voters())})
}

func (n *Node) voters() raft.Configuration {
	var c raft.Configuration
	for _, p := range n.cfg.Peers {
		c.Servers = append(c.Servers, raft.Server{ID: serverID(p.ID), Address: raft.ServerAddress(p.Raft)})
	}
	return c
}

// receiveLeadership receives Raft's leadership notifications, because Raft blocks until they are received. It never
// calls Raft. It returns when the node closes, at which point Raft no longer waits for a receiver.
func (n *Node) receiveLeadership(notices <-chan bool) {
	for {
		select {
		case leading := <-notices:
			n.quorum.setLeading(leading)
		case <-n.ctx.Done():
			return
		}
	}
}

// runWhileLeader starts the active coordinator whenever this node becomes the Raft leader, and stops it when the node
// loses leadership.
func (n *Node) runWhileLeader() {
	var a *activeCoordinator
	for {
		select {
		case <-n.quorum.roleChanged:
		case <-n.ctx.Done():
		}
		n.adjustHeartbeatRate()
		if a != nil {
			n.active.Store(nil)
			a.stop()
			a = nil
			n.metadataLog.wake()
		}
		if n.ctx.Err() != nil {
			return
		}
		if roleCtx, leading := n.quorum.role(); leading {
			a = n.takeOver(roleCtx)
		}
	}
}

// leads reports whether this node leads in a term.
func (n *Node) leads(term uint64) bool {
	r := n.raft.Load()
	return r != nil && r.State() == raft.Leader && r.CurrentTerm() == term
}

// followers returns the last log index of each node that has recently accepted a request from this one. Raft sends
// each follower a request at least once in two Raft timeouts.
func (n *Node) followers() (has []uint64) {
	for _, peer := range n.cfg.Peers {
		if p := n.transport.Progress(peer.Raft); !p.Heard.IsZero() && time.Since(p.Heard) < 3*n.cfg.RaftTimeout {
			has = append(has, p.Has)
		}
	}
	return has
}

// adjustHeartbeatRate makes a leader send heartbeats every quarter to half of its followers' timeout. Raft sends them
// every tenth to fifth of the leader's own heartbeat timeout. That timeout has no other effect on a leader, so it is
// raised while the node leads.
func (n *Node) adjustHeartbeatRate() {
	timeout := n.cfg.RaftTimeout
	if _, leading := n.quorum.role(); leading {
		timeout = timeout * 5 / 2
	}
	n.reconfigure(func(c *raft.ReloadableConfig) { c.HeartbeatTimeout, c.ElectionTimeout = timeout, timeout })
}

// reconfigure changes the configuration of a running Raft. It does not wait for Raft.
func (n *Node) reconfigure(change func(*raft.ReloadableConfig)) {
	r := n.raft.Load()
	if r == nil {
		return
	}
	n.reconfiguring.Lock()
	defer n.reconfiguring.Unlock()
	c := r.ReloadableConfig()
	change(&c)
	if err := r.ReloadConfig(c); err != nil {
		n.logger.Warn("Raft keeps its old configuration", "error", err)
	}
}

// takeOver makes this node the active coordinator once its fsm has applied all previously committed entries. It
// returns nil if the node has lost leadership again, in which case roleCtx is cancelled.
//
// To find out that the fsm has caught up, it commits an entry that records the cluster's options. A node proposes
// nothing else before it is active. So every new entry is decided by the options of the current start, and every
// older entry by the options that were in force when it was written.
func (n *Node) takeOver(roleCtx context.Context) *activeCoordinator {
	options := state.RecordOptions{Configs: n.cfg.Broker.Deciding()}
	if _, err := n.submit(roleCtx, state.EncodeCommand(options)); err != nil {
		return nil
	}
	if err := n.finalizeFeaturesOfNewCluster(roleCtx); err != nil {
		return nil
	}
	if err := n.adoptStateTopics(roleCtx); err != nil {
		return nil
	}
	term := n.raft.Load().CurrentTerm()
	if n.cfg.Gate.Pass() != nil || roleCtx.Err() != nil {
		return nil
	}
	a := newActiveCoordinator(n, roleCtx, term, time.Now())
	n.active.Store(a)
	a.spawn(a.watchSessions)
	a.spawn(a.groups.run)
	a.spawn(func() { n.fsm.trimmer.pad(a.ctx) })
	if n.fsm.zkServer != nil {
		a.spawn(a.zkSessions.watch)
		a.spawn(a.zkSessions.propagateCommits)
	}
	e := event.Event{Kind: event.CoordinatorActive, Node: n.name, Part: -1, Data: map[string]any{"term": term}}
	if before := n.quorum.previousLeader(); before != noNode && before != n.cfg.ID {
		e.Because = []event.Key{event.ProcessKey(event.CoordinatorNode(before))}
	}
	n.events.Emit(e)
	n.quorum.notifyWaiters()
	n.metadataLog.wake()
	return a
}
