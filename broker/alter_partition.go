package broker

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/broker/internal/worker"
	"github.com/brokersim/brokersim/internal/base/clock"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/replication"
	"github.com/brokersim/brokersim/wire"
)

// An alterPartitionManager sends the ISR changes that this broker's leaders propose to the coordinator. Proposals
// that accumulate while one request is in flight are sent together in the next one (KIP-497). A proposal carries the
// partition epoch that it is based on, so sending it twice is harmless. All sending happens on the goroutine that
// calls run.
type alterPartitionManager struct {
	self         int32
	epoch        func() int64
	send         func(ctx context.Context, req kmsg.Request) (kmsg.Response, error)
	image        func() *metadata.Image
	replica      func(metadata.TopicIDPartition) *replication.Replica
	passGate     func() error  // blocks while the broker is paused
	retryBackoff time.Duration // delay before a proposal with an unknown outcome is sent again
	wake         chan struct{} // capacity 1; signals that a proposal was queued

	mu      sync.Mutex
	pending map[metadata.TopicIDPartition]replication.Proposal
	order   []metadata.TopicIDPartition // the keys of pending, oldest first
}

func newAlterPartitionManager(cfg Config, epoch func() int64, send func(context.Context, kmsg.Request) (kmsg.Response, error),
	image func() *metadata.Image, replica func(metadata.TopicIDPartition) *replication.Replica) *alterPartitionManager {
	return &alterPartitionManager{
		self: cfg.ID, epoch: epoch, send: send, image: image, replica: replica, passGate: cfg.Gate.Pass,
		retryBackoff: cfg.config().HeartbeatInterval / 4, wake: make(chan struct{}, 1),
		pending: map[metadata.TopicIDPartition]replication.Proposal{},
	}
}

// propose queues a proposal. It replaces an older one for the same partition that was not sent yet,
// but not one for a newer state: proposals are made by many goroutines and may come in any order.
// propose never blocks.
func (a *alterPartitionManager) propose(p replication.Proposal) {
	a.mu.Lock()
	a.enqueue(p)
	a.mu.Unlock()
	worker.Signal(a.wake)
}

func (a *alterPartitionManager) enqueue(p replication.Proposal) {
	waiting, ok := a.pending[p.ID]
	if !ok {
		a.order = append(a.order, p.ID)
	}
	if p.PartitionEpoch >= waiting.PartitionEpoch {
		a.pending[p.ID] = p
	}
}

// requeue queues proposals with an unknown outcome again, except for partitions that already have a newer proposal.
func (a *alterPartitionManager) requeue(proposals []replication.Proposal) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, p := range proposals {
		if _, ok := a.pending[p.ID]; !ok {
			a.enqueue(p)
		}
	}
}

// take empties the queue and returns what was in it, oldest first.
func (a *alterPartitionManager) take() []replication.Proposal {
	a.mu.Lock()
	defer a.mu.Unlock()
	batch := make([]replication.Proposal, 0, len(a.order))
	for _, id := range a.order {
		batch = append(batch, a.pending[id])
	}
	clear(a.pending)
	a.order = a.order[:0]
	return batch
}

// run sends proposals until ctx ends.
func (a *alterPartitionManager) run(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-a.wake:
		}
		for batch := a.take(); len(batch) > 0; batch = a.take() {
			unknown, err := a.deliver(ctx, batch)
			if err != nil {
				return err
			}
			if len(unknown) == 0 {
				continue
			}
			if err := clock.Sleep(ctx, a.retryBackoff); err != nil {
				return err
			}
			if err := a.passGate(); err != nil {
				return err
			}
			a.requeue(unknown)
		}
	}
}

// deliver sends one request, passes the results to the replicas, and returns the proposals that must be sent again.
func (a *alterPartitionManager) deliver(ctx context.Context, batch []replication.Proposal) (unknown []replication.Proposal, err error) {
	resp, err := a.send(ctx, alterRequest(a.self, a.epoch(), batch, a.image()))
	if err != nil {
		return nil, err
	}
	errorOf := alterPartitionErrors(resp)
	now := time.Now()
	for _, p := range batch {
		err := errorOf(p.ID)
		if errors.Is(err, metadata.ErrNotController) {
			if proposalIsCurrent(a.image(), p) {
				unknown = append(unknown, p)
				continue
			}
			err = metadata.ErrInvalidUpdateVersion // the metadata log has moved past the proposal
		}
		if r := a.replica(p.ID); r != nil {
			r.Answered(p, err, now)
		}
	}
	return unknown, nil
}

// proposalIsCurrent reports whether the partition may still be in the state that the proposal is based on.
func proposalIsCurrent(im *metadata.Image, p replication.Proposal) bool {
	state, ok := im.Partition(p.ID)
	return ok && state.LeaderEpoch == p.LeaderEpoch && state.PartitionEpoch <= p.PartitionEpoch
}

func alterRequest(self int32, epoch int64, batch []replication.Proposal, im *metadata.Image) *kmsg.AlterPartitionRequest {
	req := kmsg.NewPtrAlterPartitionRequest()
	req.Version = 3
	req.BrokerID, req.BrokerEpoch = self, epoch
	topics := map[metadata.UUID]int{}
	for _, p := range batch {
		i, ok := topics[p.ID.Topic]
		if !ok {
			i = len(req.Topics)
			topics[p.ID.Topic] = i
			t := kmsg.NewAlterPartitionRequestTopic()
			t.TopicID = p.ID.Topic
			req.Topics = append(req.Topics, t)
		}
		req.Topics[i].Partitions = append(req.Topics[i].Partitions, alterPartition(p, im))
	}
	return req
}

func alterPartition(p replication.Proposal, im *metadata.Image) kmsg.AlterPartitionRequestTopicPartition {
	part := kmsg.NewAlterPartitionRequestTopicPartition()
	part.Partition = p.ID.Partition
	part.LeaderEpoch, part.PartitionEpoch = p.LeaderEpoch, p.PartitionEpoch
	for _, member := range p.ISR {
		m := kmsg.NewAlterPartitionRequestTopicPartitionNewEpochISR()
		m.BrokerID, m.BrokerEpoch = member.Broker, member.Epoch
		part.NewEpochISR = append(part.NewEpochISR, m)
	}
	if state, _ := im.Partition(p.ID); state.Recovering && !p.Recovered {
		part.LeaderRecoveryState = 1
	}
	return part
}

// alterPartitionErrors returns a function that looks up a partition's error in resp. For a partition that resp omits,
// the function returns the top-level error. If resp has no top-level error either, it returns ErrNotController, which
// means that the outcome is unknown.
func alterPartitionErrors(resp kmsg.Response) func(metadata.TopicIDPartition) error {
	all := metadata.ErrNotController
	codes := map[metadata.TopicIDPartition]int16{}
	if r, ok := resp.(*kmsg.AlterPartitionResponse); ok {
		if err := wire.Err(r.ErrorCode); err != nil {
			all = err
		}
		for _, t := range r.Topics {
			for _, p := range t.Partitions {
				codes[metadata.TopicIDPartition{Topic: t.TopidID, Partition: p.Partition}] = p.ErrorCode
			}
		}
	}
	return func(id metadata.TopicIDPartition) error {
		if code, ok := codes[id]; ok {
			return wire.Err(code)
		}
		return all
	}
}
