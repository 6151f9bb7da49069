package logdir

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition"
	"github.com/brokersim/brokersim/partition/batchtest"
)

func TestTheCleanersCheckpoint(t *testing.T) {
	disk := vfs.NewMem(0)
	c, orders, cups := cleanerOffsets{checkpointFile: newCheckpointFile(disk, cleanerOffsetsFile)}, metadata.TopicPartition{Topic: "orders", Partition: 0}, metadata.TopicPartition{Topic: "cups", Partition: 3}
	onDisk := func() string {
		disk.PowerLoss()
		text, err := vfs.ReadFile(disk, cleanerOffsetsFile)
		require.NoError(t, err)
		return string(text)
	}
	advance := func(tp metadata.TopicPartition, to int64) {
		c.begin(tp)
		require.NoError(t, c.advance(to))
	}
	advance(orders, 100)
	advance(cups, 7)
	require.Equal(t, "0\n2\ncups 3 7\norders 0 100\n", onDisk())

	require.NoError(t, c.recordTruncation(orders, 100))
	require.NoError(t, c.recordTruncation(orders, 60))
	require.NoError(t, c.recordTruncation(cups, 60))
	require.Equal(t, "0\n2\ncups 3 7\norders 0 60\n", onDisk())

	// The result of a compaction counts only if the log was not cut or removed meanwhile.
	require.EqualValues(t, 60, c.begin(orders))
	require.NoError(t, c.recordTruncation(orders, 200))
	require.NoError(t, c.advance(120))
	require.EqualValues(t, 60, c.of(orders))
	require.EqualValues(t, 60, c.begin(orders))
	require.NoError(t, c.recordTruncation(cups, 200))
	require.NoError(t, c.advance(80))
	require.EqualValues(t, 80, c.of(orders), "another log was cut")
	c.begin(orders)
	require.NoError(t, c.forget(orders))
	require.NoError(t, c.advance(120))
	require.Equal(t, "0\n1\ncups 3 7\n", onDisk())
}

// An entry above the end of its log is lowered before the log grows again, and an entry without a
// log is removed.
func TestCleanerCheckpoint_ClampedOnRestore(t *testing.T) {
	disk := vfs.NewMem(0)
	log, _, err := partition.Open(disk, "orders-0", partition.Config{})
	require.NoError(t, err)
	defer log.Close()
	for _, value := range []string{"a", "b"} {
		_, err := log.AppendAsFollower(batchtest.NewBatch(value), 0)
		require.NoError(t, err)
		break
	}
	offsets, logs := cleanerOffsets{checkpointFile: newCheckpointFile(disk, cleanerOffsetsFile)}, map[string]*recoveredLog{"orders-0": {log: log}}
	was := offsetCheckpoint{{Topic: "orders", Partition: 0}: 5, {Topic: "gone", Partition: 1}: 9}
	require.NoError(t, offsets.restore(&was, logs))
	require.EqualValues(t, 1, offsets.of(metadata.TopicPartition{Topic: "orders", Partition: 0}))
	text, err := vfs.ReadFile(disk, cleanerOffsetsFile)
	require.NoError(t, err)
	require.Equal(t, "0\n1\norders 0 1\n", string(text))
	require.NoError(t, offsets.restore(nil, logs), "nothing was there")
}
