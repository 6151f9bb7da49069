package shards

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/replication"
)

// A PendingWrite is a write that is appended but not yet committed. It belongs to the leader epoch in
// which it was written: if the high watermark passes its offset in another epoch, that says nothing
// about the write (KAFKA-20634).
type PendingWrite struct {
	leadership *Leadership
	appended   replication.AppendResult
}

// Await waits until the in-sync replicas have the write, for the commit timeout at most. If p is nil,
// there is nothing to wait for. Errors are translated by ClientError; after an error, the write may still be
// committed.
func (p *PendingWrite) Await(ctx context.Context) error {
	if p == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, p.leadership.commitTimeout())
	defer cancel()
	return p.leadership.waitError(p.leadership.Replica.AwaitCommitted(ctx, p.appended))
}

// Offset returns the offset of the write's last record.
func (p *PendingWrite) Offset() int64 { return p.appended.LastOffset }

// Survives waits until the write is committed, however long that takes, and returns false if the
// leadership ends first. It can be called instead of Await.
func (p *PendingWrite) Survives() bool {
	l := p.leadership
	return l.Replica.AwaitSynced(p.appended) == nil && l.Replica.AwaitPassed(l.Context, l.Epoch, p.Offset()+1) == nil
}

// ClientError translates an append error into one that clients expect from a group or transaction
// coordinator, as Kafka does.
func ClientError(err error) error {
	if err == nil {
		return nil
	}
	for _, to := range []struct {
		err  error
		from []error
	}{
		{metadata.ErrCoordinatorNotAvailable, []error{
			metadata.ErrNotEnoughReplicas, metadata.ErrNotEnoughReplicasAfterAppend, metadata.ErrRequestTimedOut, metadata.ErrUnknownTopicOrPartition,
		}},
		{metadata.ErrNotCoordinator, []error{metadata.ErrNotLeaderOrFollower, metadata.ErrStorage}},
	} {
		if slices.ContainsFunc(to.from, func(from error) bool { return errors.Is(err, from) }) {
			return fmt.Errorf("%w: %w", to.err, err)
		}
	}
	return err
}
