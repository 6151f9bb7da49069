package broker

import (
	"context"
	"net"
	"time"

	"github.com/brokersim/brokersim/broker/groups"
	"github.com/brokersim/brokersim/broker/internal/fetch"
	"github.com/brokersim/brokersim/broker/internal/hosted"
	"github.com/brokersim/brokersim/broker/internal/logdir"
	"github.com/brokersim/brokersim/broker/internal/share"
	"github.com/brokersim/brokersim/broker/internal/worker"
	"github.com/brokersim/brokersim/broker/shards"
	"github.com/brokersim/brokersim/broker/transactions"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/replication"
)

// connectParts creates the broker's components in dependency order and wires them together.
func (b *Broker) connectParts() {
	cfg, nodes := b.cfg, newCoordinatorTracker(b.cfg.Coordinators)
	session := cfg.config().SessionTimeout
	channel := func(limit time.Duration) *coordinatorChannel {
		c := newCoordinatorChannel(cfg, nodes, uint64(len(b.channels)+1), limit)
		b.channels = append(b.channels, c)
		return c
	}
	heartbeats := newHeartbeatChannel(cfg, nodes, &lease{sessionTimeout: session}, 1, session/2)
	b.channels = append(b.channels, heartbeats)
	following, altering := channel(cfg.config().ReplicaFetchWaitMax+session/2), channel(session)
	b.requests = channel(session)
	relays, beats := channel(0), channel(session)

	manager := b.connectReplicas(altering)
	b.lookup = hosted.NewLookup(cfg.ID, b.replicas, &b.images.published, &b.images.pending)
	b.quotas = &clientQuotas{images: b.images, config: cfg.config, events: cfg.Observer.Events, node: b.node}
	b.fetches = fetch.NewServer(fetch.Config{
		Lookup: b.lookup, Configs: cfg.config, Quotas: b.quotas, MaxStandingTime: maxStandingTime, Seed: cfg.Seed,
		Throttle: &throttle{rate: func() int64 { return cfg.config().LeaderThrottledRate }},
		Self:     cfg.ID, Trace: cfg.Observer.Trace,
	})
	host := shards.Broker{
		ID: cfg.ID, Node: b.node, Config: cfg.config, Gate: cfg.Gate, Events: cfg.Observer.Events, Logger: cfg.Logger, Join: &b.wg,
		Replica: b.replicas.Replica, Image: b.Image, Until: b.waitForImage, CreateTopic: b.createTopic,
	}
	dial := func(ctx context.Context, id int32) (net.Conn, error) { return cfg.dialBroker(ctx, b.Image(), id) }
	b.shares = share.New(b.ctx, share.Config{
		Broker: host, Lookup: b.lookup, Quotas: b.quotas, Dial: dial, LeaseEnd: heartbeats.lease.end,
		CreateTopicWith: b.createTopicWith, Observer: cfg.Observer,
		EnsureEmptyGroup: func(ctx context.Context, group string) error { return b.groups.EnsureEmptyShareGroup(ctx, group) },
	})
	b.shareState = b.shares.Coordinator
	b.transactions = transactions.New(b.ctx, transactions.Config{
		Broker: host, ProducerID: newProducerIDs(cfg.ID, b.epoch.Load, b.requests.Do).next,
		Dial:               dial,
		EnsureOffsetsTopic: func(ctx context.Context) error { return b.groups.EnsureTopic(ctx) },
	})
	b.groups = groups.New(b.ctx, groups.Config{
		Broker: host, Relays: relays, Beats: beats, LeaseEnd: heartbeats.lease.end,
		Forward: b.forward, Admit: b.transactions.AdmitOne, Guarded: b.runRecovering, DeleteShareState: b.shares.DeleteState,
		CreateShareState: b.shares.State.Begin, CountShareState: b.shares.State.Count,
	})
	b.apis = b.apiTable()

	b.lifecycle = newLifecycleManager(cfg, heartbeats, &b.epoch, b.images, b.logs.SaveEpoch)
	follower := &metadataFollower{
		self: cfg.ID, cluster: cfg.ClusterID, channel: following, wait: cfg.config().ReplicaFetchWaitMax,
		epoch: b.epoch.Load, logger: cfg.Logger, images: b.images, next: b.images.pending.Load(),
		registered: b.lifecycle.registered, changed: func(c metadataChange) { b.applyChange(manager, c) }, onPublished: b.onPublished,
	}
	b.loops = append(b.loops,
		worker.Loop{What: "registration and heartbeats", Run: b.lifecycle.run},
		worker.Loop{What: "following the metadata log", Run: follower.run},
		worker.Loop{What: "expiring offsets", Run: b.groups.Expire},
		worker.Loop{What: "keeping members alive", Run: b.groups.KeepAlive},
		worker.Loop{What: "timing out transactions", Run: b.transactions.Expire},
	)
}

