package replication

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/metadata"
)

// alone returns a replica that leads, with three records that are committed.
func alone(t *testing.T, disk vfs.FS) *Replica {
	r := standalone(t, disk, 0)
	r.Apply(led(4, 2), time.Now())
	r.mustAppend(t, acksAll, "a", "b", "c")
	r.BeginPendingRole()
	return r
}

func TestOnlyTopicsThatDeleteMayBeDeletedFrom(t *testing.T) {
	for policy, want := range map[metadata.CleanupPolicy]error{
		"compact": metadata.ErrPolicyViolation, "delete": nil, "compact,delete": nil,
	} {
		r := alone(t, vfs.NewMem(1))
		config := *topicConfig(t)
		config.CleanupPolicy = policy
		r.cfg.Config = func() metadata.TopicConfig { return config }
		d, err := r.DeleteRecords(t.Context(), HighWatermarkOffset)
		require.ErrorIs(t, err, want, policy)
		if want == nil {
			require.Equal(t, DeleteRecordsResult{Before: 3, Epoch: 4}, d)
		}
	}
}

func TestDeleteRecords_TimesOutWaitingForWriteLock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := alone(t, vfs.NewMem(1))
		require.NoError(t, r.writeLock.acquire(t.Context()))
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		_, err := r.DeleteRecords(ctx, 1)
		require.ErrorIs(t, err, metadata.ErrRequestTimedOut)
		r.releaseWriteLock()
		require.Zero(t, r.Log().LogStartOffset())
	})
}

// A caller that waits for the low watermark is woken by a fetch, by a checkpoint of the log start offset, and by
// the end of the leadership. Each wait belongs to one leadership.
func TestLowWatermark_WakesWaiters(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := alone(t, vfs.NewMem(1))
		keeper := &fakeStartStore{}
		r.cfg.Starts = keeper
		r.Apply(metadata.Partition{Replicas: []int32{1, 2}, ISR: []int32{2, 1}, Leader: 2, LeaderEpoch: 4, PartitionEpoch: 9}, time.Now())
		d, err := r.DeleteRecords(t.Context(), 2)
		require.NoError(t, err)
		answers := make(chan error)
		wait := func() {
			_, err := r.AwaitLowWatermark(t.Context(), d)
			answers <- err
		}
		go wait()
		fetch := func(start int64) {
			req := followerRead(1, 3, 4, 4)
			req.FollowerLogStart = start
			require.NoError(t, r.Read(nil, req, time.Now()).Err)
			synctest.Wait()
		}
		fetch(1)
		fetch(2)
		require.EqualValues(t, 0, r.LowWatermark(), "the leader has not checkpointed its own log start yet")
		r.SetDurableStart(2)
		require.NoError(t, <-answers)
		require.EqualValues(t, 2, r.LowWatermark())

		d, err = r.DeleteRecords(t.Context(), 3)
		require.NoError(t, err)
		r.SetDurableStart(3)
		go wait()
		synctest.Wait()
		r.Apply(following(1, 10), time.Now())
		require.ErrorIs(t, <-answers, metadata.ErrNotLeaderOrFollower)
		r.Apply(led(11, 2), time.Now())
		r.BeginPendingRole()
		_, err = r.AwaitLowWatermark(t.Context(), d)
		require.ErrorIs(t, err, metadata.ErrNotLeaderOrFollower, "of another leadership")
		require.EqualValues(t, 3, r.LowWatermark())
	})
}

// fakeStartStore is a LogStartStore that saves no checkpoints and records the calls of LowerLogStart.
type fakeStartStore struct{ lowered []int64 }

func (*fakeStartStore) SaveLogStarts() error { return nil }

func (f *fakeStartStore) LowerLogStart(r *Replica, offset int64, change func() error) error {
	f.lowered = append(f.lowered, offset)
	if err := change(); err != nil {
		return err
	}
	r.SetDurableStart(offset)
	return nil
}

// Before a log is reset to an offset below its start, the checkpointed start offset must be lowered. A reset to a
// higher offset does not need that.
func TestReset_CheckpointsLowerStartFirst(t *testing.T) {
	r := alone(t, vfs.NewMem(1))
	keeper := &fakeStartStore{}
	r.cfg.Starts = keeper
	_, err := r.DeleteRecords(t.Context(), 2)
	require.NoError(t, err)
	r.SetDurableStart(2)
	require.NoError(t, r.truncateOrReset(Step{Kind: TruncateTo, To: 1}, 5))
	require.Equal(t, []int64{1}, keeper.lowered)
	require.Equal(t, []int64{1, 1}, []int64{r.Log().LogStartOffset(), r.DurableStart()})
	require.NoError(t, r.truncateOrReset(Step{Kind: ResetTo, To: 7}, 5))
	require.Equal(t, []int64{1}, keeper.lowered)
	require.Equal(t, []int64{7, 1}, []int64{r.Log().LogStartOffset(), r.DurableStart()})
	require.True(t, r.startNotDurable())
}

// A disk that fails while records are deleted takes the replica down.
func TestDiskErrorDuringDeleteRecordsFailsTheReplica(t *testing.T) {
	var faults vfs.Faults
	r := alone(t, vfs.WithFaults(vfs.NewMem(1), &faults))
	var failed error
	r.cfg.Failed = func(err error) { failed = err }
	defer faults.Fail(vfs.OpCreate, "", errors.New("no more"))()
	_, err := r.DeleteRecords(t.Context(), 2)
	require.ErrorIs(t, err, metadata.ErrStorage)
	require.ErrorIs(t, failed, metadata.ErrStorage)
	_, err = r.DeleteRecords(t.Context(), 2)
	require.ErrorIs(t, err, metadata.ErrNotLeaderOrFollower)
}
