package partition_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition"
	"github.com/brokersim/brokersim/partition/batchtest"
)

func TestTruncate(t *testing.T) {
	build := func(t *testing.T) (*partition.Log, *vfs.Mem) {
		disk := vfs.NewMem(0)
		l := open(t, disk, partition.Config{SegmentBytes: 250, IndexIntervalBytes: 50})
		for i := range 12 { // two records each, and a new epoch after every three batches
			appendTo(t, l, int32(i/3), fmt.Sprint(2*i), fmt.Sprint(2*i+1))
		}
		return l, disk
	}
	for _, c := range []struct {
		to, end int64
		epoch   int32
	}{{24, 24, 3}, {30, 24, 3}, {23, 22, 3}, {22, 22, 3}, {18, 18, 2}, {19, 18, 2}, {7, 6, 0}, {6, 6, 0}, {1, 0, -1}, {0, 0, -1}} {
		t.Run(fmt.Sprint("to ", c.to), func(t *testing.T) {
			l, disk := build(t)
			from, err := l.Truncate(c.to)
			require.NoError(t, err)
			require.EqualValues(t, 24, from)
			check := func(l *partition.Log) {
				require.Equal(t, c.end, l.LogEndOffset())
				require.Equal(t, c.epoch, l.LatestEpoch())
				require.Len(t, values(t, l, 0), int(c.end))
			}
			check(l)
			disk.PowerLoss() // the truncation is durable, if it removed anything
			cut := c.end < 24
			l, _, err = partition.Open(disk, dir, partition.Config{SegmentBytes: 250})
			require.NoError(t, err)
			defer l.Close()
			if cut {
				check(l)
			}
			info := appendTo(t, l, 9, "new")
			require.Equal(t, l.LogEndOffset()-1, info.BaseOffset)
			all := values(t, l, 0)
			require.Equal(t, "new", all[len(all)-1])
		})
	}
}

func TestTruncate_RemovesSegmentsDurably(t *testing.T) {
	disk := vfs.NewMem(0)
	cfg := partition.Config{SegmentBytes: oneBatchSize}
	l := open(t, disk, cfg)
	appendTo(t, l, 0, "a")
	appendTo(t, l, 0, "b")
	appendTo(t, l, 0, "c")
	require.NoError(t, l.Sync())
	_, err := l.Truncate(1)
	require.NoError(t, err)
	disk.PowerLoss()
	l, found, err := partition.Open(disk, dir, cfg)
	require.NoError(t, err)
	defer l.Close()
	require.Equal(t, partition.Recovery{LogEndOffset: 1}, found)
}

func TestTruncateAtTheEndForgetsAnEpochWithoutRecords(t *testing.T) {
	l := open(t, vfs.NewMem(1), partition.Config{})
	appendTo(t, l, 5, "a")
	require.NoError(t, l.StartEpoch(7))
	require.EqualValues(t, 7, l.LatestEpoch())
	_, err := l.Truncate(1)
	require.NoError(t, err)
	require.EqualValues(t, 5, l.LatestEpoch())
	require.Equal(t, []string{"a"}, values(t, l, 0))
}

func TestReset(t *testing.T) {
	disk := vfs.NewMem(0)
	l := open(t, disk, partition.Config{SegmentBytes: 200})
	for i := range 9 {
		appendTo(t, l, 1, fmt.Sprint(i))
	}
	require.NoError(t, l.Reset(100))
	require.Equal(t, [3]int64{100, 100, 0}, [3]int64{l.LogStartOffset(), l.LogEndOffset(), l.Size()})
	require.EqualValues(t, -1, l.LatestEpoch())
	_, err := l.Read(nil, 5, 200, 100, true)
	require.ErrorIs(t, err, metadata.ErrOffsetOutOfRange)
	_, err = l.AppendAsFollower(batchtest.At(100, 4, "x"), 4)
	require.NoError(t, err)
	l, _ = reopen(t, l, disk, partition.Config{})
	require.Equal(t, []string{"x"}, values(t, l, 100))
	_, err = l.Truncate(50) // below the first segment
	require.NoError(t, err)
	require.Equal(t, [2]int64{50, 50}, [2]int64{l.LogStartOffset(), l.LogEndOffset()})
	disk.PowerLoss()
	l, found, err := partition.Open(disk, dir, partition.Config{})
	require.NoError(t, err)
	require.Equal(t, partition.Recovery{LogStartOffset: 50, LogEndOffset: 50}, found)
	require.NoError(t, l.Close())
}
