package partition_test

import (
	"errors"
	"fmt"
	"path"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition"
	"github.com/brokersim/brokersim/partition/batchtest"
)

var syncEach = partition.Config{FlushMessages: 1}

// A syncedFS counts the syncs of .log files, and calls the hook `before` first for each one.
type syncedFS struct {
	vfs.FS
	before func() error
	syncs  atomic.Int64
}

func (s *syncedFS) Open(name string) (vfs.File, error)   { return s.wrap(name, s.FS.Open) }
func (s *syncedFS) Create(name string) (vfs.File, error) { return s.wrap(name, s.FS.Create) }

func (s *syncedFS) wrap(name string, open func(string) (vfs.File, error)) (vfs.File, error) {
	f, err := open(name)
	if err != nil || path.Ext(name) != ".log" {
		return f, err
	}
	return &syncedFile{f, s}, nil
}

type syncedFile struct {
	vfs.File
	disk *syncedFS
}

func (f *syncedFile) Sync() error {
	f.disk.syncs.Add(1)
	if err := f.disk.before(); err != nil {
		return err
	}
	return f.File.Sync()
}

// slowSync is a disk whose syncs take a millisecond.
func slowSync(disk vfs.FS) *syncedFS {
	return &syncedFS{FS: disk, before: func() error { time.Sleep(time.Millisecond); return nil }}
}

// Appends that come during a sync share the next one.
func TestProducersShareSyncs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const producers, rounds = 64, 20
		disk := slowSync(vfs.NewMem(1))
		l := open(t, disk, syncEach)
		began := time.Now()
		var all sync.WaitGroup
		for p := range producers {
			all.Go(func() {
				for i := range rounds {
					info, err := appendAndSync(l, batchtest.NewBatch(fmt.Sprint(p, "-", i)), 0)
					if err != nil || info.LastOffset >= l.LogEndOffset() {
						t.Errorf("acked %d, end %d: %v", info.LastOffset, l.LogEndOffset(), err)
					}
				}
			})
		}
		all.Wait()
		require.Len(t, values(t, l, 0), producers*rounds)
		require.LessOrEqual(t, disk.syncs.Load(), int64(2*rounds+1), "two for each round of all of them")
		require.LessOrEqual(t, time.Since(began), (2*rounds+1)*time.Millisecond)
	})
}

// Readers do not see a batch until a sync has covered it, though further batches can be written meanwhile.
func TestBatch_InvisibleUntilSynced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		release := make(chan struct{})
		disk := &syncedFS{FS: vfs.NewMem(1), before: func() error { <-release; return nil }}
		l := open(t, disk, syncEach)
		var acked atomic.Int64
		producer := batchtest.Spec{Producer: &batchtest.Producer{ID: 7}, Records: []batchtest.Record{{Value: []byte("a")}}}
		write := func(batch []byte) partition.AppendInfo {
			info, err := l.AppendAsLeader(batch, 0, now)
			require.NoError(t, err)
			require.True(t, info.SyncOwed())
			go func() {
				if l.AwaitSynced(info) == nil {
					acked.Add(1)
				}
			}()
			synctest.Wait()
			return info
		}
		requireVisible := func(want ...string) {
			t.Helper()
			synctest.Wait()
			require.Equal(t, want, values(t, l, 0))
			require.EqualValues(t, len(want), l.LogEndOffset())
			require.Equal(t, len(want) > 0, l.Size() > 0)
			require.EqualValues(t, len(want), l.EndOffsetForEpoch(0).Offset)
			newest, err := l.OffsetOfMaxTime(100)
			require.NoError(t, err)
			require.Equal(t, len(want) > 0, newest.Offset >= 0)
		}
		write(producer.Bytes())
		again := write(producer.Bytes())
		require.True(t, again.Duplicate, "sent again, it waits like its original")
		write(batchtest.NewBatch("b"))
		write(batchtest.NewBatch("c"))
		requireVisible()
		require.Zero(t, acked.Load())
		release <- struct{}{}
		requireVisible("a")
		require.EqualValues(t, 2, acked.Load(), "the first and its duplicate")
		require.EqualValues(t, 2, disk.syncs.Load())
		release <- struct{}{}
		requireVisible("a", "b", "c")
		require.EqualValues(t, 4, acked.Load())
		done, err := l.AppendAsLeader(producer.Bytes(), 0, now)
		require.NoError(t, err)
		require.True(t, done.Duplicate && !done.SyncOwed())
		require.EqualValues(t, 2, disk.syncs.Load())
	})
}

// With flush.messages=3, batches are visible as soon as they are written, except for the third unsynced
// one and all after it. These become visible once a sync has covered the third.
func TestFlushMessages_EveryNthAppendNeedsSync(t *testing.T) {
	disk := slowSync(vfs.NewMem(0))
	l := open(t, disk, partition.Config{FlushMessages: 3})
	var pending []partition.AppendInfo
	for i, c := range []struct {
		visible   int64
		needsSync bool
	}{{1, false}, {2, false}, {2, true}, {2, true}} {
		info, err := l.AppendAsLeader(batchtest.NewBatch(fmt.Sprint(i)), 0, now)
		require.NoError(t, err)
		require.Equal(t, c.needsSync, info.SyncOwed(), i)
		require.Equal(t, c.visible, l.LogEndOffset(), i)
		pending = append(pending, info)
	}
	require.NoError(t, l.AwaitSynced(pending[2]))
	require.EqualValues(t, 4, l.LogEndOffset())
	for _, info := range pending {
		require.NoError(t, l.AwaitSynced(info))
	}
	require.EqualValues(t, 1, disk.syncs.Load())
	appendTo(t, l, 0, "4")
	appendTo(t, l, 0, "5")
	require.EqualValues(t, 1, disk.syncs.Load())
	appendTo(t, l, 0, "6")
	require.EqualValues(t, 2, disk.syncs.Load())
}