// applyChange applies a metadata change to the broker's components. The configs come first, because the other steps
// read them.
func (b *Broker) applyChange(manager *replicaManager, c metadataChange) {
	b.configs.Store(b.cfg.config().In(c.after, b.cfg.ID))
	manager.applyChange(c)
	b.groups.Follow(c.after, c.losesTopics())
	b.transactions.Follow(c.after)
	b.shares.Follow(c.after, c.losesTopics())
}

// onPublished is called after im has become visible to request handlers.
func (b *Broker) onPublished(im *metadata.Image) {
	if b.unfencedIn(im) {
		b.ready.Store(true)
	}
	b.lifecycle.onMetadataAdvanced(im)
}

// connectReplicas creates the components that manage the replicas, their logs and their files.
func (b *Broker) connectReplicas(altering *coordinatorChannel) *replicaManager {
	cfg := b.cfg
	b.replicas = new(hosted.Table)
	b.ticker = newTicker(cfg, b.replicas)
	b.logs = logdir.NewManager(logdir.Config{
		ID: cfg.ID, ClusterID: cfg.ClusterID, FS: cfg.FS, Gate: cfg.Gate, Events: cfg.Observer.Events, Logger: cfg.Logger,
		Configs: cfg.config, Replicas: b.replicas, ChangedSince: b.ticker.queue.changedSince, Failed: b.fail,
	})
	isrChanges := newAlterPartitionManager(cfg, b.epoch.Load, altering.Do, b.images.pending.Load, b.replicas.Replica)
	m := &replicaManager{
		cfg: cfg, images: b.images, replicas: b.replicas, logs: b.logs, ticker: b.ticker,
		roles: worker.NewQueue[*replication.Replica](), failed: b.fail,
		fetchers: &fetchers{
			cfg: cfg, node: b.node, ctx: b.ctx, join: &b.wg, epoch: b.epoch.Load,
			image: b.images.pending.Load, starts: b.logs.LogStarts(), running: map[int32]*runningFetcher{},
			throttle: &throttle{rate: func() int64 { return cfg.config().FollowerThrottledRate }},
		},
	}
	m.shared = replication.ReplicaConfig{
		Self: cfg.ID, SelfEpoch: b.epoch.Load, Image: b.images.pending.Load, Propose: isrChanges.propose,
		LagTimeMax: func() time.Duration { return cfg.config().ReplicaLagTimeMax },
		Starts:     b.logs.LogStarts(), Events: cfg.Observer.Events, Trace: cfg.Observer.Trace, Node: b.node, Failed: b.fail,
	}
	b.loops = append(b.loops,
		worker.Loop{What: "changing ISRs", Run: isrChanges.run},
		worker.Loop{What: "ticking", Run: b.ticker.run},
		worker.Loop{What: "changing replica roles", Run: m.beginRoles},
	)
	b.loops = append(b.loops, b.logs.Loops()...)
	return m
}
