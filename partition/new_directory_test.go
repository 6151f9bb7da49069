package partition_test

import (
	"fmt"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition"
	"github.com/brokersim/brokersim/partition/batchtest"
)

// firstChanges are the ways in which a new log can get an end offset above 0. Each is durable when it returns.
var firstChanges = map[string]func(*partition.Log) error{
	"leader":          func(l *partition.Log) error { return onlyError(appendAndSync(l, batchtest.NewBatch("a"), 0)) },
	"leader-no-epoch": func(l *partition.Log) error { return onlyError(appendAndSync(l, batchtest.NewBatch("a"), -1)) },
	"follower":        func(l *partition.Log) error { return onlyError(l.AppendAsFollower(batchtest.NewBatch("a"), 0)) },
	"reset":           func(l *partition.Log) error { return l.Reset(7) },
}

func onlyError(_ partition.AppendInfo, err error) error { return err }

// The disk stops at each operation in turn, from the creation of two logs to their first change, and loses its power.
// In between, the process may have been restarted.
func TestNewLog_PowerLossAtAnyMoment(t *testing.T) {
	id, dirs := metadata.UUID{1}, []string{"orders-0", "orders-1"}
	run := func(disk vfs.FS, change func(*partition.Log) error, restart bool) (changed int) {
		cfg := partition.Config{TopicID: id, FlushMessages: 1, Commons: new(partition.SharedResources)}
		for _, dir := range dirs {
			l, _, err := partition.Open(disk, dir, cfg)
			if err == nil && restart {
				_ = l.Close()
				l, _, err = partition.Open(disk, dir, cfg)
			}
			if err != nil || change(l) != nil {
				break
			}
			changed++
		}
		return changed
	}
	for name, change := range firstChanges {
		t.Run(name, func(t *testing.T) {
			for operations, changed := 0, 0; changed < len(dirs); operations++ {
				for seed := range uint64(8) {
					disk, faults := vfs.NewMem(seed/2), new(vfs.Faults)
					faults.Inject(vfs.Fault{Ops: vfs.AnyOp, Err: syscall.EIO, After: operations})
					changed = run(vfs.WithFaults(disk, faults), change, seed%2 == 1)
					disk.PowerLoss()
					for i, dir := range dirs {
						where := fmt.Sprintf("%s after %d operations, seed %d", dir, operations, seed)
						_, found, err := partition.Open(disk, dir, partition.Config{})
						require.NoError(t, err, where)
						require.Empty(t, found.Corrupt, where)
						got, verified, err := partition.ReadTopicID(disk, dir)
						require.NoError(t, err, where)
						require.True(t, found.LogEndOffset > 0 || i >= changed, "%s: the change is lost", where)
						require.True(t, found.LogEndOffset == 0 || verified && got == id, "%s: the topic id is lost", where)
					}
				}
			}
		})
	}
}

func TestNewLogs_ShareOneSyncOfTheirParent(t *testing.T) {
	faults := new(vfs.Faults)
	disk := vfs.WithFaults(vfs.NewMem(0), faults)
	cfg := partition.Config{TopicID: metadata.UUID{1}, Commons: new(partition.SharedResources)}
	heal := faults.Fail(vfs.OpSync|vfs.OpSyncDir, "", syscall.EIO)
	var logs []*partition.Log
	for i := range 3 {
		l, _, err := partition.Open(disk, fmt.Sprint("orders-", i), cfg)
		require.NoError(t, err, "creating a log syncs nothing")
		require.True(t, l.Unused())
		logs = append(logs, l)
	}
	heal()
	faults.Inject(vfs.Fault{Ops: vfs.OpSyncDir, Name: ".", Err: syscall.EIO, After: 1})
	for _, l := range logs {
		appendTo(t, l, 0, "a")
		require.False(t, l.Unused())
	}
	later, _, err := partition.Open(disk, "orders-3", cfg)
	require.NoError(t, err)
	require.ErrorIs(t, later.Sync(), syscall.EIO, "the earlier sync does not cover a later directory")
}