// A sync that returns late does not hide batches that became visible meanwhile.
func TestSlowSync_KeepsVisibleBatchesVisible(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := open(t, slowSync(vfs.NewMem(1)), partition.Config{FlushMessages: 3})
		appendTo(t, l, 0, "a")
		var flusher sync.WaitGroup
		flusher.Go(func() {
			if err := l.Sync(); err != nil { // it covers one batch of four
				t.Error(err)
			}
		})
		synctest.Wait()
		for range 3 {
			_, err := l.AppendAsLeader(batchtest.NewBatch("b"), 0, now)
			require.NoError(t, err)
		}
		require.EqualValues(t, 2, l.LogEndOffset())
		flusher.Wait()
		require.EqualValues(t, 2, l.LogEndOffset())
		require.NoError(t, l.Flush())
		require.EqualValues(t, 4, l.LogEndOffset())
	})
}

// Retention first flushes the log. Otherwise it would count batches that are not visible yet as
// part of the old ones.
func TestRetention_KeepsBatchesWithPendingSync(t *testing.T) {
	l := open(t, vfs.NewMem(1), syncEach)
	appendTo(t, l, 0, "a")
	_, err := l.AppendAsLeader(batchtest.NewBatch("b"), 0, now)
	require.NoError(t, err)
	require.Zero(t, retain(t, l, 0, 1, partition.Retention{Delete: true, Time: -1}))
	require.Equal(t, []string{"a", "b"}, values(t, l, 0))
}

// A failed sync returns its error to all waiting appenders, and is not retried.
func TestAFailedSyncFailsAllWhoWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := slowSync(vfs.NewMem(1))
		healthy := disk.before
		l := open(t, disk, syncEach)
		appendTo(t, l, 0, "a")
		disk.before = func() error { return errors.Join(healthy(), syscall.EIO) }
		var all sync.WaitGroup
		for range 64 {
			all.Go(func() {
				if _, err := appendAndSync(l, batchtest.NewBatch("b"), 0); !errors.Is(err, metadata.ErrStorage) {
					t.Errorf("%v", err)
				}
			})
		}
		all.Wait()
		require.EqualValues(t, 2, disk.syncs.Load())
		require.Equal(t, []string{"a"}, values(t, l, 0))
		require.ErrorIs(t, l.Sync(), metadata.ErrStorage)
	})
}

// A slow periodic sync (flush.ms) does not delay appends that need no sync.
func TestAppendsGoOnDuringASync(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := vfs.NewMem(0)
		l := open(t, slowSync(disk), partition.Config{})
		appendTo(t, l, 0, "a")
		var flusher sync.WaitGroup
		flusher.Go(func() {
			if err := l.Sync(); err != nil {
				t.Error(err)
			}
		})
		synctest.Wait()
		began := time.Now()
		appendTo(t, l, 0, "b")
		require.Equal(t, []string{"a", "b"}, values(t, l, 0))
		require.Zero(t, time.Since(began))
		flusher.Wait()
		disk.PowerLoss()
		l, _, err := partition.Open(disk, dir, partition.Config{})
		require.NoError(t, err)
		defer l.Close()
		require.Equal(t, "a", values(t, l, 0)[0])
	})
}

// A follower reports its log end offset to the leader once its append returns, so the append must wait for the sync.
func TestAFollowersAppendWaitsForItsSync(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		mem := vfs.NewMem(0)
		disk := slowSync(mem)
		l := open(t, disk, syncEach)
		began := time.Now()
		_, err := l.AppendAsFollower(append(batchtest.At(0, 1, "a"), batchtest.At(1, 1, "b")...), 1)
		require.NoError(t, err)
		require.EqualValues(t, 2, l.LogEndOffset())
		require.Equal(t, time.Millisecond, time.Since(began), "one sync for all of it")
		mem.PowerLoss()
		l, _, err = partition.Open(mem, dir, syncEach)
		require.NoError(t, err)
		defer l.Close()
		require.Equal(t, []string{"a", "b"}, values(t, l, 0))
	})
}

// A process may crash between a write and its sync. After the restart those batches are visible, so
// Flush must sync them before the replica reports them to others.
func TestFlush_SyncsRecoveredBatches(t *testing.T) {
	disk := vfs.NewMem(0)
	l := open(t, disk, syncEach)
	_, err := l.AppendAsLeader(batchtest.NewBatch("a"), 0, now)
	require.NoError(t, err)
	l, _ = reopen(t, l, disk, partition.Config{}) // the topic's configs are not known yet
	require.EqualValues(t, 1, l.LogEndOffset())
	l.SetConfig(syncEach)
	require.NoError(t, l.Flush())
	disk.PowerLoss()
	l, _, err = partition.Open(disk, dir, syncEach)
	require.NoError(t, err)
	defer l.Close()
	require.Equal(t, []string{"a"}, values(t, l, 0))
}
