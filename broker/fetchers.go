package broker

import (
	"context"
	"sync"
	"time"

	"github.com/brokersim/brokersim/broker/internal/hosted"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/replication"
)

// replicaFetchResponseBytes limits the records in one response of a leader, over all partitions:
// Kafka's replica.fetch.response.max.bytes.
const replicaFetchResponseBytes = 10 << 20

// fetchBackoff is how long a fetcher waits after an error before it tries again. The most common
// error is that a new leader has not learned of its election yet.
const fetchBackoff = 5 * time.Millisecond

// fetchers holds one fetcher for each broker that leads something this broker follows. Each fetcher
// is a goroutine with a connection of its own. Only the goroutine that changes the replica table
// uses fetchers.
type fetchers struct {
	cfg      Config
	node     string
	ctx      context.Context // the broker's context
	join     *sync.WaitGroup
	epoch    func() int64
	image    func() *metadata.Image
	starts   replication.LogStartStore
	throttle replication.Throttle

	running map[int32]*runningFetcher
}

type runningFetcher struct {
	fetcher      *replication.Fetcher
	stop         context.CancelFunc
	replicaCount int  // number of replicas that this fetcher fetches
	queued       bool // something was queued since the last wake
}

func (f *runningFetcher) queue(id metadata.TopicIDPartition, r *replication.Replica) {
	f.fetcher.Queue(id, r)
	f.queued = true
}

// follow assigns a replica to the fetcher for its leader. A replica that is the leader, or has no leader, is removed
// from its fetcher.
func (f *fetchers) follow(h *hosted.Replica, p metadata.Partition) {
	if p.Leader == f.cfg.ID || p.Leader == metadata.NoLeader {
		f.unfollow(h)
		return
	}
	if h.Leader == p.Leader && h.Epoch == p.LeaderEpoch {
		return
	}
	if h.Leader != p.Leader {
		f.unfollow(h)
		f.fetcherFor(p.Leader).replicaCount++
	}
	h.Leader, h.Epoch = p.Leader, p.LeaderEpoch
	f.running[h.Leader].queue(h.Replica.ID(), h.Replica)
}

// unfollow ends the fetching of a replica.
func (f *fetchers) unfollow(h *hosted.Replica) {
	if h.Leader == metadata.NoLeader {
		return
	}
	from := f.running[h.Leader]
	from.queue(h.Replica.ID(), nil)
	from.replicaCount--
	h.Leader = metadata.NoLeader
}

// fetcherFor returns the fetcher for a leader, and starts it if there is none.
func (f *fetchers) fetcherFor(leader int32) *runningFetcher {
	if running := f.running[leader]; running != nil {
		return running
	}
	ctx, stop := context.WithCancel(f.ctx)
	running := &runningFetcher{stop: stop, fetcher: replication.NewFetcher(replication.FetcherConfig{
		Leader:            leader,
		Endpoint:          newPeer(f.cfg, leader, f.epoch, f.image),
		MaxWait:           f.cfg.config().ReplicaFetchWaitMax,
		MaxBytes:          replicaFetchResponseBytes,
		PartitionMaxBytes: f.cfg.config().ReplicaFetchMaxBytes,
		Backoff:           fetchBackoff,
		Starts:            f.starts,
		Throttle:          f.throttle,
		Gate:              f.cfg.Gate, Events: f.cfg.Observer.Events, Node: f.node,
		Seed: f.cfg.Seed + uint64(leader),
	})}
	f.running[leader] = running
	f.join.Go(func() {
		if err := running.fetcher.Run(ctx); err != nil && ctx.Err() == nil {
			f.cfg.Logger.Warn("fetching ended", "leader", leader, "error", err)
		}
	})
	return running
}

// wake makes the fetchers apply their queued changes immediately. It stops the fetchers that have no replicas left,
// without waiting for them to exit.
func (f *fetchers) wake() {
	for leader, running := range f.running {
		if running.queued {
			running.queued = false
			running.fetcher.Wake()
		}
		if running.replicaCount == 0 {
			running.stop()
			delete(f.running, leader)
		}
	}
}
