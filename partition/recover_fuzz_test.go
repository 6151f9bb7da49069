package partition_test

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim/internal/sim/vfs"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/partition"
	"github.com/brokersim/brokersim/partition/batchtest"
	"github.com/brokersim/brokersim/partition/record"
)

// FuzzRecovery changes the files of a log at random: Open always succeeds, and what the log
// serves afterwards is valid.
func FuzzRecovery(f *testing.F) {
	f.Add(uint16(10), []byte{0}, uint8(0), false)
	f.Add(uint16(90), []byte{255, 255, 255, 255}, uint8(0), true)
	f.Add(uint16(0), batchtest.At(0, 1, "x"), uint8(0), false)
	f.Add(uint16(150), make([]byte, 300), uint8(1), true)
	f.Add(uint16(2), []byte("9 9 9\n"), uint8(3), true)
	f.Add(uint16(3), []byte{1, 2, 3}, uint8(2), true)
	f.Add(uint16(150), []byte{0x41}, uint8(0), true)     // an epoch that looks newer
	f.Add(uint16(0), []byte{0x7f, 0xff}, uint8(4), true) // a time index with a timestamp far in the future
	f.Add(uint16(5), []byte{1, 2, 3}, uint8(4), false)
	f.Add(uint16(30), []byte{0, 0, 9}, uint8(5), true) // a timestamp of a batch
	f.Add(uint16(20), []byte{1}, uint8(16+6), true)    // a corrupt snapshot
	f.Add(uint16(0), []byte{}, uint8(16+6), true)
	f.Fuzz(func(t *testing.T, at uint16, with []byte, file uint8, replace bool) {
		cfg := partition.Config{SegmentBytes: 3 * oneBatchSize, IndexIntervalBytes: 10}
		disk := vfs.NewMem(0)
		l := open(t, disk, cfg)
		var sent []string
		for i := range 8 {
			sent = append(sent, fmt.Sprint(i))
			appendTo(t, l, int32(i/4), sent[i])
		}
		trusting := file >= 16
		if !trusting {
			require.NoError(t, l.Distrust())
		}
		require.NoError(t, l.Close())
		names := []string{firstLog, dir + "/00000000000000000003.log", firstIndex, epochFile, firstTimeIndex, firstLog}
		if trusting {
			names = append(names, dir+"/00000000000000000006.snapshot")
		}
		name := names[int(file)%16%len(names)]
		edit(t, disk, name, func(b []byte) []byte {
			i := min(int(at), len(b))
			j := i
			if replace {
				j = min(i+len(with), len(b))
			}
			return slices.Replace(b, i, j, with...)
		})
		l, found, err := partition.Open(disk, dir, cfg)
		require.NoError(t, err)
		defer l.Close()
		require.Equal(t, found.LogEndOffset, l.LogEndOffset())
		got, err := l.Read(nil, 0, 1<<40, 1<<20, true)
		if trusting && err != nil { // what Open does not check is checked when it is read
			require.ErrorIs(t, err, metadata.ErrCorruptMessage)
			return
		}
		require.NoError(t, err)
		next := int64(0)
		for b := range record.Batches(got) {
			require.Equal(t, b.Checksum(), b.CRC())
			require.Equal(t, next, b.BaseOffset())
			next = b.NextOffset()
		}
		if trusting && next < l.LogEndOffset() {
			_, err := l.Read(nil, next, 1<<40, 1<<20, true)
			require.ErrorIs(t, err, metadata.ErrCorruptMessage)
			return
		}
		require.Equal(t, l.LogEndOffset(), next)
		first, err := l.OffsetForTime(batchtest.Timestamp)
		require.NoError(t, err)
		require.Equal(t, next == 0, first == partition.NoTimedOffset)
		if next > 0 {
			require.Zero(t, first.Offset)
		}
		_, err = l.AppendAsLeader(batchtest.NewBatch("more"), math.MaxInt32, now)
		require.NoError(t, err)
	})
}
