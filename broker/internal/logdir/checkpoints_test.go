package logdir

import (
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition"
)

// A topic is deleted while a write of the high watermarks waits for the lock. That write must not include the deleted
// topic.
func TestHighWatermarksAreCollectedWhenTheyAreWritten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := highWatermarks{newCheckpointFile(vfs.NewMem(0), highWatermarksFile)}
		marks := offsetCheckpoint{{Topic: "orders", Partition: 0}: 1}
		f.sem <- struct{}{}
		written := make(chan error)
		go func() { written <- f.write(func() offsetCheckpoint { return marks }) }()
		synctest.Wait()
		marks = offsetCheckpoint{}
		<-f.sem
		require.NoError(t, <-written)
		require.False(t, f.has(metadata.TopicPartition{Topic: "orders", Partition: 0}))
	})
}

func TestLogStarts_EntryRemovedWithItsLog(t *testing.T) {
	disk := vfs.NewMem(0)
	s, orders, cups := &logStarts{newCheckpointFile(disk, logStartsFile)}, metadata.TopicPartition{Topic: "orders", Partition: 0}, metadata.TopicPartition{Topic: "cups", Partition: 3}
	onDisk := func() string {
		text, err := vfs.ReadFile(disk, logStartsFile)
		require.NoError(t, err)
		return string(text)
	}
	var kept offsetCheckpoint
	write := func(starts offsetCheckpoint) {
		require.NoError(t, s.write(func() offsetCheckpoint { return starts }, func(c offsetCheckpoint) { kept = c }))
		require.Equal(t, starts, kept)
	}
	write(offsetCheckpoint{orders: 7, cups: 9})
	write(offsetCheckpoint{cups: 0})
	require.Equal(t, "0\n1\norders 0 7\n", onDisk(), "an omitted log keeps its entry, since it may not be claimed yet")
	require.NoError(t, s.forget(orders))
	require.Equal(t, "0\n0\n", onDisk())

	// A log that a power loss has cut off below its start goes on at its start.
	s.written = offsetCheckpoint{orders: 7}
	log, _, err := partition.Open(disk, "orders-0", partition.Config{})
	require.NoError(t, err)
	defer log.Close()
	require.NoError(t, s.restore(orders, log))
	require.EqualValues(t, 7, log.LogStartOffset())
	require.EqualValues(t, 7, log.LogEndOffset())
}
